package events

import (
	"context"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// sameTime is the time within which nodes observe the same event, including the difference of their clocks.
const sameTime = 5 * time.Second

// pageQuestion asks a node for its newest events before a position.
type pageQuestion struct {
	Filter filter   `json:"filter"`
	Before position `json:"before"`
	Size   int      `json:"size"`
	// NoTotal spares the node a visit to the events outside the page.
	NoTotal bool `json:"noTotal,omitempty"`
}

// page is the answer to a pageQuestion.
type page struct {
	Events []api.Event `json:"events"` // newest first
	More   bool        `json:"more"`
	Total  int         `json:"total"` // that match the filter
	Since  time.Time   `json:"since"`
}

// between returns the entries of a period.
func (s *store) between(since, until int64) []*entry {
	from := s.search(position{Time: since})
	return s.entries[from:max(from, s.search(position{Time: until + 1}))]
}

func (l *Log) localPage(ctx context.Context, q pageQuestion) (page, error) {
	if err := l.lock(ctx); err != nil {
		return page{}, err
	}
	defer l.mu.Unlock()
	entries := l.store.between(q.Filter.Since, q.Filter.Until)
	p, matches := page{Since: time.Unix(0, l.store.since).UTC()}, q.Filter.matcher()
	if matches == nil {
		p.Total, q.NoTotal = len(entries), true
	}
	end := (&store{entries: entries}).search(q.Before)
	if q.NoTotal {
		entries = entries[:end]
	}
	for n, x := range slices.Backward(entries) {
		if matches != nil && !matches(x) {
			continue
		}
		if !q.NoTotal {
			p.Total++
		}
		switch {
		case n >= end:
		case len(p.Events) < max(q.Size, 1):
			p.Events = append(p.Events, x.event(l.node))
		case q.NoTotal:
			p.More = true
			return p, nil
		default:
			p.More = true
		}
	}
	return p, nil
}

// localCopies returns this node's record of each of the events; a zero event: it has none.
func (l *Log) localCopies(ctx context.Context, events []api.Event) ([]api.Event, error) {
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.mu.Unlock()
	out := make([]api.Event, len(events))
	for n := range events {
		if e := &events[n]; e.Node != l.node {
			if x := l.store.copyOf(e); x != nil {
				out[n] = x.event(l.node)
			}
		}
	}
	return out, nil
}

// observed reports whether each node notices events of a kind by itself, so that they have no common id.
func observed(kind api.EventKind) bool {
	return slices.Contains([]api.EventKind{api.EventProtected, api.EventUnprotected, api.EventNodeJoined, api.EventNodeLost, api.EventNodeLeft}, kind)
}

// copyOf returns the entry that stands for an event of another node, or nil. It may be a merged one that
// includes the event.
func (s *store) copyOf(e *api.Event) *entry {
	p := positionOf(e)
	if x := s.byID[p.ID]; x != nil {
		return x
	}
	f := factsOf(e)
	if s.newest[f.subject()] == nil {
		return nil
	}
	for _, x := range s.between(p.Time-int64(sameTime), p.Time+int64(mergeTime+sameTime)) {
		includes := x.count > 1 && x.Time > p.Time || observed(e.Kind)
		if includes && x.first-int64(sameTime) <= p.Time && x.facts == f {
			return x
		}
	}
	return nil
}

// localKeys returns a function that lists the services, or the configurations, that have matching events.
func (l *Log) localKeys(keyOf func(*api.Event) naming.ServiceKey) func(context.Context, filter) ([]naming.ServiceKey, error) {
	return func(ctx context.Context, f filter) ([]naming.ServiceKey, error) {
		if err := l.lock(ctx); err != nil {
			return nil, err
		}
		defer l.mu.Unlock()
		matches, found := f.matcher(), make(map[naming.ServiceKey]bool)
		var e api.Event
		for _, x := range l.store.between(f.Since, f.Until) {
			if matches == nil || matches(x) {
				if x.facts.unpack(&e); keyOf(&e).Name != "" {
					found[keyOf(&e)] = true
				}
			}
		}
		return slices.Collect(maps.Keys(found)), nil
	}
}
