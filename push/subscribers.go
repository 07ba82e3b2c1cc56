package push

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/internal/problem"
	"rollcall/naming"
)

// Client describes a subscriber to operators.
type Client struct {
	ID    string // unique
	IP    string
	Port  int    // 0 for gRPC
	Agent string // name and version, as the client reports them
	App   string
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
}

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
	single        [1]*subscription // memory for a queue of one
	inFlight      map[uint64]*subscription
	replaced      map[uint64]replacedPush // until their acknowledgement timeout; may be nil
	lastSeq       uint64                  // with Policy.SharedSeq
	lastAck       time.Time
	refusals      int
	reports       bool // see ExpectReports
	reached       bool // it has acknowledged a push, and none has been given up since
	closed        bool
}

// subscription connects a subscriber to a view. The subscriber's mutex guards the fields
// below index. The struct is kept small because there are many.
type subscription struct {
	subscriber *Subscriber
	view       *view
	index      int32 // in the subscriptions of the topic; guarded by Engine.mu

	sends    int16         // number of times that sent was sent
	denied   bool          // the last push was withheld
	sent     *content      // of the last push; nil: none
	acked    *content      // newest that the client has; nil: none
	answer   *answer       // nil once a push has settled which list the client has
	usage    *usage        // nil unless the client sends reports
	sentAt   time.Duration // since the engine was created
	updated  time.Duration // when acked last became a newer list, like sentAt
	changed  time.Duration // oldest change that waits for a push, like sentAt; 0: none
	seq      uint64        // push that is in flight or will be repeated; 0: none
	failed   uint64        // push that will be repeated; 0: none
	unacked  uint8         // pushes since the newest one was acknowledged, up to window
	queued   bool
	fresh    bool // the first push is not due yet
	force    bool // send the view even if it did not change
	repeat   bool // the last push was not acknowledged
	unknown  bool // the client may have a list between acked and sent that is not in replaced
	finished bool
	dropped  bool // finished by the end of its subscriber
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
	for _, text := range [...]*string{&c.IP, &c.Agent, &c.App} {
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
		inFlight:      make(map[uint64]*subscription),
	}
}

// Subscribe adds a subscription unless it exists. The caller must read the service for
// its answer afterwards, not before, and pass it to [Subscriber.Answered].
func (s *Subscriber) Subscribe(svc naming.ServiceKey, f naming.Filter) {
	e := s.engine
	if s.has(e.find(svc, f)) {
		return
	}
	e.mu.Lock()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		e.mu.Unlock()
		return
	}
	v := e.viewLocked(svc, f)
	x := s.subscriptions[v]
	added := x == nil
	if added {
		x = &subscription{subscriber: s, view: v, index: int32(len(v.topic.subscriptions)), fresh: true, force: true}
		s.subscriptions[v] = x
		v.topic.subscriptions = append(v.topic.subscriptions, x)
		v.subscriptions++
		e.byTransport[s.policy.Transport]++
	}
	s.mu.Unlock()
	e.mu.Unlock()
	if added {
		e.schedule.after(e.cfg.First, x, 0)
	}
}

// has reports whether the subscriber has a subscription to a view, which may be nil.
func (s *Subscriber) has(v *view) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.subscriptions[v] != nil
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
		s.finishLocked(x)
	}
	s.mu.Unlock()
	if x != nil {
		s.engine.remove(x)
	}
}

// Close removes all subscriptions. Next returns nothing afterwards.
func (s *Subscriber) Close() {
	s.mu.Lock()
	s.closed = true
	all := s.subscriptions
	s.subscriptions, s.queue = nil, nil
	for _, x := range all {
		x.dropped = true
		s.finishLocked(x)
	}
	s.mu.Unlock()
	for _, x := range all {
		s.engine.remove(x)
	}
}

func (s *Subscriber) finishLocked(x *subscription) {
	x.finished = true
	if x.seq != 0 {
		delete(s.inFlight, x.seq)
	}
	if n := slices.Index(s.queue, x); n >= 0 {
		s.queue = slices.Delete(s.queue, n, n+1)
	}
}

// failLocked records that a push was refused or not acknowledged, and reports whether to
// repeat it.
func (s *Subscriber) failLocked(x *subscription, seq uint64) (repeat bool) {
	delete(s.inFlight, seq)
	x.denied = false
	repeat = s.policy.Sends == 0 || int(x.sends) < s.policy.Sends
	if repeat {
		x.failed = seq
	} else {
		s.reached = false
	}
	if !repeat || !s.policy.SameSeq {
		x.seq = 0
	}
	return repeat
}

// Next returns the next push; ok is false if there is none. The caller must send the push
// before it calls Next again.
func (s *Subscriber) Next() (p Push, ok bool) {
	for {
		s.mu.Lock()
		if s.engine.paused.Load() {
			s.mu.Unlock()
			return Push{}, false
		}
		if len(s.queue) == 0 {
			s.mu.Unlock()
			return Push{}, false
		}
		x := s.dequeueLocked()
		x.queued = false
		if x.force {
			s.mu.Unlock()
			x.view.read(s.engine)
			s.mu.Lock()
		}
		info, now := x.view.list.Load(), time.Since(s.engine.started)
		changed := x.changed
		x.changed = 0
		if x.finished || info.ChangedMs == x.sent.ms() && !x.force {
			s.mu.Unlock()
			continue
		}
		if w, ok := s.engine.source.(withholder); ok && w.Withholds(info) {
			s.mu.Unlock()
			s.engine.schedule.after(s.engine.cfg.Retry, x, 0)
			continue
		}
		seq, content := x.seq, x.view.contentOf(info, now)
		if x.repeat && seq != 0 && s.policy.SameSeq && info.ChangedMs == x.sent.ms() {
			x.sends++
		} else {
			s.replaceLocked(x, info)
			seq = s.nextSeqLocked(content)
			x.sends = 1
		}
		x.sent, x.seq, x.sentAt = content, seq, now
		x.unacked = min(x.unacked+1, window)
		x.force, x.repeat, x.failed = false, false, 0
		s.inFlight[seq] = x
		s.mu.Unlock()

		s.metrics.sent.Inc()
		s.engine.schedule.after(s.policy.Ack, x, seq)
		s.debug("push sent", seq, x)
		if changed != 0 {
			s.recordDelay(x, now-changed)
		}
		return Push{Seq: seq, Service: x.view.topic.key, Info: info}, true
	}
}

// dequeueLocked removes the first subscription from the queue. An empty queue keeps room for one.
func (s *Subscriber) dequeueLocked() *subscription {
	x := s.queue[0]
	s.queue[0] = nil
	if len(s.queue) > 1 {
		s.queue = s.queue[1:]
	} else {
		s.queue = s.single[:0]
	}
	return x
}

// nextSeqLocked returns the sequence number of a new push, which is above all that the subscriber has received.
func (s *Subscriber) nextSeqLocked(c *content) uint64 {
	if !s.policy.SharedSeq {
		return s.engine.seq.Add(1)
	}
	seq := c.seq.Load()
	for ; seq <= s.lastSeq; seq = c.seq.Load() {
		c.seq.CompareAndSwap(seq, s.engine.seq.Add(1))
	}
	s.lastSeq = seq
	return seq
}

// replaceLocked gives up the last push of a subscription, because the next one follows.
func (s *Subscriber) replaceLocked(x *subscription, next *naming.ServiceInfo) {
	if s.inFlight[x.seq] == nil {
		x.unknown = x.unknown || x.sent.ms() > x.acked.ms() && x.sent.ms() != next.ChangedMs
		return
	}
	delete(s.inFlight, x.seq)
	if s.replaced == nil {
		s.replaced = make(map[uint64]replacedPush)
	}
	s.replaced[x.seq] = replacedPush{x, x.sent}
}

// forgetLocked ends the wait for a replaced push, if seq is one.
func (s *Subscriber) forgetLocked(seq uint64, acknowledged bool) {
	r, ok := s.replaced[seq]
	if !ok {
		return
	}
	if delete(s.replaced, seq); len(s.replaced) == 0 {
		s.replaced = nil
	}
	if acknowledged {
		r.x.unknown = false // pushes time out in order, so this one is newer than the forgotten ones
		s.settleLocked(r.x, r.content)
		s.confirmLocked(r.x, r.content)
	} else if r.content.ms() > r.x.acked.ms() {
		r.x.unknown = true
	}
}

// Ack reports the client's answer to a push. It ignores answers to pushes that are unknown or
// answered. The answer to a push that a newer one has replaced counts only for [Progress].
func (s *Subscriber) Ack(seq uint64, ok bool) {
	s.mu.Lock()
	x := s.inFlight[seq]
	if x == nil {
		s.forgetLocked(seq, ok)
		s.mu.Unlock()
		s.debug("late or unknown acknowledgement", seq, nil)
		return
	}
	if !ok {
		s.refusals++
		repeat := s.failLocked(x, seq)
		s.mu.Unlock()
		s.debug("push refused", seq, x)
		s.engine.failed(x, seq, repeat)
		return
	}
	delete(s.inFlight, seq)
	x.seq, x.unacked, s.reached = 0, 0, true
	s.settleLocked(x, x.sent)
	s.confirmLocked(x, x.sent)
	took, waiting := time.Since(s.engine.started)-x.sentAt, x.changed != 0
	s.mu.Unlock()
	if waiting {
		s.enqueue(x)
	}
	s.debug("push acknowledged", seq, x)
	s.engine.counts.note(true, took)
	s.metrics.acked.Inc()
	s.metrics.latency.Observe(took.Seconds())
}

// Deny reports that a push was not sent, because the client may not read the service. That is no fault of the
// client. The push is offered again, since the permission may return.
func (s *Subscriber) Deny(seq uint64) {
	s.mu.Lock()
	x := s.inFlight[seq]
	if x == nil {
		s.mu.Unlock()
		return
	}
	delete(s.inFlight, seq)
	first := !x.denied
	x.denied, x.failed, x.seq = true, seq, 0
	s.mu.Unlock()
	if first {
		s.engine.report(x, Failure{Denied: true})
	}
	s.engine.schedule.after(s.engine.cfg.Retry, x, seq)
}

// lateDelay is the time from a change to its push above which the engine reports it.
const lateDelay = 2 * maxRest

// recordDelay reports the time from a change to its push.
func (s *Subscriber) recordDelay(x *subscription, delay time.Duration) {
	e := s.engine
	s.metrics.delay.Observe(delay.Seconds())
	if delay > lateDelay {
		e.warn.Do(func() {
			k := x.view.topic.key
			problem.PushLate.Seen(e.log, problem.Self(), nil,
				"namespace", k.Namespace, "group", k.Group, "service", k.Name, "client", s.client.ID, "delay", delay)
		})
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

// window is the number of pushes in a row after which a subscription waits for the acknowledgement
// of the last one, for maxRest at most. Otherwise outdated lists would fill the buffers of a slow
// client, and a full UDP socket would drop the newest one.
const window = 8

// behindLocked reports whether a subscription must wait for its client, see window.
func (s *Subscriber) behindLocked(x *subscription) bool {
	return x.unacked == window && time.Since(s.engine.started)-x.sentAt < maxRest
}

// offer queues a subscription if the list of its view differs from its last push, and reports
// whether that adds a push. changed is the time of the change since the engine was created.
func (s *Subscriber) offer(x *subscription, changed time.Duration) bool {
	s.mu.Lock()
	added := !x.fresh && !x.finished && x.changed == 0 && x.view.list.Load().ChangedMs != x.sent.ms()
	if added {
		x.changed = max(changed, x.sentAt)
	}
	behind := added && s.behindLocked(x)
	s.mu.Unlock()
	if behind {
		s.engine.schedule.after(maxRest, x, 0) // unless Ack queues it sooner
	} else if added {
		s.enqueue(x)
	}
	return added
}

// enqueue adds a subscription to the queue unless it is there already.
func (s *Subscriber) enqueue(x *subscription) {
	s.mu.Lock()
	if x.finished || x.queued {
		s.mu.Unlock()
		return
	}
	x.queued = true
	if s.queue = append(s.queue, x); len(s.queue) > 1 {
		s.single[0] = nil // the queue has moved
	}
	s.mu.Unlock()
	s.wake()
}
