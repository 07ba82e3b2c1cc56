package consistency

import (
	"bytes"
	"cmp"

	"rollcall/naming"
)

// Change is one change of a published instance or of a record. Every node that applies it emits
// it; see [DataStore.Watch]. Its instances and values must not be modified.
type Change struct {
	Key                                // of an instance; of a record only Service is set
	Before, After *naming.Registration // as published, without override and verdict; nil: absent
	Life          naming.Life          // of an ephemeral After; a new life is a change, even with an equal instance

	Collection, Name string // of a record; empty for an instance
	Old, New         []byte // nil: absent. Some collections hold password hashes and sealed keys.

	Version ChangeVersion
	Cause   Cause
	// Actor is the publisher for a client's own routine, "user@address" for other requests (see
	// [WithActor]), and a node's name for its conclusion. It is empty if unknown: in a snapshot,
	// and for a record that an older version has written.
	Actor  string
	Source Source
}

// ChangeVersion identifies a change among those of its key, equally on all nodes.
type ChangeVersion struct {
	Version
	Step Step
}

// Step distinguishes the changes that share a version. An ephemeral instance keeps the version of
// its client's last statement while nodes mark and remove it. Data that a snapshot lacks is
// removed under its last version, too.
type Step uint8

// The steps, in the order in which they happen.
const (
	StepWritten Step = iota
	StepMarked
	StepRemoved
)

// Source says how a change reached this node. Only a live change has happened just now.
type Source uint8

// The sources. If several apply, the last one counts.
const (
	SourceLive     Source = iota
	SourceCatchUp         // the Raft log until this node is up to date, or the first copy of another node's log
	SourceSnapshot        // a difference to the leader's snapshot or to a restored backup
	SourceDisk            // this node has read its own files at the start
)

// ServiceChanged is the notice that clients may see a difference. It follows the changes that it
// stands for, and one notice covers all instances of a write. The receiver reads again.
type ServiceChanged struct {
	Service    naming.ServiceKey // zero: a record that belongs to no service
	Collection string            // of the record; empty: instances, or all of the service
	Record     string            // its name; empty: any of the collection may have changed
}

// Watch adds a receiver of each change; call it before the first one. The writer's goroutine calls
// fn when the whole write is visible, so changes arrive in order. fn may read the table. It must
// not block or call the store, which may be locked.
//
// A write that stores what is there already is no change. Nodes exchange only the newest state of
// an ephemeral instance, so a node that lags can miss changes in between.
func (d *DataStore) Watch(fn func(Change)) { d.watchers = append(d.watchers, fn) }

// Listen adds a receiver of notices, under the rules of [DataStore.Watch].
func (d *DataStore) Listen(fn func(ServiceChanged)) { d.listeners = append(d.listeners, fn) }

// SetSource sets the source of the following changes. It is SourceLive at first.
func (d *DataStore) SetSource(s Source) { d.source.Store(uint32(s)) }

// emit passes a change to the watchers unless its two sides are equal. It reports whether they differ.
func (d *DataStore) emit(c Change) bool {
	if !c.differs() {
		return false
	}
	d.announce(c)
	return true
}

func (c *Change) differs() bool { return !sameInstance(c.Before, c.After) || !sameValue(c.Old, c.New) }

// announce passes a change to the watchers.
func (d *DataStore) announce(c Change) {
	if c.Collection == "" && c.Source != SourceSnapshot {
		c.attribute()
	}
	c.Source = max(c.Source, Source(d.source.Load())) //nolint:gosec // stored from a Source
	for _, fn := range d.watchers {
		fn(c)
	}
}

// sameInstance reports whether two instances are equal or both absent.
func sameInstance(a, b *naming.Registration) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Equal(b)
}

// sameValue compares the values of records. An empty value differs from an absent one.
func sameValue(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// attribute sets the cause and the actor of a client's own routine, which the stores leave out.
func (c *Change) attribute() {
	if c.Cause == CauseNone {
		c.Cause = CauseRegistered
		if c.After == nil {
			c.Cause = CauseReplaced
		}
	}
	if c.Actor == "" && c.Cause.Requested() {
		c.Actor = c.Publisher
	}
}

// emitPublication emits the differences between two lists of a publisher, and reports whether
// there are any. c has the fields that they share.
func (d *DataStore) emitPublication(c Change, old, now []record) (differs bool) {
	written := c.Version
	left := make(map[naming.InstanceKey]*naming.Registration, len(old))
	for _, r := range old {
		left[r.instance.Key()] = r.instance
	}
	for _, r := range now {
		c.Instance = r.instance.Key()
		c.Before, c.After, c.Version = left[c.Instance], r.instance, ChangeVersion{Version: r.version}
		delete(left, c.Instance)
		differs = d.emit(c) || differs
	}
	for _, r := range old {
		c.Instance = r.instance.Key()
		if left[c.Instance] != nil {
			c.Before, c.After, c.Version = r.instance, nil, cmp.Or(written, ChangeVersion{r.version, StepRemoved})
			differs = d.emit(c) || differs
		}
	}
	return differs
}

func (d *DataStore) fire(c ServiceChanged) {
	for _, fn := range d.listeners {
		fn(c)
	}
}
