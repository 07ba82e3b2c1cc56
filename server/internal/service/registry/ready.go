package registry

import (
	"errors"
	"fmt"
	"time"

	"rollcall/consistency"
)

// After a crash without a usable journal, only the clients can restore their instances. For one heartbeat interval the
// registry takes registrations and heartbeats, but shows and pushes no lists, which would be too
// short: clients keep those that they have.

// returnCheck is the time between two checks whether clients had the time to register again.
const returnCheck = 100 * time.Millisecond

var errListsIncomplete = fmt.Errorf("%w: lists are not shown until clients had time to register again after a crash", consistency.ErrNotReady)

// ListsReady returns nil if lists can be shown. They may lack living instances while clients
// register again after a crash.
func (r *Registry) ListsReady() error {
	if r.returning.Load() {
		return errListsIncomplete
	}
	return nil
}

// awaitClients runs until lists are complete.
func (r *Registry) awaitClients(now time.Time) {
	interval := r.beatInterval()
	if r.readyAt.IsZero() && r.Ready() == nil {
		r.readyAt = now
	}
	justStarted := r.readyAt.IsZero() || now.Sub(r.readyAt) < interval
	returning := r.clients.LostState(interval) && justStarted
	wasReturning := r.returning.Swap(returning)
	if returning != wasReturning {
		r.log.Info("clients register again after a crash; lists are shown afterwards", "done", !returning)
		r.loadSwitches() // turns pushes off or on
	}
	if returning {
		r.timers.At(now.Add(returnCheck), r.awaitClients)
	}
}

// Ready returns nil once the node can serve, otherwise the reason why not.
func (r *Registry) Ready() error { return errors.Join(r.router.Ready(), r.cluster.Ready()) }

// AcceptsClients returns nil if clients should use this node, otherwise the reason why not. A node
// that is drained or waits for its vote still serves its clients.
func (r *Registry) AcceptsClients() error {
	if r.drain.Draining() {
		return errDraining
	}
	if err := r.Ready(); err != nil {
		return err
	}
	return r.cluster.Voting()
}

var errDraining = errors.New("draining: this node takes no new clients")
