// Package input reads the values that people type, by their kind: booleans, numbers, durations, paths and lists.
// Flags, arguments, variables and the settings file share it, so that a value means the same in each of them.
package input
