package consistency

import (
	"slices"

	"rollcall/naming"
)

// Write stores one published instance, or removes it if Instance is nil. [Change] describes its fields.
type Write struct {
	Datum
	Actor  string
	Step   Step
	Cause  Cause
	Source Source
	Quiet  bool // every client sees what it saw before

	// Set by Apply.
	before  *naming.Registration
	newLife bool
}

// Apply makes all writes at once: readers see none of them or all. Then it emits the changes, and
// fires ServiceChanged once for each service with a write that is not quiet. Writes of one
// publisher in one service should be adjacent; of two with one key the later counts. The
// slice may be reused.
func (d *DataStore) Apply(writes []Write) {
	notices := make([]ServiceChanged, 0, 1) // on the stack
	var hasNotice map[naming.ServiceKey]bool
	d.mu.Lock()
	for start := 0; start < len(writes); {
		end := start + 1
		for end < len(writes) && writes[end].Publisher == writes[start].Publisher && writes[end].Service == writes[start].Service {
			end++
		}
		group := writes[start:end]
		d.applyLocked(group)
		k := group[0].Service
		start = end
		if hasNotice[k] || !slices.ContainsFunc(group, func(w Write) bool { return !w.Quiet }) {
			continue
		}
		notices = append(notices, ServiceChanged{Service: k})
		if end < len(writes) {
			if hasNotice == nil {
				hasNotice = make(map[naming.ServiceKey]bool)
			}
			hasNotice[k] = true
		}
	}
	d.mu.Unlock()
	for n := 0; n < len(writes) && len(d.watchers) > 0; n++ {
		w := &writes[n]
		c := Change{
			Key: w.Key, Before: w.before, After: w.Instance, Life: w.Life,
			Version: ChangeVersion{w.Version, w.Step}, Cause: w.Cause, Actor: w.Actor, Source: w.Source,
		}
		if w.newLife || c.differs() {
			d.announce(c)
		}
		w.before = nil
	}
	for _, c := range notices {
		d.fire(c)
	}
}

// applyLocked applies the writes of one publisher in one service.
func (d *DataStore) applyLocked(group []Write) {
	k, publisher := group[0].Service, group[0].Publisher
	s := d.services[k]
	if s == nil {
		if !slices.ContainsFunc(group, func(c Write) bool { return c.Instance != nil }) {
			return
		}
		s = d.createLocked(k)
	}
	s.revision++
	old := s.publishers[publisher]
	records := make([]record, len(old), max(len(old), 1))
	copy(records, old)
	var at map[naming.InstanceKey]int // of a large batch, which must not cost its square
	if len(old)+len(group) > 32 {
		at = make(map[naming.InstanceKey]int, len(old)+len(group))
		for n, r := range old {
			at[r.instance.Key()] = n
		}
	}
	for g, c := range group {
		n := -1
		if at == nil {
			n = indexOf(records, c.Key.Instance)
		} else if found, ok := at[c.Key.Instance]; ok {
			n = found
		}
		if n >= 0 {
			group[g].before, group[g].newLife = records[n].instance, records[n].life != c.Life
		}
		switch {
		case n >= 0 && c.Instance == nil && at == nil:
			records = slices.Delete(records, n, n+1)
		case n >= 0: // where others stand does not change
			records[n] = c.record()
		case c.Instance != nil:
			if at != nil {
				at[c.Key.Instance] = len(records)
			}
			records = append(records, c.record())
		}
	}
	records = slices.DeleteFunc(records, func(r record) bool { return r.instance == nil })
	if len(records) < cap(records) { // it is stored for long
		records = slices.Clone(records)
	}
	s.setPublisher(publisher, records)
	d.countLocked(s, len(records)-len(old), bytesOf(records)-bytesOf(old))
}
