package push

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/naming"
)

// content is the part of a list that subscriptions keep after a push. The list itself would keep
// its encodings, and each new connection gets a list of its own.
type content struct {
	changedMs int64
	hosts     []*naming.Instance
	seq       atomic.Uint64 // of its last push with Policy.SharedSeq; 0: none
	outdated  atomic.Int64  // when the view got a newer content, since the engine was created; 0: not yet
}

// ms returns ChangedMs of the list; 0 for nil.
func (c *content) ms() int64 {
	if c == nil {
		return 0
	}
	return c.changedMs
}

// contentOf returns the content of a list of the view. Subscriptions share the newest one.
func (v *view) contentOf(info *naming.ServiceInfo, now time.Duration) *content {
	for {
		newest := v.content.Load()
		if newest != nil && newest.changedMs == info.ChangedMs {
			return newest
		}
		c := &content{changedMs: info.ChangedMs, hosts: info.Hosts}
		if newest.ms() > c.changedMs {
			c.outdated.Store(int64(now))
			return c
		}
		if v.content.CompareAndSwap(newest, c) {
			if newest != nil {
				newest.outdated.Store(int64(now))
			}
			return c
		}
	}
}

// replacedPush is a push that a newer one followed before its acknowledgement.
type replacedPush struct {
	x       *subscription
	content *content
}

// confirmLocked records that the client has a list. Clients ignore a list that is older than their own.
func (s *Subscriber) confirmLocked(x *subscription, c *content) {
	s.lastAck = time.Now()
	if x.acked == nil || c.ms() > x.acked.ms() {
		x.updated = s.lastAck.Sub(s.engine.started)
	}
	if c.ms() >= x.acked.ms() {
		x.acked = c
	}
	if s.reports {
		x.usageLocked().acknowledged(c)
	}
	if c.ms() >= x.sent.ms() {
		x.unknown, x.denied = false, false
	}
	x.view.topic.progressed()
}

// Progress is how far a subscription has followed its service.
type Progress struct {
	Subscription
	Service   naming.ServiceKey
	Transport string
	Since     time.Time     // creation of the subscriber
	LastAck   time.Time     // of the subscriber, for any service; zero: none
	Updated   time.Time     // when the client first acknowledged the list that it has; zero: it has none
	Refusals  int           // pushes that the subscriber refused, for any service
	Current   bool          // the client has acknowledged the newest list
	Behind    time.Duration // since the oldest change that it has not acknowledged
	// Holds is set if the client has a matching instance in its list, or may still receive one.
	Holds bool
	// Arriving is set until the client is known to have its first list. It may still have one from another node.
	Arriving bool
	// Dropped is set if the subscriber was closed while it had the subscription. Its client keeps its list.
	Dropped bool
	// Denied is set while pushes are withheld; see [Subscriber.Deny].
	Denied bool
	// Reports is set if Holds also covers what the client keeps beyond its list; see [Subscriber.ExpectReports].
	Reports bool
}

// Progress returns the subscriptions to a service on this node, in no particular order. match selects
// the instances for [Progress].Holds; nil selects none.
func (e *Engine) Progress(svc naming.ServiceKey, match func(*naming.Instance) bool) []Progress {
	_, all := e.subscriptionsTo(svc)
	in := e.inspect(match)
	out := make([]Progress, len(all))
	for n, x := range all {
		out[n] = in.progress(x)
	}
	return out
}

// Progress returns the subscriptions of the subscriber, sorted by service and clusters.
func (s *Subscriber) Progress() []Progress {
	s.mu.Lock()
	all := slices.Collect(maps.Values(s.subscriptions))
	s.mu.Unlock()
	in := s.engine.inspect(nil)
	out := make([]Progress, len(all))
	for n, x := range all {
		out[n] = in.progress(x)
	}
	slices.SortFunc(out, func(a, b Progress) int {
		return cmp.Or(a.Service.Compare(b.Service), cmp.Compare(a.Clusters, b.Clusters))
	})
	return out
}

// Follow is like [Engine.Progress], but inspects the subscriptions when the returned function is called.
// The result also has the subscriptions that exist now and are dropped until then while they hold an instance or are arriving.
func (e *Engine) Follow(svc naming.ServiceKey, match func(*naming.Instance) bool) func() []Progress {
	_, before := e.subscriptionsTo(svc)
	return func() (out []Progress) {
		_, now := e.subscriptionsTo(svc)
		in, seen := e.inspect(match), make(map[*subscription]bool, len(now))
		for _, x := range now {
			out, seen[x] = append(out, in.progress(x)), true
		}
		for _, x := range before {
			if seen[x] {
				continue
			}
			if p := in.progress(x); p.Holds || p.Dropped && p.Arriving {
				out = append(out, p)
			}
		}
		return out
	}
}

// Paused reports whether pushes are turned off; see [Engine.Enable].
func (e *Engine) Paused() bool { return e.paused.Load() }

// Await returns nil once no subscription to a service holds a matching instance, or the error of
// the context.
func (e *Engine) Await(ctx context.Context, svc naming.ServiceKey, match func(*naming.Instance) bool) error {
	for {
		t, all := e.subscriptionsTo(svc)
		waited := false
		// Each event examines only the first holder. Another pass follows for new subscriptions.
		for len(all) > 0 {
			event, in := t.nextProgress(), e.inspect(match)
			n := slices.IndexFunc(all, func(x *subscription) bool {
				p := in.progress(x)
				return p.Holds && !p.Dropped
			})
			if n < 0 {
				break
			}
			all, waited = all[n:], true
			select {
			case <-event:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if !waited {
			return nil
		}
	}
}

func (e *Engine) subscriptionsTo(svc naming.ServiceKey) (*topic, []*subscription) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	t := e.topics[svc]
	if t == nil {
		return nil, nil
	}
	return t, slices.Clone(t.subscriptions)
}

// nextProgress returns a channel that is closed at the next change, acknowledgement or end of a subscription.
func (t *topic) nextProgress() <-chan struct{} {
	for {
		if event := t.event.Load(); event != nil {
			return *event
		}
		if event := make(chan struct{}); t.event.CompareAndSwap(nil, &event) {
			return event
		}
	}
}

func (t *topic) progressed() {
	if event := t.event.Load(); event != nil && t.event.CompareAndSwap(event, nil) {
		close(*event)
	}
}

// inspection examines subscriptions, and reads and searches each list once.
type inspection struct {
	engine  *Engine
	match   func(*naming.Instance) bool
	newest  map[*view]*content
	matches map[*content]bool
}

func (e *Engine) inspect(match func(*naming.Instance) bool) inspection {
	return inspection{e, match, make(map[*view]*content), make(map[*content]bool)}
}

func (in inspection) progress(x *subscription) Progress {
	s, v, now := x.subscriber, x.view, time.Since(in.engine.started)
	newest := in.newest[v]
	if newest == nil {
		// The list of the view is replaced too, so that no later push has an older one.
		newest = v.contentOf(v.read(in.engine), now)
		in.newest[v] = newest
	}
	s.mu.Lock()
	p := Progress{
		Subscription: Subscription{s.client, v.filter.Clusters}, Service: v.topic.key, Transport: s.policy.Transport,
		Since: s.created, LastAck: s.lastAck, Refusals: s.refusals, Current: x.acked.ms() >= newest.ms(),
		Dropped: x.dropped, Denied: x.denied, Reports: s.reports,
	}
	if x.acked != nil {
		p.Updated = in.engine.started.Add(x.updated)
	}
	acked, unsubscribed, unknown := x.acked, x.finished && !x.dropped, x.unknown || x.acked == nil
	possible := []*content{acked, newest, x.sent}
	for _, r := range s.replaced {
		if r.x == x {
			possible = append(possible, r.content)
		}
	}
	var older []*content
	if a := x.answer; a != nil {
		older, p.Arriving = []*content{a.list, cmp.Or(a.before, a.list)}, a.before == nil
	}
	used, known := x.usage.contents()
	s.mu.Unlock()
	if !p.Current && acked != nil && acked.outdated.Load() != 0 {
		p.Behind = max(0, now-time.Duration(acked.outdated.Load()))
	}
	if in.match == nil || unsubscribed {
		return p
	}
	keeps := p.Reports && (!known || slices.ContainsFunc(used, in.has))
	p.Holds = unknown || keeps || slices.ContainsFunc(older, in.has) || slices.ContainsFunc(possible, func(c *content) bool {
		return c.ms() >= acked.ms() && in.has(c)
	})
	return p
}

func (in inspection) has(c *content) bool {
	found, known := in.matches[c]
	if !known {
		found = slices.ContainsFunc(c.hosts, in.match)
		in.matches[c] = found
	}
	return found
}
