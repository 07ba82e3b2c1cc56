// Package benchmark has the command bench. Package bench generates its load.
package benchmark
