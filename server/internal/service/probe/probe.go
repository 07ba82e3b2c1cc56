package probe

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"rollcall/naming"
)

// Prober makes single probes. Safe for concurrent use.
type Prober struct {
	permit   func(netip.AddrPort, string) error
	maxIdle  int
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	resolver *net.Resolver // nil: that of the system

	mu   sync.Mutex
	idle map[Endpoint]*connection // TLS and gRPC connections, which are expensive; nil after Close
}

// late is the delay after a timeout which shows that this process had no processor time.
const late = 100 * time.Millisecond

// New returns a prober that keeps up to maxIdle connections open between probes. It connects only to
// addresses for which permit returns nil; see [Guard.Permit].
func New(permit func(netip.AddrPort, string) error, maxIdle int) *Prober {
	p := &Prober{permit: permit, maxIdle: maxIdle, idle: make(map[Endpoint]*connection)}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// attempt is one probe.
type attempt struct {
	Endpoint
	deadline time.Time
}

// Probe probes an endpoint once. It blocks up to the timeout of the settings.
func (p *Prober) Probe(e Endpoint) Result {
	if e.Settings.Value().Encrypted != "" {
		return Result{Class: Misconfigured, Text: "this node cannot decrypt the credentials; `rollcall status` shows why"}
	}
	a := attempt{e, time.Now().Add(e.Settings.Value().Timeout)}
	var r Result
	switch kind := e.Settings.Value().Type; kind {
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
		return Result{Text: "this node had no CPU time"}
	}
	return r
}

func (p *Prober) tcp(a attempt) Result {
	c, err := p.connect(a)
	if err != nil {
		return failure(err, false)
	}
	greeted := hangUp(c.Conn, a.deadline)
	c.close()
	if greeted || a.Port == mysqlPort {
		return Result{Class: Passed, Warning: mysqlWarning}
	}
	return Result{Class: Passed}
}
