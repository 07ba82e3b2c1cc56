package storetest

import (
	"context"
	"sync"

	"rollcall/consistency"
	"rollcall/naming"
)

// Fake is a store in memory. It passes [RunPersistent]. Safe for concurrent use.
type Fake struct {
	table *consistency.DataStore

	mu    sync.Mutex // orders writes
	count uint64     // of writes, which is also their version
	fault error

	interrupt func()
	missed    *missedWrite
}

// missedWrite is a write that the leader has acknowledged, and that the fake has not applied.
type missedWrite struct {
	scope consistency.Scope
	apply func()
}

var _ consistency.Persistent = (*Fake)(nil)

// NewFake returns an empty store that is ready.
func NewFake() *Fake { return &Fake{table: consistency.NewDataStore()} }

// Fail makes every write fail with err, and the store not ready for that reason, until it is
// called with nil.
func (f *Fake) Fail(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = err
}

// Writes returns the number of writes that were accepted.
func (f *Fake) Writes() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return int(f.count)
}

func (f *Fake) write(ctx context.Context, change func(consistency.Version)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	if f.fault != nil {
		return f.fault
	}
	if basis, ok := consistency.BasisOf(ctx); ok && f.missed.outdates(basis) {
		return consistency.ErrConflict
	}
	f.count++
	change(consistency.Version{Time: f.count})
	return nil
}

// Publish implements [consistency.Store].
func (f *Fake) Publish(ctx context.Context, p consistency.Publication) error {
	return f.write(ctx, func(v consistency.Version) { f.table.Publish(p, v) })
}

// Miss makes the fake a follower that lacks a write of a scope. The next consistent read calls apply to make it.
func (f *Fake) Miss(scope consistency.Scope, apply func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.missed = &missedWrite{scope, apply}
}

func (m *missedWrite) outdates(b consistency.Basis) bool {
	return m != nil && (m.scope == b.Scope || m.scope == consistency.Everything || b.Scope == consistency.Everything)
}

// WaitConsistent implements [consistency.Persistent].
func (f *Fake) WaitConsistent(context.Context) error {
	f.mu.Lock()
	missed := f.missed
	f.missed = nil
	f.mu.Unlock()
	if missed != nil {
		missed.apply()
	}
	return nil
}

// AppliedIndex implements [consistency.Persistent].
func (f *Fake) AppliedIndex() uint64 { return uint64(f.Writes()) }

// Interrupt runs fn once, just before the next update: a test can make another write between
// the read and the write of an operation.
func (f *Fake) Interrupt(fn func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.interrupt = fn
}

// Update implements [consistency.Persistent].
func (f *Fake) Update(ctx context.Context, u consistency.Update) (err error) {
	if err := u.Check(); err != nil {
		return err
	}
	f.mu.Lock()
	fn := f.interrupt
	f.interrupt = nil
	f.mu.Unlock()
	if fn != nil {
		fn()
	}
	if fault := f.write(ctx, func(v consistency.Version) { err = f.table.Update(u.By(ctx, "fake"), v.Time) }); fault != nil {
		return fault
	}
	return err
}

// Record implements [consistency.Persistent].
func (f *Fake) Record(k consistency.RecordKey) consistency.Record { return f.table.Record(k) }

// Records implements [consistency.Persistent].
func (f *Fake) Records(svc naming.ServiceKey, collection string) []consistency.Record {
	return f.table.Records(svc, collection)
}

// Published implements [consistency.Store].
func (f *Fake) Published(svc naming.ServiceKey, publisher string) []*naming.Registration {
	return f.table.Published(svc, publisher)
}

// Service implements [consistency.Store].
func (f *Fake) Service(svc naming.ServiceKey) (naming.Service, bool) { return f.table.Service(svc) }

// ServiceAt implements [consistency.Store].
func (f *Fake) ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (naming.Service, bool) {
	return f.table.ServiceAt(svc, k)
}

// AtAddress implements [consistency.Store].
func (f *Fake) AtAddress(svc naming.ServiceKey, ip string, port int) []consistency.Datum {
	return f.table.AtAddress(svc, ip, port)
}

// Stat implements [consistency.Store].
func (f *Fake) Stat(svc naming.ServiceKey) consistency.Stat { return f.table.Stat(svc) }

// Matching implements [consistency.Store].
func (f *Fake) Matching(svc naming.ServiceKey, fits func(*naming.Registration) bool) []consistency.Datum {
	return f.table.Matching(svc, fits)
}

// Usage implements [consistency.Store].
func (f *Fake) Usage(namespace string) consistency.Usage { return f.table.Usage(namespace) }

// Publications implements [consistency.Store].
func (f *Fake) Publications(svc naming.ServiceKey) []consistency.Publication {
	return f.table.Publications(svc)
}

// Services implements [consistency.Store].
func (f *Fake) Services(namespace string) []naming.ServiceKey { return f.table.Services(namespace) }

// Watch implements [consistency.Store].
func (f *Fake) Watch(fn func(consistency.Change)) { f.table.Watch(fn) }

// SetSource sets the source of the following changes.
func (f *Fake) SetSource(s consistency.Source) { f.table.SetSource(s) }

// Listen implements [consistency.Store].
func (f *Fake) Listen(fn func(consistency.ServiceChanged)) { f.table.Listen(fn) }

// Ready implements [consistency.Store].
func (f *Fake) Ready() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.fault
}
