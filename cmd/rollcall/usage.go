package main

import "fmt"

// usageError is a mistake in the command line. The program exits with 2.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// usagef returns a [usageError].
func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }
