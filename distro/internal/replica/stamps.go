package replica

import (
	"encoding/binary"

	"rollcall/distro/internal/lifecycle"
	"rollcall/naming"
)

// This file has the encoding of a statement in format 3, as nodes of 0.7.0 read and write it. An entry has one time in
// its head, and a list of numbers. The rest of the statement is the start of that list: a number with flags, and then
// the stamps. Another encoding needs a new format, which all nodes must agree on first.

const statementNumbers = 8 // in the list

// headTime returns the stamp that is in the head of an entry, and the one that is in the list instead.
func headTime(s *lifecycle.Statement) (head, other *naming.Stamp) {
	if s.Kind == lifecycle.Heartbeat {
		return &s.Heard, &s.Time
	}
	return &s.Time, &s.Heard
}

// list is the list of an entry with the time head. It reports whether the list has a statement.
//
// A list in a stored file may also have hashes, which are skipped: after the statement, or in a legacy entry instead
// of it. The flags of a statement take one byte, and a hash takes more.
func (c *codec) list(s *lifecycle.Statement, head naming.Stamp) bool {
	n := c.count(statementNumbers, 1)
	hasStatement := true
	if c.reading {
		_, firstSize := binary.Uvarint(c.b)
		hasStatement = n >= statementNumbers && firstSize == 1
	}
	if hasStatement {
		c.statement(s, head)
		n -= statementNumbers
	}
	for range n {
		c.uint(new(uint64))
	}
	return hasStatement
}

func (c *codec) statement(s *lifecycle.Statement, head naming.Stamp) {
	lowBit, highBit := s.Kind&1 != 0, s.Kind&2 != 0
	c.flags(&lowBit, &highBit, &s.Adopted, &s.Checked, &s.Starting) // a node of 0.7.0 ignores the last two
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
