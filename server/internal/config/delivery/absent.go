package delivery

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"time"
)

const (
	// pollAbsence is how long before a question a client may have got the answer to its long poll, and still
	// be expected back. SDKs run the application's callbacks before they poll again.
	pollAbsence = 30 * time.Second
	// clockSkew is how far the clocks of two nodes may differ. Beyond it a client that has changed its node
	// may count twice.
	clockSkew = 2 * time.Second
)

// span is the stay of a listener at a node: one connection, or one long poll.
type span struct {
	Who         string // equal for clients that cannot be told apart
	Since, Left int64  `json:",omitempty"` // Unix nanoseconds; Left is 0 while it listens
	Polls       bool   `json:",omitempty"`
	Current     bool   `json:",omitempty"`
	TimedOut    bool   `json:",omitempty"` // a long poll that has ended without a change
	Absent      *row   `json:",omitempty"` // its row if no span follows; nil: it is not expected back

	node string
}

// follows reports whether a span can be the next one of the client of an earlier span. A client polls again
// within a millisecond, which clocks of different nodes cannot order. So the spans may overlap where that
// cannot hide a second client: after a timeout, and if the later one has a content that the earlier one lacked.
func (s *span) follows(earlier *span) bool {
	if s.Polls != earlier.Polls {
		return false
	}
	return earlier.Left <= s.Since || s.Polls && s.node != earlier.node && (earlier.TimedOut || s.Current && !earlier.Current)
}

// absent returns the listeners that have left, are expected back, and have not arrived at any node.
func absent(spans []span) (rows []row) {
	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(a.Since, b.Since) })
	open := make(map[string][]*span) // that nothing follows yet, by their ends
	for n := range spans {
		s := &spans[n]
		ended := open[s.Who]
		endedBy := func(at int64) int { return sort.Search(len(ended), func(i int) bool { return ended[i].Left > at }) }
		// The latest end is the client's own. With an earlier one it would stand in for a client that is lost.
		for i := endedBy(s.Since+int64(clockSkew)) - 1; i >= 0; i-- {
			if s.follows(ended[i]) {
				ended = slices.Delete(ended, i, i+1)
				break
			}
		}
		if s.Left != 0 {
			ended = slices.Insert(ended, endedBy(s.Left), s)
		}
		open[s.Who] = ended
	}
	for ended := range maps.Values(open) {
		for _, s := range ended {
			if s.Absent != nil {
				rows = append(rows, *s.Absent)
			}
		}
	}
	return rows
}
