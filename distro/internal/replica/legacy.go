package replica

import (
	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// This file reads legacy entries, which have one time and no stamps. The files of release 0.6.0 and earlier ones
// consist of them, and a node of 0.7.0 saves and relays them as it has read them. This release writes them with stamps.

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
