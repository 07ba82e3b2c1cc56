package confirm

import (
	"maps"
	"slices"
	"time"
)

// Roster is what a wait remembers of the clients of one subject, in case their nodes forget them. The zero value is
// empty.
type Roster[R any] struct {
	// Reported has the last receipts of each node for the pending clients and their twins.
	Reported map[string]Report[R] `json:",omitempty"`
	// Forgotten has those of nodes that have restarted or were removed.
	Forgotten []Receipt[R] `json:",omitempty"`
}

// Report has receipts of one node.
type Report[R any] struct {
	At       Moment
	Receipts []Receipt[R]
}

// Outcome divides the clients of a subject. No client is in two of its fields.
type Outcome[R any] struct {
	Confirmed int          // connected clients that have the change
	Pending   []Receipt[R] // connected clients that may lack it
	Lost      []Receipt[R] // have left, may lack it, and are not given up yet
	Away      []Receipt[R] // the same, but they have it
	// Abandoned are connections that a node takes for open, although their clients have newer ones.
	Abandoned []Receipt[R]
}

// LostFor returns the time until the last of the lost clients is given up.
func (o *Outcome[R]) LostFor() (longest time.Duration) {
	for _, r := range o.Lost {
		longest = max(longest, r.Remaining())
	}
	return longest
}

// Update records the receipts of a round by node, and returns its outcome. A silent node's last receipts still count.
func (r *Roster[R]) Update(round Round, receipts map[string][]Receipt[R]) (outcome Outcome[R]) {
	r.recordForgotten(round)
	reports := make(map[string]Report[R])
	maps.Copy(reports, r.Reported)
	for node, list := range receipts {
		for n := range list {
			list[n].shift(round.offsets[node])
			if list[n].Once {
				r.Forgotten = append(r.Forgotten, list[n])
			}
		}
		list = slices.DeleteFunc(list, func(receipt Receipt[R]) bool { return receipt.Once })
		reports[node] = Report[R]{At: round.began, Receipts: list}
	}

	var stays []*stay[R]
	for _, receipt := range r.Forgotten {
		stays = append(stays, &stay[R]{Receipt: receipt})
	}
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		for _, receipt := range reports[node].Receipts {
			stays = append(stays, &stay[R]{Receipt: receipt, node: node})
		}
	}
	open := make(map[Identity]bool) // the kinds with a pending or lost client
	for kind, group := range byKind(stays) {
		link(group)
		for _, s := range group {
			s.resolve(round.waitBegan)
			if outcome.add(s) {
				open[kind] = true
			}
		}
	}
	r.remember(reports, open)
	return outcome
}

// recordForgotten treats the clients of the nodes that have restarted or were removed as lost.
func (r *Roster[R]) recordForgotten(round Round) {
	for node, report := range r.Reported {
		if round.silent[node] || round.remembers[node] {
			continue
		}
		for _, receipt := range report.Receipts {
			if !receipt.hasLeft() {
				receipt.Heard = report.At
				receipt.Left = report.At
				receipt.Until = round.began.add(round.grace)
			}
			r.Forgotten = append(r.Forgotten, receipt)
		}
		delete(r.Reported, node)
	}
}

// remember keeps the receipts of some kinds. The confirmed ones belong to them, because each of their clients takes
// one arrival after a restart.
func (r *Roster[R]) remember(reports map[string]Report[R], kinds map[Identity]bool) {
	isDone := func(receipt Receipt[R]) bool { return !kinds[receipt.Kind] }
	r.Forgotten = slices.DeleteFunc(r.Forgotten, isDone)
	r.Reported = make(map[string]Report[R])
	for node, report := range reports {
		report.Receipts = slices.DeleteFunc(report.Receipts, isDone)
		if len(report.Receipts) > 0 {
			r.Reported[node] = report
		}
	}
}

// resolve decides the state of an arriving client. Call it for the previous stay first.
func (s *stay[R]) resolve(waitBegan Moment) {
	switch {
	case s.State != Arriving:
	case s.previous != nil:
		s.State = s.previous.State
	case s.Joined <= waitBegan: // it may come from a node that has restarted
		s.State = Unconfirmed
	default:
		s.State = Confirmed
	}
}

// add counts a stay, and reports whether the wait goes on for it.
func (o *Outcome[R]) add(s *stay[R]) (waits bool) {
	confirmed := s.State == Confirmed
	switch {
	case s.hasLeft() && (s.continued || s.Remaining() <= 0):
		return false
	case s.continued:
		o.Abandoned = append(o.Abandoned, s.Receipt)
		return false
	case s.hasLeft() && confirmed:
		o.Away = append(o.Away, s.Receipt)
	case s.hasLeft():
		o.Lost = append(o.Lost, s.Receipt)
	case confirmed:
		o.Confirmed++
	default:
		o.Pending = append(o.Pending, s.Receipt)
	}
	return !confirmed
}
