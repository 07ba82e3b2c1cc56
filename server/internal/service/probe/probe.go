package probe

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"rollcall/naming"
)

// Prober makes single probes. Safe for concurrent use.
type Prober struct {
	permit   func(netip.AddrPort, string) error
	maxIdle  int
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	resolver *net.Resolver // nil: that of the system

	isMySQL *lru.Cache[Endpoint, bool] // by address, without settings; see [Prober.tcp]

	mu   sync.Mutex
	idle map[Endpoint]*connection // TLS and gRPC connections, which are expensive; nil after Close
}

// late is the delay after a timeout which shows that this process had no processor time.
const late = 100 * time.Millisecond

// New returns a prober that keeps up to maxIdle connections open between probes. It connects only to
// addresses for which permit returns nil; see [Guard.Permit].
func New(permit func(netip.AddrPort, string) error, maxIdle int) *Prober {
	p := &Prober{permit: permit, maxIdle: maxIdle, idle: make(map[Endpoint]*connection)}
	p.isMySQL, _ = lru.New[Endpoint, bool](maxAddresses) // fails only for a size of 0
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// attempt is one probe.
type attempt struct {
	Endpoint
	deadline time.Time
}

// Probe probes an endpoint once. It blocks up to the timeout of the settings, and for a TCP check of MySQL
// up to a second longer.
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
