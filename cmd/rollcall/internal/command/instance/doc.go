// Package instance has the commands that list, change and drain instances: instance and watch.
package instance
