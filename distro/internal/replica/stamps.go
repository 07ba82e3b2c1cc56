package replica

import (
	"encoding/binary"

	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// Format 3 gives each entry one time, and an optional list of numbers that release 0.6.0 stores and relays. The rest
// of a statement travels at the start of that list, so that both releases can be in one cluster: a number with flags,
// which is too small for a hash, and then the stamps.

const statementNumbers = 8 // in the list

// headTime returns the time in the head of an entry. Release 0.6.0 orders HTTP clients by their heartbeats.
func headTime(s *lifecycle.Statement) (head, other *naming.Stamp) {
	if s.Kind == lifecycle.Heartbeat {
		return &s.Heard, &s.Time
	}
	return &s.Time, &s.Heard
}

// list is the list of an entry with the time head.
func (c *codec) list(d *datum, head naming.Stamp) {
	n := len(d.claims)
	if !d.legacy {
		n += statementNumbers
	}
	n = c.count(n, 1)
	if c.reading {
		_, size := binary.Uvarint(c.b)
		d.legacy = n < statementNumbers || size != 1
	}
	if !d.legacy {
		c.statement(&d.Statement, head)
		n -= statementNumbers
	}
	for k := range n {
		var claim uint64 // this release only writes them
		if !c.reading {
			claim = d.claims[k]
		}
		c.uint(&claim)
	}
}

func (c *codec) statement(s *lifecycle.Statement, head naming.Stamp) {
	lowBit, highBit := s.Kind&1 != 0, s.Kind&2 != 0
	c.flags(&lowBit, &highBit, &s.Adopted)
	if c.reading {
		s.Kind = 0
		if lowBit {
			s.Kind |= 1
		}
		if highBit {
			s.Kind |= 2
		}
	}
	inHead, other := headTime(s)
	*inHead = head
	for _, stamp := range [...]*naming.Stamp{other, &s.Since, &s.Ends, &s.ReturnBy, &s.Life.Born, &s.Life.Left, &s.Life.Restarted} {
		c.near(stamp, head)
	}
}

// near is a stamp that is often 0, or close to another one.
func (c *codec) near(stamp *naming.Stamp, base naming.Stamp) {
	var v uint64
	if *stamp != 0 {
		v = zigzag(uint64(*stamp-base)) + 1
	}
	c.uint(&v)
	if c.reading && v != 0 {
		*stamp = base + naming.Stamp(unzigzag(v-1))
	}
	if *stamp >= maxTime {
		c.fail(errValue)
	}
}

// zigzag maps a difference that may be negative to a small number.
func zigzag(difference uint64) uint64 { return difference<<1 ^ -(difference >> 63) }

func unzigzag(v uint64) uint64 { return v>>1 ^ -(v & 1) }
