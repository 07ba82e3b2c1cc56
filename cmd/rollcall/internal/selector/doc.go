// Package selector reads the arguments and flags that select instances, and those that describe their metadata.
package selector
