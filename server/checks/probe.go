package checks

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"rollcall/internal/neterr"
	"rollcall/naming"
)

// prober makes single probes. Safe for concurrent use.
type prober struct {
	permit   func(netip.AddrPort, string) error // see guard
	maxIdle  int                                // connections and spare sockets
	ctx      context.Context                    // ends with close
	cancel   context.CancelFunc
	resolver *net.Resolver // nil: that of the system

	mu    sync.Mutex
	idle  map[endpoint]*connection // TLS and gRPC connections, which are expensive; nil after close
	spare map[bool][]*connection   // disconnected sockets, by whether they are for IPv4
}

// late is the delay after a timeout which shows that this process had no processor time.
const late = 100 * time.Millisecond

func newProber(permit func(netip.AddrPort, string) error, maxIdle int) *prober {
	p := &prober{permit: permit, maxIdle: maxIdle, idle: make(map[endpoint]*connection), spare: make(map[bool][]*connection)}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// reachedError is one after a connection was made.
type reachedError struct{ error }

func (e *reachedError) Unwrap() error { return e.error }

// badSettings is the error of a probe that can never pass.
type badSettings struct{ error }

func (e *badSettings) Unwrap() error { return e.error }

// attempt is one probe.
type attempt struct {
	endpoint
	deadline time.Time
	routine  bool
}

// probe probes an endpoint once. A routine probe, which cannot make it unhealthy, may reuse a socket.
func (p *prober) probe(e endpoint, routine bool) Result {
	a := attempt{e, time.Now().Add(e.settings.Value().Timeout), routine}
	var r Result
	switch kind := e.settings.Value().Type; kind {
	case naming.CheckTCP:
		r = p.tcp(a)
	case naming.CheckHTTP:
		r = p.http(a)
	case naming.CheckGRPC:
		r = p.roundTrip(a, exchangeGRPC)
	case naming.CheckMySQL:
		r = p.mysql(a)
	default:
		r = Result{Class: Misconfigured, Text: "this version does not know the type " + kind}
	}
	switch {
	case r.Class == Passed:
	case p.ctx.Err() != nil:
		return Result{Text: "this node is shutting down"}
	case time.Since(a.deadline) > late:
		return Result{Text: "this node had no processor time"}
	}
	return r
}

func (p *prober) tcp(a attempt) Result {
	c, err := p.connect(a)
	if err != nil {
		return failure(err, false)
	}
	greeted := hangUp(c.stream, a.deadline)
	p.release(c)
	if greeted || a.port == mysqlPort {
		return Result{Class: Passed, warning: mysqlWarning}
	}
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
	lookup, dns := errors.AsType[*net.DNSError](err)
	_, after := errors.AsType[*reachedError](err)
	is := func(names ...syscall.Errno) bool { return neterr.Is(err, names...) }
	switch {
	case dns && lookup.IsNotFound:
		r.Class, r.Text, r.denied = Misconfigured, "the name "+lookup.Name+" does not exist", deniedName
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
