package drain

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/callers"
)

var errForgotten = errors.New("it no longer knows which subscribers left while it was unreachable; start a new wait")

// missed is what a node adds to its answer after any node has missed a round.
type missed struct {
	// Left are the subscribers that have left this node while it did not answer. No round may have seen them.
	Left []api.Subscriber
	// Earlier counts the connected subscribers and those in Left by clientIdentity, if they precede the missed rounds.
	// A later one may be the same client with a new connection.
	Earlier map[confirm.Identity]int
}

// localMissed returns what this node adds to its answer. absent says for how long each node has not answered.
func (wr *Waiter) localMissed(services map[naming.ServiceKey]targets, absent map[string]time.Duration) (missed, error) {
	if len(absent) == 0 {
		return missed{}, nil
	}
	var subscriptions []push.Progress
	if own, found := absent[wr.node]; found {
		selects := func(svc naming.ServiceKey, ended time.Time) bool {
			return services[svc] != nil && !wr.transit.AtResume(ended)
		}
		dropped, complete := wr.engine.Dropped(time.Now().Add(-own), selects)
		if !complete {
			return missed{}, errForgotten
		}
		subscriptions = dropped
	}
	for svc := range services {
		subscriptions = append(subscriptions, wr.engine.Progress(svc, nil)...)
	}
	m, longest := missed{Earlier: make(map[confirm.Identity]int)}, slices.Max(slices.Collect(maps.Values(absent)))
	for _, p := range subscriptions {
		s := callers.SubscriberOf(wr.node, p)
		if p.Holds {
			m.Left = append(m.Left, s)
		}
		if time.Since(p.Since) > longest {
			m.Earlier[clientIdentity(s)]++
		}
	}
	return m, nil
}

// returning describes the subscribers that have lost their connection so recently that they may be reconnecting. They
// keep their lists, but no node reports them.
func (wr *Waiter) returning(services map[naming.ServiceKey]targets) []confirm.Reconnecting {
	selects := func(svc naming.ServiceKey) bool { return services[svc] != nil }
	last := wr.engine.LastDropped(time.Now().Add(-confirm.ReconnectTime), selects)
	if last.IsZero() {
		return nil
	}
	left := confirm.ReconnectTime - time.Since(last)
	return []confirm.Reconnecting{{Node: wr.node, Event: "just lost a subscriber", Left: left, Brief: true}}
}

// noteAbsent records the nodes that have missed the round that began at a time.
func (w *Wait) noteAbsent(failures []fanout.Failure, began time.Time) {
	absent := make(map[string]time.Time)
	for _, f := range failures {
		absent[f.Node] = cmp.Or(w.Absent[f.Node], began)
	}
	w.Absent = absent
}

// absences returns durations, because the clocks of the nodes may differ.
func (w *Wait) absences() map[string]time.Duration {
	out := make(map[string]time.Duration)
	for node, since := range w.Absent {
		out[node] = time.Since(since)
	}
	return out
}

// expectMissed adds the subscribers that have left in missed rounds to the roster.
func (w *Wait) expectMissed(answers []fanout.Answer[holdersAnswer]) {
	earlier := make(map[confirm.Identity]int)
	for _, a := range answers {
		for identity, n := range a.Value.Missed.Earlier {
			earlier[identity] += n
		}
	}
	for _, a := range answers {
		for _, s := range a.Value.Missed.Left {
			c := clientOf(a.Node, s)
			w.Subscribers.ExpectAmong(c, max(earlier[c.Identity], 1))
		}
	}
}
