package push

import (
	"cmp"
	"slices"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// usage tracks which instances the application behind a subscription can still get from its SDK. Only clients that send
// reports have one.
type usage struct {
	listMs  int64      // of the last report
	kept    *content   // of the last report; nil: none
	lists   []*content // the reported list and later ones up to the last acknowledged, oldest first; at most window
	program *program   // nil unless the client is deferred
}

// program tracks how far the program behind a deferred client, such as a proxy, has followed the lists.
type program struct {
	appliedMs int64
	lists     []*content // the applied list or an older one, and some of its successors; at most maxUnconfirmed

	selections []applied.Selection
}

// follow records a report. latest is the newest list of the client, or nil.
func (p *program) follow(appliedMs int64, latest *content) {
	p.appliedMs = appliedMs
	if latest != nil && len(p.lists) < maxUnconfirmed {
		p.lists = withContent(p.lists, latest)
	}
	for len(p.lists) > 1 && p.lists[1].ms() <= appliedMs {
		p.lists = slices.Delete(p.lists, 0, 1)
	}
}

// lacks reports whether the program lacks a list, and since when at the earliest; 0: it has no list of this node.
func (u *usage) lacks(newest *content) (since time.Duration, lacks bool) {
	if u != nil && u.program != nil && u.program.appliedMs >= newest.ms() {
		return 0, false
	}
	if used := u.applied(); used != nil {
		return time.Duration(used.outdated.Load()), true
	}
	return 0, true
}

// applied returns the list that the program uses, or an older one; nil if it has none of this node.
func (u *usage) applied() *content {
	if u == nil || u.program == nil || len(u.program.lists) == 0 {
		return nil
	}
	if oldest := u.program.lists[0]; oldest.ms() <= u.program.appliedMs {
		return oldest
	}
	return nil
}

// appliedExactly is [usage.applied] without the older lists. An older one can have an instance that was drained since.
func (u *usage) appliedExactly() *content {
	if c := u.applied(); c != nil && c.ms() == u.program.appliedMs {
		return c
	}
	return nil
}

// selections returns the parts of the list that the program depends on.
func (u *usage) selections() []applied.Selection {
	if u == nil || u.program == nil {
		return nil
	}
	return u.program.selections
}

// SetFailing records whether a deferred client fails to pass its lists on to its program.
func (s *Subscriber) SetFailing(failing bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failing = failing
}

// Defer makes [Progress].Current wait for the report that the client's program has applied the newest list. Call it
// after [Subscriber.ExpectReports].
func (s *Subscriber) Defer() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deferred = true
}

// ExpectReports sets whether the client reports the lists that it has applied. If so, [Progress].Holds stays true after
// an acknowledgement until the report arrives. Call it before [Subscriber.Answered].
func (s *Subscriber) ExpectReports(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reports = on
}

// Report records a report of the Go SDK, which subscribes without a filter. It ignores an invalid one.
func (s *Subscriber) Report(encoded []byte) {
	r, ok := applied.Decode(encoded)
	if !ok {
		return
	}
	v := s.engine.find(r.Service, naming.Filter{})
	s.mu.Lock()
	defer s.mu.Unlock()
	x := s.subscriptions[v]
	if x == nil {
		return
	}
	u := x.evidence.ensureUsage()
	u.listMs, u.kept = r.ListMs, nil
	if len(r.Kept) > 0 {
		u.kept = new(content)
	}
	for _, k := range r.Kept {
		u.kept.hosts = append(u.kept.hosts, &naming.Registration{Cluster: k.Cluster, IP: k.IP, Port: k.Port})
	}
	u.trim()
	if s.deferred {
		u.program = cmp.Or(u.program, new(program))
		u.program.follow(r.AppliedMs, x.evidence.latest())
		u.program.selections = r.Selections
	}
	v.topic.signalProgress()
}

// ensureUsage returns the usage, and creates it if necessary.
func (e *evidence) ensureUsage() *usage {
	if e.usage == nil {
		e.usage = new(usage)
	}
	return e.usage
}

func (u *usage) acknowledged(c *content) {
	u.lists = withContent(u.lists, c)
	u.trim()
}

// trim drops the lists before the one that the application has applied. It also drops the oldest lists beyond
// window; contents then reports them as unknown until the reports catch up.
func (u *usage) trim() {
	for len(u.lists) > window || u.oldestReplaced() {
		u.lists = slices.Delete(u.lists, 0, 1)
	}
}

// oldestReplaced reports whether the application has applied a successor of the oldest list.
func (u *usage) oldestReplaced() bool { return len(u.lists) > 1 && u.lists[1].ms() <= u.listMs }

// contents returns the instances that the application can get. known is false if it may get others too.
func (u *usage) contents() (all []*content, known bool) {
	if u == nil || len(u.lists) == 0 || u.listMs < u.lists[0].ms() {
		return nil, false
	}
	all = slices.Clone(u.lists)
	if u.kept != nil {
		all = append(all, u.kept)
	}
	return all, true
}
