package replica

import (
	"slices"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// This file has what exists only for a rolling upgrade from release 0.6.0, and for its file of instances.

// HasLegacyPeer reports whether a living peer runs release 0.6.0.
func (c *Core) HasLegacyPeer() bool {
	return slices.ContainsFunc(c.alive, func(p *peer) bool { return p.legacy })
}

// legacyStatement returns the statement of an entry that has only a time.
func legacyStatement(d *datum, http bool, at naming.Stamp) lifecycle.Statement {
	s := lifecycle.Statement{Kind: kindOf(http, d.instance), Time: at, Heard: at, Since: at, Life: naming.Life{Born: at}}
	if d.tombstone && (d.cause == consistency.CauseClient || d.cause == consistency.CauseOperator) {
		s.Life.Left = at
		if http {
			s.Ends = at
		}
	}
	return s
}

// keepKind restores the kind of a legacy tombstone, which does not show whether its entry was a copy.
func (d *datum) keepKind(e *entry) {
	if d.legacy && d.tombstone && e.Kind == lifecycle.Copy {
		d.Kind, d.Life.Left = lifecycle.Copy, 0
	}
}

// trustedStatement returns the statement of an entry. A legacy node never asks its clients, so an open connection
// there counts as heard at any time.
func (e *entry) trustedStatement() lifecycle.Statement {
	s := e.Statement
	if e.legacy && e.attached() && !e.http() {
		s.Heard = maxTime
	}
	return s
}

// claimsOf returns the hashes of the publishers that an entry supersedes, by which a legacy node ends their orphans.
func (c *Core) claimsOf(e *entry) (claims []uint64) {
	for _, o := range c.at(e.address()) {
		earlier := o.Time < e.Since || o.publisher == e.publisher && o.Time < e.Time
		if !e.http() && o.Kind == e.Kind && o.state.showable() && earlier {
			claims = append(claims, hashText(0, o.publisher))
		}
	}
	return claims
}
