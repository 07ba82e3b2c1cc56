package checks

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"rollcall/naming"
)

// prober makes single probes. Safe for concurrent use.
type prober struct {
	permit  func(netip.AddrPort, string) error // see guard
	maxIdle int

	mu   sync.Mutex
	idle map[endpoint]*connection // TLS and gRPC connections, which are expensive; nil after close
}

// late is the delay after a timeout which shows that this process had no processor time.
const late = 100 * time.Millisecond

func newProber(permit func(netip.AddrPort, string) error, maxIdle int) *prober {
	return &prober{permit: permit, maxIdle: maxIdle, idle: make(map[endpoint]*connection)}
}

// reachedError is one after a connection was made.
type reachedError struct{ error }

func (e *reachedError) Unwrap() error { return e.error }

// badSettings is the error of a probe that can never pass.
type badSettings struct{ error }

func (e *badSettings) Unwrap() error { return e.error }

// probe probes an address once.
func (p *prober) probe(ctx context.Context, e endpoint, timeout time.Duration) Result {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var r Result
	switch e.checker.Value().Type {
	case naming.CheckHTTP:
		r = p.http(ctx, e)
	case naming.CheckGRPC:
		r = p.grpc(ctx, e)
	case naming.CheckMySQL:
		r = p.mysql(ctx, e)
	default:
		r = p.tcp(ctx, e)
	}
	if r.Class != Passed && time.Since(began) > timeout+late {
		return Result{Class: Inconclusive, Text: "this node had no processor time"}
	}
	return r
}

func (p *prober) tcp(ctx context.Context, e endpoint) Result {
	conn, err := p.connect(ctx, e)
	if err != nil {
		return failure(err, false)
	}
	_ = conn.Close()
	return Result{Class: Passed}
}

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
	_, settings := errors.AsType[*badSettings](err)
	_, dns := errors.AsType[*net.DNSError](err)
	_, after := errors.AsType[*reachedError](err)
	is := func(all ...error) bool {
		for _, e := range all {
			if errors.Is(err, e) {
				return true
			}
		}
		return false
	}
	switch {
	case settings, dns:
		r.Class = Misconfigured
	case is(syscall.EMFILE, syscall.ENFILE, syscall.EADDRNOTAVAIL, syscall.ENOBUFS, syscall.ENOMEM, syscall.ENETUNREACH, syscall.ENETDOWN, syscall.EACCES, syscall.EPERM, context.Canceled):
		r.Class = Inconclusive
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
