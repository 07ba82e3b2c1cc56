package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// The default grace periods, less the time that a request takes.
const (
	graceAfterClose = 400 * time.Millisecond
	graceAfterMove  = 40 * time.Second // also after the loss of the node
)

// violation is a rule that is broken for one life, in one or more lists.
type violation struct {
	rule     string
	address  *address
	life     *life
	nodes    []string
	from, to moment
}

func (v *violation) String() string {
	return fmt.Sprintf("%s: %s %s %s at %s, from %.3f to %.3f", v.rule,
		v.address.kind, v.address.ip, v.life.id, strings.Join(v.nodes, ","), v.from.Seconds(), v.to.Seconds())
}

// concerns selects the faults and the events of the address, from the predecessor to shortly after the violation.
func (v *violation) concerns(e event) bool {
	predecessor := v.address.lives[max(0, slices.Index(v.address.lives, v.life)-1)]
	from := min(predecessor.began, v.from-2*longestEpisode)
	return (e.ip == "" || e.ip == v.address.ip) && e.at >= from && e.at <= v.to+settleTime
}

// counts says how much evidence a history has.
type counts struct {
	deregistrations, disabled int
	lists, quietLists         int
	lastQuietList             [nodeCount]moment
	exempt                    map[string]int // lists that lack a living instance, by the reason that allows it
}

type judge struct {
	*history
	receipts map[*request]receipts
	listedIn map[sighting]int // the last run of the node that listed the life
	found    []*violation
	counts   counts
}

type sighting struct {
	life *life
	node int
}

func newJudge(h *history) *judge {
	return &judge{
		history: h, receipts: map[*request]receipts{}, listedIn: map[sighting]int{},
		counts: counts{exempt: map[string]int{}},
	}
}

func (j *judge) violations() []*violation {
	for _, l := range j.lists {
		j.counts.lists++
		if j.isQuiet(l) {
			j.counts.quietLists++
			j.counts.lastQuietList[l.node] = l.sent
		}
		for _, a := range j.addresses {
			if a.kind == l.kind {
				j.checkListed(a, l)
				j.checkLiving(a, l)
			}
		}
	}
	for _, a := range j.addresses {
		for _, p := range a.lives {
			if anyAcknowledged(p.deregistrations) {
				j.counts.deregistrations++
			}
			if anyAcknowledged(p.deregistrations) && anyAcknowledged(p.disables) {
				j.counts.disabled++
			}
		}
	}
	return j.found
}

func anyAcknowledged(requests []*request) bool {
	return slices.ContainsFunc(requests, func(r *request) bool { return r.acknowledged })
}

func (j *judge) isQuiet(l list) bool {
	return j.quietFrom(l.sent) == l.sent && j.quietFrom(l.done) == l.done
}

// has reports whether the node of a list had received one of the requests before it was asked.
func (j *judge) has(l list, requests ...*request) bool {
	return j.received(l.kind, requests, l.node) <= l.sent
}

func (j *judge) report(rule string, a *address, p *life, l list) {
	at := slices.IndexFunc(j.found, func(v *violation) bool { return v.rule == rule && v.life == p })
	if at < 0 {
		at = len(j.found)
		j.found = append(j.found, &violation{rule: rule, address: a, life: p, from: l.done})
	}
	v := j.found[at]
	v.to = l.done
	if !slices.Contains(v.nodes, nodeName(l.node)) {
		v.nodes = append(v.nodes, nodeName(l.node))
	}
}

// checkListed requires that a list has no life whose deregistration its node has received.
func (j *judge) checkListed(a *address, l list) {
	for _, e := range l.entries[a.ip] {
		at := slices.IndexFunc(a.lives, func(p *life) bool { return p.id == e.Life })
		if at < 0 {
			j.report("listed with metadata that nobody sent", a, a.lives[0], l)
			continue
		}
		p := a.lives[at]
		j.listedIn[sighting{p, l.node}] = l.run
		switch {
		case !j.has(l, p.deregistrations...):
		case j.isQuiet(l):
			j.report("deregistered, but listed without faults", a, p, l)
		default:
			j.report("deregistered, but listed by a node that has received that", a, p, l)
		}
	}
}

// checkLiving requires that a list has the newest process of an address, until that is disabled or deregisters.
func (j *judge) checkLiving(a *address, l list) {
	earlier, p := newestLife(a, l.done)
	if p == nil || min(firstSent(p.disables), firstSent(p.deregistrations)) <= l.done {
		return
	}
	rule := j.brokenRule(a, earlier, p, l)
	if rule == "" {
		return
	}
	switch {
	case j.reconnectedLate(p, l):
		j.counts.exempt["late reconnect"]++
	case j.movedAcrossPartition(p, l):
		j.counts.exempt["move across a partition"]++
	case j.mayApplyOverride(earlier, l) || j.mayInheritOverride(a, earlier, p, l):
		j.counts.exempt["override of a predecessor"]++
	case a.overlapping && j.looksLikeReconnect(earlier, p, l):
		j.counts.exempt["second publisher"]++
	case a.kind == overHTTP && j.mayDeregisterLate(earlier, l):
		j.counts.exempt["late HTTP deregistration"]++
	default:
		j.report(rule, a, p, l)
	}
}

// newestLife returns the last life that has begun by a moment, and those before it.
func newestLife(a *address, t moment) (earlier []*life, newest *life) {
	for at, p := range slices.Backward(a.lives) {
		if p.began <= t {
			return a.lives[:at], p
		}
	}
	return nil, nil
}

// brokenRule returns what is wrong with the entry of a living process, or "".
func (j *judge) brokenRule(a *address, earlier []*life, p *life, l list) string {
	entries, due := l.entries[a.ip], j.has(l, p.registrations...)
	if j.isQuiet(l) && due {
		switch {
		case len(entries) > 0:
			return j.brokenMetadataRule(a, earlier, p, l)
		case len(earlier) > 0 && len(earlier[len(earlier)-1].disables) > 0:
			return "successor of a disabled instance is missing without faults"
		}
		return "living instance is missing without faults"
	}
	// A node that is killed can lose what it has just listed. SDKs can be set to ignore an empty list.
	run, wasListed := j.listedIn[sighting{p, l.node}]
	if len(entries) > 0 || len(l.entries) == 0 || !wasListed || run != l.run && !due {
		return ""
	}
	if a.overlapping && len(earlier) > 0 && j.quietFrom(firstSent(earlier[len(earlier)-1].deregistrations)) >= l.sent {
		return "successor left a list with its predecessor"
	}
	return "living instance left a list"
}

func (j *judge) brokenMetadataRule(a *address, earlier []*life, p *life, l list) string {
	if a.overlapping && len(earlier) > 0 && !j.has(l, earlier[len(earlier)-1].deregistrations...) {
		return "" // either publisher can have written last
	}
	version := 0
	for _, r := range p.registrations {
		if j.has(l, r) {
			version = r.version
		}
	}
	if slices.ContainsFunc(l.entries[a.ip], func(e entry) bool { return e.Life == p.id && e.Version >= version }) {
		return ""
	}
	return "living instance has old metadata without faults"
}

// reconnectedLate reports whether the client has exceeded its grace period, and the node need not have received a
// registration since.
func (j *judge) reconnectedLate(p *life, l list) bool {
	ended := firstSent(p.deregistrations)
	return j.moveUnknown(p, l, func(g *gap) bool { return min(g.to, ended) > j.endOfGrace(g) })
}

// movedAcrossPartition reports whether the client has closed its connection during a partition of the node, which need
// not have received a registration since. To that node it looks like a process that has exited.
func (j *judge) movedAcrossPartition(p *life, l list) bool {
	return j.moveUnknown(p, l, func(g *gap) bool {
		return !g.byNode && slices.ContainsFunc(j.faults, func(f *fault) bool {
			return f.kind == partition && slices.Contains(f.nodes, l.node) && f.from <= g.to && g.from <= f.to+settleTime
		})
	})
}

// moveUnknown reports whether the node need not have received a registration since one of the selected gaps.
func (j *judge) moveUnknown(p *life, l list, selected func(*gap) bool) bool {
	return slices.ContainsFunc(p.gaps, func(g *gap) bool {
		if g.from > l.done || !selected(g) {
			return false
		}
		return !slices.ContainsFunc(p.registrations, func(r *request) bool { return r.done >= g.to && j.has(l, r) })
	})
}

func (j *judge) endOfGrace(g *gap) moment {
	if g.byNode {
		return g.from + graceAfterMove
	}
	end := g.from + graceAfterClose
	for _, f := range j.faults {
		if f.kind == pause && f.nodes[0] == g.node && f.from <= g.from { // it sees the close when it resumes
			end = max(end, f.to)
		}
	}
	return end
}

// mayApplyOverride reports whether an earlier life was disabled, and the node need not have received a
// deregistration since.
func (j *judge) mayApplyOverride(earlier []*life, l list) bool {
	for _, p := range slices.Backward(earlier) {
		if j.has(l, p.deregistrations...) {
			return false
		}
		if len(p.disables) > 0 {
			return true
		}
	}
	return false
}

// mayInheritOverride is mayApplyOverride for the nodes that have registered a life, which decide for all nodes whether it
// is a new one. Any node can be the owner of an HTTP client.
func (j *judge) mayInheritOverride(a *address, earlier []*life, p *life, l list) bool {
	for node := range nodeCount {
		registered := slices.ContainsFunc(p.registrations, func(r *request) bool { return r.node == node })
		theirs := l
		theirs.node = node
		if (registered || a.kind == overHTTP) && !j.isQuiet(l) && j.mayApplyOverride(earlier, theirs) {
			return true
		}
	}
	return false
}

// looksLikeReconnect reports whether the older of two publishers has connected, or registered on a new connection, after the
// newer one. Its requests then look like those of the newer one after a move, until that one's node has heard from it again.
func (j *judge) looksLikeReconnect(earlier []*life, p *life, l list) bool {
	if len(earlier) == 0 {
		return false
	}
	older := earlier[len(earlier)-1]
	sinceSuccessor := func(t moment) bool { return t >= p.began && t <= l.done }
	returned := slices.ContainsFunc(older.gaps, func(g *gap) bool { return sinceSuccessor(g.to) })
	if !returned && !slices.ContainsFunc(older.connected, sinceSuccessor) {
		return false
	}
	attempts := older.deregistrations
	return len(attempts) == 0 || l.sent < j.quietFrom(attempts[len(attempts)-1].done+spreadTime)
}

// mayDeregisterLate reports whether an abandoned HTTP deregistration can have run since the last heartbeat.
func (j *judge) mayDeregisterLate(earlier []*life, l list) bool {
	abandoned := func(r *request) bool {
		return r.done-r.sent >= callTimeout && l.sent < j.quietFrom(r.done)+heartbeatInterval
	}
	return slices.ContainsFunc(earlier, func(p *life) bool { return slices.ContainsFunc(p.deregistrations, abandoned) })
}
