// Package contexts has the command context, which saves the servers and options of a cluster under a name.
package contexts
