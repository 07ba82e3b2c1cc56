// Package command is the tree of all commands. Each package below it has one group of them.
package command
