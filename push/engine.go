package push

import (
	"hash/maphash"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"rollcall/internal/problem"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// Source is the registry that the engine reads. It is called from many goroutines and
// must not block.
type Source interface {
	// ServiceInfo returns what a client sees of a service now: the same pointer as long
	// as the content does not change.
	ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo
	// Withholds reports whether a list must not be pushed yet. The engine asks again after [Config.Retry].
	Withholds(list *naming.ServiceInfo) bool
	// Search returns services for a [Watch].
	Search(q naming.Search) []naming.ServiceKey
	// Populated reports whether a service has an instance.
	Populated(svc naming.ServiceKey) bool
	// Idle is called when the last subscription of a service has ended.
	Idle(svc naming.ServiceKey)
}

// Engine is the push engine of one node. Use [New].
type Engine struct {
	cfg      Config
	cores    float64 // processors that fan-outs may use
	log      *problem.Reporter
	warn     rate.Sometimes // a report of each late push would add to an overload
	source   Source
	metrics  metrics
	counts   counts
	seq      atomic.Uint64
	paused   atomic.Bool // see Enable
	started  time.Time
	seed     maphash.Seed
	polls    [pollShards]pollShard
	departed departures
	watches  Watches

	mu          sync.RWMutex // guards topics with their views and subscriptions, and byTransport
	topics      map[naming.ServiceKey]*topic
	byTransport map[string]int // number of subscriptions

	failures []func(Failure) // set before Start
	pace     func()          // likewise
	schedule schedule
}

// topic is a service with subscriptions.
type topic struct {
	key   naming.ServiceKey
	views map[naming.Filter]*view // guarded by Engine.mu
	// subscriptions keep their order, so that a subscriber waits for one fan-out and not for two.
	subscriptions []*subscription               // guarded by Engine.mu
	pacing        pacing                        // guarded by schedule.mu
	event         atomic.Pointer[chan struct{}] // see nextProgress; nil: nobody waits
}

// view is a service through a filter. Subscriptions with the same filter share it.
type view struct {
	topic         *topic
	filter        naming.Filter
	subscriptions int                                // guarded by Engine.mu
	list          atomic.Pointer[naming.ServiceInfo] // for the next pushes; nil before the first read
	content       atomic.Pointer[content]            // the newest; see contentOf
}

// read updates the list and returns it. Concurrent calls never replace a list by an older one.
func (v *view) read(e *Engine) *naming.ServiceInfo {
	for {
		before := v.list.Load()
		if info := e.source.ServiceInfo(v.topic.key, v.filter); v.list.CompareAndSwap(before, info) {
			v.contentOf(info, e.now())
			return info
		}
	}
}

// New returns an engine that is not started. It takes notifications, but subscribers
// need [Engine.Run]. The registerer gets the engine's metrics; nil means none.
func New(cfg Config, log *problem.Reporter, reg prometheus.Registerer) (*Engine, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	e := &Engine{
		cores: float64(cfg.CPU*runtime.GOMAXPROCS(0)) / 100,
		log:   log.With("component", "push"), warn: rate.Sometimes{Interval: time.Minute},
		pace: runtime.Gosched,
		cfg:  cfg, started: time.Now(), seed: maphash.MakeSeed(),
		topics: make(map[naming.ServiceKey]*topic), byTransport: make(map[string]int),
	}
	e.schedule.signal, e.schedule.timeouts = make(chan struct{}, 1), make(map[time.Duration]*fifo)
	// The sequence must continue above that of an earlier process, and below 2^53, since
	// some clients read it as a double.
	e.seq.Store(uint64(time.Now().UnixMicro()))
	e.metrics = newMetrics(reg)
	return e, nil
}

// Pace sets the function with which the dispatcher waits for the CPUs after each millisecond of pushes. Call it before
// Run.
func (e *Engine) Pace(wait func()) { e.pace = wait }

// Connect sets the source of services, which needs the engine before it exists. Call it before Run and any subscription.
func (e *Engine) Connect(source Source) { e.source = source }

// now returns the time since the engine was created, which takes a third of the memory of a [time.Time].
func (e *Engine) now() time.Duration { return time.Since(e.started) }

// GRPC returns the policy of subscribers over gRPC.
func (e *Engine) GRPC() Policy {
	return Policy{Transport: "grpc", Ack: e.cfg.Ack, Retry: e.cfg.Retry, SharedSeq: true}
}

// UDP returns the policy of subscribers over UDP. A datagram is repeated once, unchanged
// if the service did not change.
func (e *Engine) UDP() Policy {
	return Policy{Transport: "udp", Ack: e.cfg.UDPAck, Sends: 2, SameSeq: true}
}

// FirstDelay returns the time between the answer to a subscription and its first push.
func (e *Engine) FirstDelay() time.Duration { return e.cfg.First }

// UDPLease returns the time after which the subscriptions of a silent UDP client expire, if
// clients may cache a list for the given time.
func (e *Engine) UDPLease(cache time.Duration) time.Duration { return max(e.cfg.UDPLease, cache*6/5) }

// Notify tells the engine that a service may have changed. It does not block.
func (e *Engine) Notify(svc naming.ServiceKey) {
	e.mu.RLock()
	t := e.topics[svc]
	e.mu.RUnlock()
	if t != nil {
		e.schedule.changed(t, time.Now())
		t.signalProgress()
	}
	if !e.watches.empty() {
		e.schedule.check(svc)
	}
}

// Enable turns pushes on or off; they are on at first. Services that change while pushes
// are off are pushed when they are on again.
func (e *Engine) Enable(on bool) {
	wasPaused := e.paused.Swap(!on)
	if resumed := on && wasPaused; !resumed {
		return
	}
	e.mu.RLock()
	waiting := make(map[*Subscriber]struct{})
	for _, t := range e.topics {
		for _, x := range t.subscriptions {
			waiting[x.subscriber] = struct{}{}
		}
	}
	e.mu.RUnlock()
	for s := range waiting {
		s.wake()
	}
}

// Subscribers returns the subscriptions to a service on this node, in no particular
// order. A client may have several.
func (e *Engine) Subscribers(svc naming.ServiceKey) []Subscription {
	e.mu.RLock()
	defer e.mu.RUnlock()
	var out []Subscription
	if t := e.topics[svc]; t != nil {
		for _, x := range t.subscriptions {
			out = append(out, Subscription{x.subscriber.client, x.view.filter.Clusters})
		}
	}
	return out
}

// SubscribedBy returns the client with an id and the services that it subscribes to,
// sorted. It reads every subscription.
func (e *Engine) SubscribedBy(id string) (services []naming.ServiceKey, client Client) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	for k, t := range e.topics {
		for _, x := range t.subscriptions {
			if x.subscriber.client.ID == id {
				services, client = append(services, k), x.subscriber.client
				break
			}
		}
	}
	slices.SortFunc(services, naming.ServiceKey.Compare)
	return services, client
}

// HasSubscribers reports whether the service has a subscriber.
func (e *Engine) HasSubscribers(svc naming.ServiceKey) bool {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.topics[svc] != nil
}

// Subscriptions returns the number of subscriptions.
func (e *Engine) Subscriptions() int {
	e.mu.RLock()
	defer e.mu.RUnlock()
	n := 0
	for _, count := range e.byTransport {
		n += count
	}
	return n
}

// SubscriptionsBy returns the number of subscriptions over a transport.
func (e *Engine) SubscriptionsBy(transport string) int {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.byTransport[transport]
}

// find returns a view that has subscriptions, else nil.
func (e *Engine) find(svc naming.ServiceKey, f naming.Filter) *view {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if t := e.topics[svc]; t != nil {
		return t.views[f]
	}
	return nil
}

// viewLocked returns a view for a new subscription, and creates it if necessary.
func (e *Engine) viewLocked(svc naming.ServiceKey, f naming.Filter) *view {
	t := e.topics[svc]
	if t == nil {
		t = &topic{key: svc, views: make(map[naming.Filter]*view, 1)}
		e.topics[svc] = t
	}
	v := t.views[f]
	if v == nil {
		v = &view{topic: t, filter: f}
		t.views[f] = v
	}
	return v
}

// remove removes a subscription that its subscriber has ended.
func (e *Engine) remove(x *subscription) {
	v := x.view
	t := v.topic
	e.mu.Lock()
	last := len(t.subscriptions) - 1
	t.subscriptions[last].index = x.index
	t.subscriptions[x.index] = t.subscriptions[last]
	t.subscriptions = slices.Delete(t.subscriptions, last, last+1)
	e.byTransport[x.subscriber.policy.Transport]--
	v.subscriptions--
	if v.subscriptions == 0 {
		delete(t.views, v.filter)
	}
	idle := len(t.subscriptions) == 0
	if idle {
		compactmap.Delete(&e.topics, t.key)
	}
	e.mu.Unlock()
	t.signalProgress()
	if idle {
		e.source.Idle(t.key)
	}
}
