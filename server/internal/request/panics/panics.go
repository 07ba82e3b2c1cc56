// Package panics turns a panic into an error, so that it ends one request and not the process.
// Its groups pass a panic of a goroutine to the one that waits for it.
package panics

import (
	"errors"
	"runtime/debug"

	"rollcall/internal/problem"
)

// Error is a recovered panic. Its message is safe to show to a client: the value and the stack are only for [Log].
type Error struct {
	value any
	stack []byte
}

func (*Error) Error() string { return "internal error; see the log of the node" }

// Catch calls f and returns its error, or an [*Error] if f panics.
func Catch(f func() error) (err error) {
	defer func() {
		if value := recover(); value != nil {
			err = Recovered(value)
		}
	}()
	return f()
}

// Recovered returns the error for a result of recover. Call it in the deferred function. A panic that a group
// has repeated keeps its first stack.
func Recovered(value any) *Error {
	if r, ok := value.(repeated); ok {
		return r.first
	}
	return &Error{value: value, stack: debug.Stack()}
}

// Log logs the value and the stack of the panic in err, with the attributes args. It reports whether err has one.
func Log(log problem.Logger, err error, args ...any) bool {
	caught, ok := errors.AsType[*Error](err)
	if ok {
		args = append(args, "fault", caught.value, "stack", string(caught.stack))
		problem.PassingError(log, "panic while serving a request", args...)
	}
	return ok
}
