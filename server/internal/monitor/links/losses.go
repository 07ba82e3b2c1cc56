package links

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

type lossKey struct {
	Service naming.ServiceKey
	From    string // empty: unknown
}

// removal is a copy that has ended with its connection or its node.
type removal struct {
	lossKey
	instance naming.InstanceKey
	at       time.Time
}

// loss has the copies that a service has lost with the links from one registry.
type loss struct {
	lossKey
	Since     time.Time
	Instances []naming.InstanceKey // not listed now; the slice is replaced, never changed
	Had       int                  // instances of the service before the loss
}

// report is a loss as one node knows it.
type report struct {
	loss
	Called bool
}

// Gone is a registry whose links have gone, with the services that have callers and lack its instances.
type Gone struct {
	From      string // empty: unknown
	Since     time.Time
	Services  []naming.ServiceKey // sorted
	Instances int
}

// review turns the removals into losses, ends the losses that no longer matter, and returns the others.
func (t *Tracker) review() []loss {
	t.flush()
	t.reviewing.Lock()
	defer t.reviewing.Unlock()
	t.mu.Lock()
	removed := t.removed
	t.removed = nil
	t.mu.Unlock()
	fresh := make(map[lossKey][]naming.InstanceKey)
	for _, r := range removed {
		fresh[r.lossKey] = append(fresh[r.lossKey], r.instance)
		if _, known := t.losses[r.lossKey]; !known {
			t.losses[r.lossKey] = loss{lossKey: r.lossKey, Since: r.at}
		}
	}
	for k, l := range t.losses {
		s, _ := t.router.Service(k.Service)
		absent := slices.DeleteFunc(slices.Concat(l.Instances, fresh[k]), func(i naming.InstanceKey) bool { return s.Find(i) != nil })
		slices.SortFunc(absent, naming.InstanceKey.Compare)
		l.Instances = slices.Compact(absent)
		if fresh[k] != nil {
			l.Had = len(s.Instances) + len(l.Instances)
		}
		t.losses[k] = l
		if len(l.Instances) == 0 || len(s.Instances) >= l.Had || time.Since(l.Since) >= retention {
			delete(t.losses, k)
		}
	}
	return slices.Collect(maps.Values(t.losses))
}

// returned returns the test whether one of the connections stands in for the link of a loss. A link that has connected
// since the loss need not subscribe to the service: neither registry may have it any more.
func returned(connections []connection, now time.Time) func(loss) bool {
	subscribed, newest := make(map[lossKey]bool), make(map[lossKey]time.Time)
	namespace := func(k lossKey) lossKey { return lossKey{naming.ServiceKey{Namespace: k.Service.Namespace}, k.From} }
	for _, c := range connections {
		for _, svc := range c.Services {
			for _, k := range []lossKey{{svc, c.From}, {svc, ""}} { // any link may be that of an unknown origin
				subscribed[k] = true
				if opened := now.Add(-c.Age); opened.After(newest[namespace(k)]) {
					newest[namespace(k)] = opened
				}
			}
		}
	}
	return func(l loss) bool { return subscribed[l.lossKey] || newest[namespace(l.lossKey)].After(l.Since) }
}

func (t *Tracker) localLosses(context.Context, struct{}) (out []report, _ error) {
	if t.router.Ready() == nil {
		for _, l := range t.review() {
			out = append(out, report{l, t.called(l.Service)})
		}
	}
	return out, nil
}

// adoptLosses adds the losses that this node has missed before its start. It reports whether a peer has answered, or
// there is none.
func (t *Tracker) adoptLosses(ctx context.Context) bool {
	answers, missing := t.askLosses.AskAll(ctx, fanout.Timeout, struct{}{})
	t.reviewing.Lock()
	defer t.reviewing.Unlock()
	for _, a := range answers {
		for _, r := range a.Value {
			if _, known := t.losses[r.lossKey]; !known {
				t.losses[r.lossKey] = r.loss
			}
		}
	}
	return len(answers) > 1 || len(missing) == 0
}

// Gone asks all nodes for the links that have gone while their copies were in use, and returns the oldest first.
// It counts only visible services.
func (t *Tracker) Gone(ctx context.Context, visible naming.Visibility) (out []Gone) {
	answers, _ := t.askLosses.AskAll(ctx, fanout.Timeout, struct{}{})
	called := make(map[lossKey]loss)
	for _, a := range answers {
		for _, r := range a.Value {
			if r.Called && visible.Shows(r.Service) {
				called[r.lossKey] = r.loss
			}
		}
	}
	if len(called) == 0 {
		return nil
	}
	isBack, byOrigin := t.search(ctx, true), make(map[string]Gone)
	for k, l := range called {
		if isBack(l) {
			continue
		}
		g, known := byOrigin[k.From]
		if !known || l.Since.Before(g.Since) {
			g.Since = l.Since.UTC()
		}
		byOrigin[k.From] = Gone{k.From, g.Since, append(g.Services, k.Service), g.Instances + len(l.Instances)}
	}
	for _, g := range byOrigin {
		slices.SortFunc(g.Services, naming.ServiceKey.Compare)
		out = append(out, g)
	}
	slices.SortFunc(out, func(a, b Gone) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.From, b.From)) })
	return out
}

// Dismiss ends the losses of a service at the nodes that answer, and reports whether there were any.
func (t *Tracker) Dismiss(ctx context.Context, svc naming.ServiceKey) bool {
	answers, _ := t.askDismiss.AskAll(ctx, fanout.Timeout, svc)
	return slices.ContainsFunc(answers, func(a fanout.Answer[bool]) bool { return a.Value })
}

func (t *Tracker) dismissHere(_ context.Context, svc naming.ServiceKey) (bool, error) {
	t.review()
	t.reviewing.Lock()
	defer t.reviewing.Unlock()
	before := len(t.losses)
	maps.DeleteFunc(t.losses, func(k lossKey, _ loss) bool { return k.Service == svc })
	return len(t.losses) < before, nil
}
