package events

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/paging"
)

// maxRound is the number of events that a node sends at a time.
const maxRound = 2 * api.MaxPageSize

// Query returns a page of the events of all nodes, newest first, without those of configurations. visible
// selects the services that the caller may see; all include the events of nodes. It waits [fanout.Timeout]
// for a node that does not answer. The only errors are those of an invalid query and of the context.
func (l *Log) Query(ctx context.Context, q api.EventQuery, visible naming.Visibility) (api.Events, error) {
	return l.query(ctx, q, serviceReader(visible), []naming.ServiceKey{})
}

// Reader has the filters of a caller.
type Reader struct {
	Services, Configs naming.Visibility
	Identified        naming.Visibility // see [HideClient]
}

// serviceReader returns the reader of a query that leaves out the events of configurations, and hides no client.
func serviceReader(visible naming.Visibility) Reader {
	return Reader{Services: visible, Configs: naming.AllVisible(), Identified: naming.AllVisible()}
}

// QueryWithConfigs is [Log.Query] that includes the events of configurations.
func (l *Log) QueryWithConfigs(ctx context.Context, q api.EventQuery, reader Reader) (api.Events, error) {
	return l.query(ctx, q, reader, nil)
}

// Newest is [Log.Query] for the newest events up to any limit, without a total. It ignores the page of the query.
// Next is set if there are more.
func (l *Log) Newest(ctx context.Context, q api.EventQuery, visible naming.Visibility, limit int) (api.Events, error) {
	f, err := filterOf(q)
	if err != nil {
		return api.Events{}, err
	}
	f.OnlyConfigs = []naming.ServiceKey{}
	s := search{log: l, filter: f, counted: true}
	out, err := s.run(ctx, q, serviceReader(visible), limit, position{Time: math.MaxInt64})
	return out, cmp.Or(err, ctx.Err())
}

func (l *Log) query(ctx context.Context, q api.EventQuery, reader Reader, onlyConfigs []naming.ServiceKey) (api.Events, error) {
	f, err := filterOf(q)
	if err != nil {
		return api.Events{}, err
	}
	f.OnlyConfigs = onlyConfigs
	size, before, err := readPage(q.Page)
	if err != nil {
		return api.Events{}, err
	}
	s := search{log: l, filter: f}
	out, err := s.run(ctx, q, reader, size, before)
	for n := range out.Items {
		if e := &out.Items[n]; e.TextMessage == "" {
			e.TextMessage = legacyMessage(e).Encode()
		}
	}
	return out, err
}

// run returns up to size events before a position.
func (s *search) run(ctx context.Context, q api.EventQuery, reader Reader, size int, before position) (api.Events, error) {
	select {
	case <-s.log.loadedCh: // full files may take longer than a node has for its answer
	case <-ctx.Done():
		return api.Events{}, ctx.Err()
	}
	s.identified, s.result.Items = reader.Identified, []api.Event{}
	s.restrict(ctx, withWords(reader.Services, q.Text), withWords(reader.Configs, q.Text))
	more := true
	for round := min(size+1, maxRound); more && len(s.result.Items) <= size && ctx.Err() == nil; round = min(4*round, maxRound) {
		before, more = s.readRound(ctx, before, round)
	}
	out := s.result
	if !reader.Identified.ShowsAll() &&
		q.Actor+q.Address != "" { // the nodes have also counted the matches of hidden values
		out.Total = 0
	}
	if len(out.Items) > size {
		out.Items = out.Items[:size]
		before, more = positionOf(&out.Items[size-1]), true
	}
	if out.Total = max(out.Total, len(s.result.Items)); more {
		out.Next = fmt.Sprintf("%d-%s", before.Time, formatID(before.ID))
	} else if q.After == "" {
		out.Total = len(out.Items)
	}
	slices.Sort(out.Missing)
	return out, nil
}

// withWords narrows a selection to the names that contain all words of a text. The other nodes get those names.
func withWords(visible naming.Visibility, text string) naming.Visibility {
	words := strings.Fields(strings.ToLower(text))
	if len(words) == 0 {
		return visible
	}
	return visible.Narrow(func(k naming.ServiceKey) bool {
		name := strings.ToLower(k.Name)
		lacks := func(word string) bool { return !strings.Contains(name, word) }
		return !slices.ContainsFunc(words, lacks)
	})
}

// readPage reads a cursor of the form time-id, which nodes of all releases use for events.
func readPage(p api.Page) (size int, before position, err error) {
	size, err = paging.Size(p)
	if err != nil || p.After == "" {
		return size, position{Time: math.MaxInt64}, err
	}
	at, id, _ := strings.Cut(p.After, "-")
	before.ID = parseID(id)
	before.Time, err = strconv.ParseInt(at, 10, 64)
	if err != nil || before.ID == 0 {
		return 0, before, paging.InvalidCursor(p)
	}
	return size, before, nil
}

// search is a query in progress.
type search struct {
	log    *Log
	filter filter
	result api.Events

	counted    bool // the result needs no further total
	identified naming.Visibility
}

// ask asks the nodes that have answered so far.
func ask[Q, A any](ctx context.Context, s *search, q fanout.Question[Q, A], question Q) []fanout.Answer[A] {
	answers, missing := q.AskExcept(ctx, fanout.Timeout, question, s.result.Missing)
	s.result.Missing = append(s.result.Missing, missing...)
	return answers
}

// restrict limits the filter to visible services and configurations, so that other nodes count only those.
func (s *search) restrict(ctx context.Context, services, configs naming.Visibility) {
	f := &s.filter
	config := naming.ServiceKey{Namespace: f.Service.Namespace, Group: f.Service.Group, Name: f.DataID}
	if f.DataID == api.AllConfigs {
		config.Name = ""
	}
	if !services.ShowsAll() && f.DataID == "" {
		f.Only = s.visibleKeys(ctx, s.log.services, f.Service, services)
	}
	if !configs.ShowsAll() && f.Service.Name == "" {
		f.OnlyConfigs = s.visibleKeys(ctx, s.log.configs, config, configs)
	}
}

// visibleKeys returns the visible ones of the keys that the nodes list, or of the key that the query names.
// The result is not nil.
func (s *search) visibleKeys(
	ctx context.Context, list fanout.Question[filter, []naming.ServiceKey], named naming.ServiceKey,
	visible naming.Visibility,
) []naming.ServiceKey {
	keys := []naming.ServiceKey{named}
	if named.Name == "" {
		keys = []naming.ServiceKey{}
		for _, a := range ask(ctx, s, list, s.filter) {
			keys = append(keys, a.Value...)
		}
		slices.SortFunc(keys, naming.ServiceKey.Compare)
	}
	return slices.DeleteFunc(slices.Compact(keys), func(k naming.ServiceKey) bool { return !visible.Shows(k) })
}

// readRound adds the events before a position, up to the one from which on some node has more to send. It
// returns that position, and whether there is one.
func (s *search) readRound(ctx context.Context, before position, size int) (end position, more bool) {
	answers := ask(ctx, s, s.log.pages, pageQuestion{s.filter, before, size, s.counted})
	s.counted = true
	var events []api.Event
	for _, a := range answers {
		p := a.Value
		events, s.result.Total = append(events, p.Events...), max(s.result.Total, p.Total)
		if s.result.Since.IsZero() || p.Since.Before(s.result.Since) {
			s.result.Since = p.Since
		}
		if p.More && len(p.Events) > 0 {
			if last := positionOf(&p.Events[len(p.Events)-1]); last.compare(end) > 0 {
				end, more = last, true
			}
		}
	}
	events = slices.DeleteFunc(events, func(e api.Event) bool { return positionOf(&e).compare(end) < 0 })
	slices.SortStableFunc(events, func(a, b api.Event) int { return positionOf(&b).compare(positionOf(&a)) })
	if len(answers) > 1 && len(events) > 0 {
		events = s.withoutCopies(ctx, events)
	}
	for _, e := range events {
		HideClient(&e, s.identified)
		maskLegacyCheck(&e)
		if s.identified.ShowsAll() || s.filter.matches(&e) { // a filter must not confirm a hidden value
			s.result.Items = append(s.result.Items, e)
		}
	}
	return end, more
}

// withoutCopies keeps each event only if no other node has a better record of it. That record may be on
// another page, because nodes have different times for an event; so the nodes are asked.
func (s *search) withoutCopies(ctx context.Context, events []api.Event) (kept []api.Event) {
	answers := ask(ctx, s, s.log.copies, events)
	for n, own := range events {
		e, best := own, true
		for _, a := range answers {
			if n >= len(a.Value) || a.Value[n].ID == "" {
				continue
			}
			other := &a.Value[n]
			best = best && !s.prefers(other, &own)
			if other.Count > e.Count && other.ID == e.ID { // this node has missed earlier occurrences
				e.Count, e.First = other.Count, other.First
			}
			if other.LastHeartbeat.After(e.LastHeartbeat) && other.ID == e.ID {
				e.LastHeartbeat = other.LastHeartbeat
			}
		}
		if best {
			kept = append(kept, e)
		}
	}
	return kept
}

// prefers reports whether another node's record is shown in place of e: it is the earlier one of the
// same event, or a merged one with later occurrences. The actor of a conclusion differs between nodes, so
// the other record may not match the filter.
func (s *search) prefers(other, e *api.Event) bool {
	same := other.ID == e.ID || observed(e.Kind) && other.Count == e.Count
	switch {
	case !s.filter.matches(other):
		return false
	case same:
		return cmp.Or(other.Time.Compare(e.Time), strings.Compare(other.Node, e.Node)) < 0
	case observed(e.Kind):
		return other.Count > e.Count && other.Time.UnixNano() <= s.filter.Until
	}
	return other.Time.UnixNano() <= s.filter.Until
}
