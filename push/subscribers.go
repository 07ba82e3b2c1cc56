package push

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/naming"
)

// Client describes a subscriber to operators.
type Client struct {
	ID    string // unique
	IP    string
	Port  int    // 0 for gRPC
	Agent string // name and version, as the client reports them
	App   string
	// Self is the identity that Rollcall's own clients keep when they reconnect; empty: it has sent none.
	Self string `json:",omitempty"`
}

// Subscription is a client's subscription to a service.
type Subscription struct {
	Client
	Clusters string // comma-separated; empty: all clusters
}

// Policy defines acknowledgements and retries of one transport.
type Policy struct {
	Transport string        // label of the metrics
	Ack       time.Duration // acknowledgement timeout
	Retry     time.Duration // delay before a repeat
	Sends     int           // most times that a push is sent; 0: no limit
	SameSeq   bool          // an unchanged push keeps its sequence number when it is repeated
	// SharedSeq lets the subscribers of a list get it with the same sequence number, so that the
	// transport can encode the push once. The numbers of one subscriber still rise.
	SharedSeq bool
	// Spacing is the least time between the pushes of two changes of a list. If it is set, a change also waits
	// until the previous push is acknowledged or has timed out.
	Spacing time.Duration
}

// limitsSends reports whether a push can be given up, as it is over UDP.
func (p *Policy) limitsSends() bool { return p.Sends != 0 }

// Subscriber is one connection or UDP client. Its methods are safe for
// concurrent use, except that only one goroutine may call Next.
type Subscriber struct {
	engine  *Engine
	client  Client
	policy  Policy
	metrics *transportMetrics
	wake    func()
	created time.Time

	mu            sync.Mutex
	subscriptions map[*view]*subscription
	queue         []*subscription
	single        [1]*subscription                // memory for a queue of one
	sent          map[uint64]sentPush             // by sequence number, until their result or timeout
	answers       map[*subscription]chan struct{} // that wait in PushFirst; may be nil
	lastSeq       uint64                          // with Policy.SharedSeq
	lastAck       time.Time
	joined        time.Duration // of the first subscription, since the engine was created
	refusals      int
	reports       bool // see ExpectReports
	deferred      bool // see Defer
	failing       bool // see SetFailing
	reachable     bool // it has acknowledged a push, and none has been given up since
	closed        bool
}

// subscription connects a subscriber to a view. The subscriber's mutex guards the fields
// below index. The struct is kept small because there are many.
//
// delivery decides what to send next, and follows only the last push. evidence tells a drain which instances the
// client may still use, and so also keeps the lists of pushes that were replaced or have failed.
type subscription struct {
	subscriber *Subscriber
	view       *view
	index      int32 // in the subscriptions of the topic; guarded by Engine.mu

	queued   bool // in the queue of the subscriber
	delivery delivery
	evidence evidence
}

// Push is one message for a subscriber.
type Push struct {
	Seq     uint64 // identifies the push in its acknowledgement
	Service naming.ServiceKey
	Info    *naming.ServiceInfo
}

// maxClientText limits each text that a client reports about itself, in bytes.
const maxClientText = 256

func (c *Client) clip() {
	for _, text := range [...]*string{&c.IP, &c.Agent, &c.App, &c.Self} {
		if len(*text) > maxClientText {
			*text = strings.ToValidUTF8((*text)[:maxClientText], "")
		}
	}
}

// NewSubscriber returns a subscriber without subscriptions. The engine calls wake when
// [Subscriber.Next] may have a push. wake must not block; any goroutine may call it, also
// without need.
func (e *Engine) NewSubscriber(client Client, policy Policy, wake func()) *Subscriber {
	client.clip()
	return &Subscriber{
		engine: e, client: client, policy: policy, metrics: e.metrics.of(policy.Transport), wake: wake, created: time.Now(),
		subscriptions: make(map[*view]*subscription),
		sent:          make(map[uint64]sentPush),
	}
}

// Subscribe adds a subscription unless it exists. The caller must read the service for
// its answer afterwards, not before, and pass it to [Subscriber.Answered].
func (s *Subscriber) Subscribe(svc naming.ServiceKey, f naming.Filter) {
	if x, added := s.add(svc, f); added {
		s.engine.schedule.after(s.engine.cfg.First, timer{kind: firstDue, x: x})
	}
}

// add returns a subscription, and creates it if necessary. It returns nil after Close.
func (s *Subscriber) add(svc naming.ServiceKey, f naming.Filter) (x *subscription, added bool) {
	e := s.engine
	if x = s.subscriptionTo(e.find(svc, f)); x != nil {
		return x, false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, false
	}
	v := e.viewLocked(svc, f)
	if x = s.subscriptions[v]; x != nil {
		return x, false
	}
	if len(s.subscriptions) == 0 {
		s.joined = e.now()
	}
	x = &subscription{subscriber: s, view: v, index: int32(len(v.topic.subscriptions))}
	s.subscriptions[v] = x
	v.topic.subscriptions = append(v.topic.subscriptions, x)
	v.subscriptions++
	e.byTransport[s.policy.Transport]++
	return x, true
}

// subscriptionTo returns the subscription to a view. Both may be nil.
func (s *Subscriber) subscriptionTo(v *view) *subscription {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.subscriptions[v]
}

// Subscriptions returns the number of subscriptions.
func (s *Subscriber) Subscriptions() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.subscriptions)
}

// Services returns the service of each subscription, in no particular order.
func (s *Subscriber) Services() []naming.ServiceKey {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]naming.ServiceKey, 0, len(s.subscriptions))
	for v := range s.subscriptions {
		out = append(out, v.topic.key)
	}
	return out
}

// Client describes the subscriber.
func (s *Subscriber) Client() Client { return s.client }

// Since returns when the subscriber was created.
func (s *Subscriber) Since() time.Time { return s.created }

// Unsubscribe removes a subscription if it exists.
func (s *Subscriber) Unsubscribe(svc naming.ServiceKey, f naming.Filter) {
	v := s.engine.find(svc, f)
	s.mu.Lock()
	x := s.subscriptions[v]
	if x != nil {
		delete(s.subscriptions, v)
		s.endLocked(x, canceled)
	}
	s.mu.Unlock()
	if x != nil {
		s.engine.remove(x)
	}
}

// Close is [Subscriber.Leave] for a client that was lost just now.
func (s *Subscriber) Close() { s.Leave(Departure{}) }

// Leave removes all subscriptions, and remembers them for [Engine.Clients]. Next returns nothing afterwards.
func (s *Subscriber) Leave(d Departure) {
	s.mu.Lock()
	s.closed = true
	s.recordLocked(d)
	all := s.subscriptions
	s.subscriptions, s.queue = nil, nil
	for _, x := range all {
		s.endLocked(x, dropped)
	}
	s.mu.Unlock()
	for _, x := range all {
		s.engine.remove(x)
	}
}

// endLocked puts a subscription into a final state.
func (s *Subscriber) endLocked(x *subscription, final state) {
	x.delivery.state = final
	delete(s.sent, x.delivery.seq)
	s.releaseLocked(x)
	if n := slices.Index(s.queue, x); n >= 0 {
		s.queue = slices.Delete(s.queue, n, n+1)
	}
}

// debug logs an event of a push. x is nil if the subscription is unknown.
func (s *Subscriber) debug(msg string, seq uint64, x *subscription) {
	if !s.engine.log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	args := []any{"client", s.client.ID, "seq", seq}
	if x != nil {
		k := x.view.topic.key
		args = append(args, "namespace", k.Namespace, "group", k.Group, "service", k.Name)
	}
	s.engine.log.Debug(msg, args...) //nolint:sloglint // all callers pass constants
}
