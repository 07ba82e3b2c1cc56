package replica

import (
	"time"

	"rollcall/naming"
)

// Journal tracks how much of each log a file holds. The file is treated like a peer: it gets the changes after its
// positions, as messages. The zero value stands for an empty file.
type Journal struct {
	positions map[*log]journalPosition
}

type journalPosition struct {
	length uint64 // all changes up to here are in the file
	base   uint64 // the floor of the log when the file began to follow it
	ended  naming.Stamp
}

func (j *Journal) position(l *log) journalPosition {
	if at, known := j.positions[l]; known {
		return at
	}
	return journalPosition{base: l.floor}
}

// NextRecord returns the next message for a journal, and whether more changes wait for further ones. changed is
// false if the message holds nothing but the time. The message is nil if the file cannot be continued, because it
// holds a log that has been dropped, or has missed tombstones.
func (c *Core) NextRecord(now time.Time, j *Journal) (record []byte, changed, more bool) {
	m := Message{clock: c.clock.read(now)}
	if j.positions == nil {
		j.positions, changed = make(map[*log]journalPosition), true
	}
	for l, at := range j.positions {
		if c.logs[l.Origin] != l || l.floor > max(at.length, at.base) {
			return nil, false, false
		}
	}
	for _, l := range c.ordered {
		if at := j.position(l); at.ended != l.ended && !l.outdated {
			at.ended, changed = l.ended, true
			j.positions[l], m.statuses = at, append(m.statuses, status{Origin: l.Origin, ended: l.ended})
		}
	}
	record = m.encode()
	for _, l := range c.ordered {
		at := j.position(l)
		if l.outdated || !l.complete() || at.length == l.length {
			continue
		}
		var part []byte
		part, at.length = c.encodePart(l, at.length)
		j.positions[l] = at
		record, changed, more = append(record, part...), true, more || at.length < l.length
	}
	return record, changed, more
}

// Time returns when a message was made, by the clock that the nodes share.
func (m *Message) Time() time.Time { return m.clock.Time() }

// Restore loads the records of a journal of an earlier run: the logs of this node and of its peers.
// Their instances are orphans, so they stay listed for the grace period. Call it before any write or message.
func (c *Core) Restore(now time.Time, records [][]byte) error {
	c.begin(now)
	defer c.showRestored()
	for _, record := range records {
		m, err := Decode(record)
		if err != nil {
			return err
		}
		for _, s := range m.statuses {
			if l := c.log(s.Origin); l != nil && l != c.own {
				l.restored = true
				l.setEnded(s.ended)
			}
		}
		for n := range m.parts {
			c.restorePart(&m.parts[n])
		}
	}
	return nil
}

func (c *Core) restorePart(p *part) {
	l := c.log(p.Origin)
	if l == nil || l == c.own {
		return
	}
	l.restored = true
	l = c.apply(l, p)
	// A crash may have cut the transfer short, and nobody will send the rest.
	l.goal, l.backlog, l.floor = l.length, l.length, min(p.floor, l.length)
	c.changes = nil // readers must not see the states in between
}

// showRestored writes the result of Restore to the table.
func (c *Core) showRestored() {
	for _, l := range c.ordered {
		l.met = false // what its origin has written meanwhile is no live change either
		l.after(0, func(e *entry) bool {
			if e.state.showable() {
				e.dirty = true
				c.review(e.address(), row{}, e)
			}
			if len(c.changes) >= tickBudget {
				c.flush()
			}
			return true
		})
	}
	c.flush()
}
