// Package setting has the error for invalid settings of a node. It names the settings for programs, so that the
// command line can tell whether a flag is at fault.
package setting

import (
	"errors"
	"fmt"
	"strings"
)

// Error is a rule that some settings break together, or one of them alone.
type Error struct {
	Names []string // spelled as their flags, such as push-cpu
	Err   error    // for people
}

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an [*Error]. names has the settings that can correct it, separated by spaces.
func Errorf(names, format string, args ...any) error {
	return &Error{Names: strings.Fields(names), Err: fmt.Errorf(format, args...)}
}

// Names returns the settings of every [*Error] in the result of [errors.Join], at any depth.
func Names(err error) []string {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var names []string
		for _, err := range joined.Unwrap() {
			names = append(names, Names(err)...)
		}
		return names
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Names
	}
	return nil
}
