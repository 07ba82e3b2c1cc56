package probe

import (
	"context"
	"errors"
	"net"
	"syscall"

	"rollcall/internal/system/neterr"
)

// Class is the kind of a probe's result.
type Class uint8

// The classes.
const (
	Inconclusive  Class = iota // a local error, or another node did not answer
	Misconfigured              // the settings prevent a result
	Passed
	Failed   // the target says that it does not serve
	Degraded // it is reached and gives no valid answer
	NoAnswer // it is not reached
	NoRoute  // the node cannot send to that network
)

// Counts reports whether a result says something about the target.
func (c Class) Counts() bool { return c >= Passed && c <= NoAnswer }

// String returns the word for logs, metrics and operators.
func (c Class) String() string {
	return [...]string{"inconclusive", "misconfigured", "passed", "failed", "degraded", "no-answer", "no-route"}[c]
}

// Result is the outcome of one probe.
type Result struct {
	Class Class
	Text  string // why; empty after a passed probe
	Node  string

	// Peers do not send these.
	Denied  Denial  // of a misconfigured probe
	Refusal Refusal // likewise
}

// Denial is a definite answer that something does not exist. It shows wrong settings if the thing
// has never existed, and a failure otherwise.
type Denial uint8

// The denials.
const (
	DeniedName    Denial = iota + 1 // by DNS
	DeniedService                   // by a gRPC server
)

// reachedError is an error after a connection was made.
type reachedError struct{ error }

func (e *reachedError) Unwrap() error { return e.error }

// badSettings is the error of a probe that can never pass.
type badSettings struct {
	error
	refusal Refusal
}

func (e *badSettings) Unwrap() error { return e.error }

// failure returns the result for an error. reached: a connection was made before.
func failure(err error, reached bool) Result {
	r := Result{Class: NoAnswer, Text: err.Error()}
	if inner := (*net.OpError)(nil); errors.As(err, &inner) {
		r.Text = inner.Err.Error()
	}
	timeout := errors.Is(err, context.DeadlineExceeded)
	if n := net.Error(nil); errors.As(err, &n) {
		timeout = timeout || n.Timeout()
	}
	bad, settings := errors.AsType[*badSettings](err)
	if settings {
		r.Refusal = bad.refusal
	}
	lookup, dns := errors.AsType[*net.DNSError](err)
	_, after := errors.AsType[*reachedError](err)
	is := func(names ...syscall.Errno) bool { return neterr.Is(err, names...) }
	switch {
	case dns && lookup.IsNotFound:
		r.Class, r.Text, r.Denied = Misconfigured, "the name "+lookup.Name+" does not exist", DeniedName
	case settings, dns:
		r.Class = Misconfigured
	case is(syscall.EMFILE, syscall.ENFILE, syscall.EADDRNOTAVAIL, syscall.ENOBUFS, syscall.ENOMEM), errors.Is(err, context.Canceled):
		r.Class = Inconclusive
	case is(syscall.ENETUNREACH, syscall.ENETDOWN, syscall.EAFNOSUPPORT, syscall.EACCES, syscall.EPERM):
		r.Class = NoRoute
	case is(syscall.ECONNREFUSED) && !reached:
		r.Class, r.Text = Failed, "connection refused"
	case reached, after, is(syscall.ECONNRESET):
		r.Class = Degraded
		if timeout {
			r.Text = "connected, but no answer in time"
		}
	case timeout:
		r.Text = "no answer"
	}
	return r
}
