package client

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/attributes"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/base"
	"google.golang.org/grpc/resolver"

	"rollcall/naming"
)

// Scheme is the URL scheme of [Client.Resolver].
const Scheme = "rollcall"

// BalancerName is the name of [Balancer] in a service configuration.
const BalancerName = "rollcall_weighted"

// weightKey is the key of the weight in the attributes of an address.
type weightKey struct{}

// weight is the current weight of one address. grpc-go reconnects when the attributes of an
// address change, so they hold the same pointer for as long as the address exists.
type weight struct {
	changes *atomic.Uint64 // counts changes of the service's weights
	bits    atomic.Uint64  // of the float64
}

// Weight returns the current weight of an address from a [Client.Resolver], and 1 for other
// addresses.
func Weight(a resolver.Address) float64 {
	if w, ok := a.Attributes.Value(weightKey{}).(*weight); ok {
		return math.Float64frombits(w.bits.Load())
	}
	return 1
}

// Resolver returns a resolver for grpc.WithResolvers. Its targets are
// rollcall:///group/service, or rollcall:///service for DEFAULT_GROUP, with an optional
// ?cluster=a,b. It resolves to the healthy and enabled instances of a weight above zero, and
// follows their changes. Without one, calls fail with [ErrNoInstance]. [Balancer] distributes
// calls by weight, round_robin evenly.
//
//	conn, err := grpc.NewClient("rollcall:///orders", grpc.WithResolvers(c.Resolver()), ...)
//
// Close the connection before the client.
func (c *Client) Resolver() resolver.Builder { return &resolverBuilder{c} }

type resolverBuilder struct{ client *Client }

func (b *resolverBuilder) Scheme() string { return Scheme }

// target parses the service and the clusters of a target.
func target(u url.URL) (svc naming.ServiceKey, clusters string, err error) {
	bad := func(rule string) (naming.ServiceKey, string, error) {
		return svc, "", fmt.Errorf("target is %q: %s; write %s:///group/service?cluster=name", u.String(), rule, Scheme)
	}
	path := strings.TrimPrefix(u.Path, "/")
	if u.Opaque != "" {
		path = u.Opaque
	}
	group, name, grouped := strings.Cut(path, "/")
	if !grouped {
		group, name = naming.DefaultGroup, path
	}
	switch {
	case u.Host != "":
		return bad("it must not have a host")
	case name == "":
		return bad("the service is missing")
	case strings.Contains(name, "/"):
		return bad("it has too many parts")
	}
	q, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return bad("its query is invalid")
	}
	for key := range q {
		if key != "cluster" {
			return bad("the only parameter is cluster")
		}
	}
	return naming.ServiceKey{Group: group, Name: name}, strings.Join(q["cluster"], ","), nil
}

// Build is called by grpc-go. It does not block.
func (b *resolverBuilder) Build(t resolver.Target, conn resolver.ClientConn, _ resolver.BuildOptions) (resolver.Resolver, error) {
	svc, clusters, err := target(t.URL)
	if err != nil {
		return nil, err
	}
	r := &serviceResolver{client: b.client, svc: svc, filter: naming.Filter{Clusters: clusters}, conn: conn}
	r.ctx, r.cancel = context.WithCancel(b.client.closing)
	if _, err := b.client.key(svc); err != nil {
		return nil, fmt.Errorf("target is %q: %w", t.URL.String(), err)
	}
	r.wg.Go(r.run)
	return r, nil
}

// serviceResolver resolves a service for one connection.
type serviceResolver struct {
	client *Client
	svc    naming.ServiceKey
	filter naming.Filter
	conn   resolver.ClientConn
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup

	// Used by update only.
	weights map[string]*weight
	changes atomic.Uint64
}

// ResolveNow does nothing, because the subscription reports changes.
func (r *serviceResolver) ResolveNow(resolver.ResolveNowOptions) {}

// Close is called by grpc-go.
func (r *serviceResolver) Close() {
	r.cancel()
	r.wg.Wait()
}

func (r *serviceResolver) run() {
	sub, err := r.client.Subscribe(r.ctx, r.svc, r.filter, func(c Change) { r.update(c.Service) })
	if err != nil {
		if r.ctx.Err() == nil {
			r.conn.ReportError(err)
		}
		return
	}
	<-r.ctx.Done()
	sub.Close()
}

func (r *serviceResolver) update(s Service) {
	t := newTable(s.Instances)
	var state resolver.State
	weights, before := make(map[string]*weight, len(t.sums)), 0.0
	for n, i := range t.instances {
		address := hostPort(i)
		w := r.weights[address]
		if w == nil {
			w = &weight{changes: &r.changes}
		}
		weights[address] = w
		w.bits.Store(math.Float64bits(t.sums[n] - before))
		before = t.sums[n]
		a := resolver.Address{Addr: address, Attributes: attributes.New(weightKey{}, w)}
		state.Addresses = append(state.Addresses, a)
		state.Endpoints = append(state.Endpoints, resolver.Endpoint{Addresses: []resolver.Address{a}})
	}
	r.weights = weights
	r.changes.Add(1)
	if len(state.Endpoints) == 0 {
		r.conn.ReportError(fmt.Errorf("%s: %w", r.svc.Grouped(), ErrNoInstance))
	}
	// On an error the balancer wants another update, which the next change is.
	_ = r.conn.UpdateState(state)
}

// Balancer returns a balancer for grpc-go that distributes calls by the weights of the
// connected instances. Register it once, before the first connection:
//
//	balancer.Register(client.Balancer())
//	grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"` + client.BalancerName + `":{}}]}`)
func Balancer() balancer.Builder {
	return base.NewBalancerBuilder(BalancerName, weightedPickers{}, base.Config{HealthCheck: true})
}

type weightedPickers struct{}

// Build is called by grpc-go whenever the connected instances have changed.
func (weightedPickers) Build(info base.PickerBuildInfo) balancer.Picker {
	if len(info.ReadySCs) == 0 {
		return base.NewErrPicker(balancer.ErrNoSubConnAvailable)
	}
	p := new(weightedPicker)
	for conn, of := range info.ReadySCs {
		p.conns = append(p.conns, conn)
		p.addresses = append(p.addresses, of.Address)
		if w, ok := of.Address.Attributes.Value(weightKey{}).(*weight); ok {
			p.changes = w.changes
		}
	}
	p.sums.Store(p.sum())
	return p
}

type weightedPicker struct {
	conns     []balancer.SubConn
	addresses []resolver.Address
	changes   *atomic.Uint64 // nil: constant weights
	sums      atomic.Pointer[weightSums]
}

// weightSums are the sums of the weights up to each connection.
type weightSums struct {
	changes uint64 // value of weightedPicker.changes for which the sums are valid
	sums    []float64
}

func (p *weightedPicker) sum() *weightSums {
	s := new(weightSums)
	if p.changes != nil {
		s.changes = p.changes.Load()
	}
	sum := 0.0
	for _, a := range p.addresses {
		sum += Weight(a)
		s.sums = append(s.sums, sum)
	}
	return s
}

// Pick is called by grpc-go for each call.
func (p *weightedPicker) Pick(balancer.PickInfo) (balancer.PickResult, error) {
	s := p.sums.Load()
	if p.changes != nil && s.changes != p.changes.Load() {
		s = p.sum()
		p.sums.Store(s)
	}
	return balancer.PickResult{SubConn: p.conns[above(s.sums, rand.Float64()*s.sums[len(s.sums)-1])]}, nil
}
