package delivery

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/config/watch"
)

// This file lets lists and waits work during a rolling upgrade from 0.7.0, whose nodes exchange spans instead of
// receipts. Both releases use the same RPC. A node answers in the format of its caller, and converts older answers.

// spans is the part of a [share] that nodes of 0.7.0 read and write.
type spans struct {
	Spans     []span                   `json:",omitempty"`
	Connected map[confirm.Identity]int `json:",omitempty"`
}

// span is the stay of a listener at a node.
type span struct {
	Who         string // equal for clients that cannot be told apart
	Since, Left int64  `json:",omitempty"` // Unix nanoseconds; Left is 0 while it listens
	Polls       bool   `json:",omitempty"`
	Current     bool   `json:",omitempty"`
	Absent      *row   `json:",omitempty"` // nil: it is not expected back
}

func spanOf(l *watch.Listener) span {
	who := fmt.Sprintf("%q %q %q %q", l.Address, l.Agent, l.Tag, l.Labels)
	return span{Who: who, Since: l.Since.UnixNano(), Polls: l.Polls, Current: l.Current()}
}

func (s span) kind() confirm.Identity { return confirm.Identify(s.Who, strconv.FormatBool(s.Polls)) }

// addSpan describes a listener that has a receipt.
func (s *spans) addSpan(l *watch.Listener, r receipt) {
	one := spanOf(l)
	if l.Absence != nil {
		one.Left = l.Absence.Left.UnixNano()
		one.Absent = r.Row
	} else {
		if s.Connected == nil {
			s.Connected = make(map[confirm.Identity]int)
		}
		s.Connected[confirm.Identify(l.Address, l.Agent, l.Tag, fmt.Sprint(l.Labels))]++
	}
	s.Spans = append(s.Spans, one)
}

// convertSpans gives the answer of an older node its receipts.
func (a *answer) convertSpans(node string, grace time.Duration) {
	a.Now = confirm.MomentOf(time.Now())
	for n := range a.Shares {
		s := &a.Shares[n]
		for _, one := range s.Spans {
			s.Receipts = append(s.Receipts, one.receipt(grace))
		}
		// These count as lost if the node restarts, although the wait does not know who they are.
		for _, count := range s.Counts {
			pending := []receipt{{Kind: confirm.Identify(node)}}
			s.Receipts = append(s.Receipts, slices.Repeat(pending, count.Pending)...)
		}
	}
}

func (s span) receipt(grace time.Duration) receipt {
	r := receipt{Kind: s.kind(), Joined: confirm.MomentOf(time.Unix(0, s.Since)), State: confirm.Confirmed, Row: s.Absent}
	if s.Left == 0 { // the counts say whether it is pending
		return r
	}
	if s.Absent != nil && !s.Current {
		r.State = confirm.Unconfirmed
	}
	left := time.Unix(0, s.Left)
	r.Left = confirm.MomentOf(left)
	r.Heard = r.Left
	// The node stops reporting a listener when it gives it up, whatever the clock of this node shows.
	r.Until = max(confirm.MomentOf(left.Add(grace)), confirm.MomentOf(time.Now().Add(confirm.RoundTime)))
	return r
}
