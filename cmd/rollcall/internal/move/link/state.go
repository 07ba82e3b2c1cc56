package link

import (
	"context"
	"time"

	"rollcall/client"
	"rollcall/naming"
)

// listState says how far the list of a side can be trusted.
//
//	awaited → current ⇄ outdated → expired → current
type listState int

const (
	listAwaited  listState = iota // none has arrived, so nothing is written
	listCurrent                   // the side pushes its changes
	listOutdated                  // it may have instances that are gone; see ageLists and yield
	listExpired                   // those instances were removed from it
)

// batchState says what is known about the copies that a side has from this link.
type batchState int

const (
	batchAccepted batchState = iota // it has those that were sent
	batchInDoubt                    // it may have others, so a batch is due
)

// callState is the state of the calls to a side.
//
//	idle ⇄ running → failed ⇄ retrying → running or idle
type callState int

const (
	callsIdle     callState = iota // none is due
	callsRunning                   // a goroutine makes those that are due
	callsFailed                    // the next one waits for retryAt, or for a change
	callsRetrying                  // as callsRunning, but the failure is still reported
)

func (c callState) underWay() bool { return c == callsRunning || c == callsRetrying }

func (c callState) failing() bool { return c == callsFailed || c == callsRetrying }

// serviceSide is the state of a service at one side.
type serviceSide struct {
	listing      listState
	subscription *client.Subscription // nil: none yet
	list         instances
	registered   int // instances of list that get a copy
	outdatedAt   time.Time
	expiresAt    time.Time

	batch      batchState
	wanted     instances // the copies of the plan that are not refused
	prepared   instances // the copies that the task has seen
	sent       instances // the batch that the side accepted last
	unanswered instances // the copies of later batches that it may have accepted too
	exposed    instances // the copies that consumers at the side may get, now or by a call under way
	arrived    instances // new registrations at the other side that this one has not been told of
	refused    map[naming.InstanceKey]refusal

	withdrawingSince time.Time // see trackWithdrawal; zero: no copy must go
	abandoned        int64     // connection.abandoned as last seen

	calls     callState
	interrupt context.CancelFunc // ends the wait for a batch that is no longer wanted; nil: none
	err       error              // of the last call that failed
	pause     time.Duration      // after the next failure
	retryAt   time.Time
}

// refusal is an instance that a side does not accept.
type refusal struct {
	instance *naming.Instance
	reason   string
}

func (d *serviceSide) due() bool {
	batchDue := d.batch == batchInDoubt || !d.wanted.equal(d.sent)
	return d.subscription == nil || batchDue || len(d.arrived.within(d.sent)) > 0
}
