package push

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// Progress is how far a subscription has followed its service.
type Progress struct {
	Subscription
	Service   naming.ServiceKey
	Transport string
	Since     time.Time     // creation of the subscriber
	Joined    time.Time     // its first subscription
	LastAck   time.Time     // of the subscriber, for any service; zero: none
	Updated   time.Time     // when the client first acknowledged the list that it has; zero: it has none
	Refusals  int           // pushes that the subscriber refused, for any service
	Current   bool          // the client has acknowledged the newest list; see also [Subscriber.Defer]
	Behind    time.Duration // since the oldest change that it has not acknowledged
	// Holds is set if the client has a matching instance in its list, or may still receive one.
	Holds bool
	// Lacks is set if the newest list has more matching instances than the one that the client is known to use.
	Lacks bool
	// Arriving is set until the client is known to have its first list. It may still have one from another node.
	Arriving bool
	// Dropped is set if the subscriber was closed while it had the subscription. Its client keeps its list.
	Dropped bool
	// Denied is set while pushes are withheld; see [Subscriber.Deny].
	Denied bool
	// Failing is that of [Subscriber.SetFailing].
	Failing bool
	// Selections are those of the client's last report. Do not change them.
	Selections []applied.Selection
}

// Progress returns the subscriptions to a service on this node, in no particular order. match selects
// the instances for [Progress].Holds; nil selects none.
func (e *Engine) Progress(svc naming.ServiceKey, match func(*naming.Registration) bool) []Progress {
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

// Paused reports whether pushes are turned off; see [Engine.Enable].
func (e *Engine) Paused() bool { return e.paused.Load() }

// Await returns nil once no subscription to a service holds a matching instance, or the error of
// the context.
func (e *Engine) Await(ctx context.Context, svc naming.ServiceKey, match func(*naming.Registration) bool) error {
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

// signalProgress wakes the callers that wait on the channel of nextProgress.
func (t *topic) signalProgress() {
	if event := t.event.Load(); event != nil && t.event.CompareAndSwap(event, nil) {
		close(*event)
	}
}

// inspection examines subscriptions, and reads and searches each list once.
type inspection struct {
	engine  *Engine
	match   func(*naming.Registration) bool
	newest  map[*view]*content
	matches map[*content]int
}

func (e *Engine) inspect(match func(*naming.Registration) bool) inspection {
	return inspection{e, match, make(map[*view]*content), make(map[*content]int)}
}

func (in inspection) progress(x *subscription) Progress {
	s, v, now := x.subscriber, x.view, in.engine.now()
	newest := in.newest[v]
	if newest == nil {
		// The list of the view is replaced too, so that no later push has an older one.
		newest = v.contentOf(v.read(in.engine), now)
		in.newest[v] = newest
	}
	s.mu.Lock()
	latest := x.evidence.latest()
	p := Progress{
		Subscription: Subscription{s.client, v.filter.Clusters}, Service: v.topic.key, Transport: s.policy.Transport,
		Since: s.created, Joined: in.engine.started.Add(s.joined),
		LastAck: s.lastAck, Refusals: s.refusals, Current: latest.ms() >= newest.ms(),
		Arriving: x.evidence.arriving(), Dropped: x.delivery.state == dropped, Denied: x.delivery.denied,
		Failing: s.failing, Selections: x.evidence.usage.selections(),
	}
	if latest != nil {
		p.Updated = in.engine.started.Add(x.evidence.updated)
	}
	if !p.Current {
		p.Behind = x.evidence.behind(now)
	}
	awaitsNewest := !p.Current
	if since, lacks := x.evidence.usage.lacks(newest); s.deferred && lacks {
		since = max(since, s.created.Sub(in.engine.started))
		p.Current, p.Behind = false, max(0, now-since) // a fan-out may have replaced the list after now was read
	}
	if in.match == nil || x.delivery.state == canceled {
		s.mu.Unlock()
		return p
	}
	held, known := x.evidence.held(s.reports)
	used := latest
	if s.deferred {
		used = x.evidence.usage.appliedExactly()
	}
	s.mu.Unlock()
	p.Lacks = !p.Current && in.count(used) < in.count(newest)
	switch {
	case !known, slices.ContainsFunc(held, in.has):
		p.Holds = true
	case awaitsNewest:
		p.Holds = in.has(newest)
	}
	return p
}

func (in inspection) has(c *content) bool { return in.count(c) > 0 }

// count returns the number of matching instances in a list, which may be nil.
func (in inspection) count(c *content) int {
	found, known := in.matches[c]
	if known || c == nil {
		return found
	}
	for _, i := range c.hosts {
		if in.match(i) {
			found++
		}
	}
	in.matches[c] = found
	return found
}
