// Package appconfig has the command appconfig, for the configurations of applications.
package appconfig
