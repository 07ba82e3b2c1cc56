// Package process lets operators look into the process of a node: its log levels, its profiles and its open files.
package process
