// Package selector reads the arguments and flags that select services and instances, and those that describe their
// metadata.
package selector
