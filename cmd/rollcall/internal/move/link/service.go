package link

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"rollcall/client"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
)

const (
	// callTimeout bounds a subscription or a batch, with the repetitions of the SDK.
	callTimeout = 30 * time.Second
	// attemptTimeout bounds one of those attempts.
	attemptTimeout = 10 * time.Second
	// prepareTimeout bounds Task.BeforeCopy.
	prepareTimeout = 2 * time.Second
	// maxStarting is the number of subscriptions and first batches that are under way at a side.
	maxStarting = 16
)

// service links one service.
type service struct {
	link  *link
	key   naming.ServiceKey
	task  Task // nil: none
	shard *shard
	ctx   context.Context // ends with the link, or when the service is dropped
	end   context.CancelFunc

	mu        sync.Mutex
	sides     [2]serviceSide
	plan      plan
	leftOut   bool        // see rules.leavesOut
	holdTimer *time.Timer // nil: no copy is about to go
}

// closeIfUnused ends the subscriptions and returns true, unless the service has copies or a call is under way.
func (s *service) closeIfUnused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	used := func(d serviceSide) bool { return len(d.exposed) > 0 || d.calls.underWay() || d.batch == batchInDoubt }
	if slices.ContainsFunc(s.sides[:], used) {
		return false
	}
	s.end()
	for _, side := range sides() {
		if sub := s.sides[side].subscription; sub != nil {
			sub.Close()
		}
	}
	return true
}

// received handles a list of a side.
func (s *service) received(side Side, list instances) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &s.sides[side]
	if to := side.Other(); d.listing != listAwaited && !s.link.cfg.Sides[to].Nacos {
		s.sides[to].noteArrivals(d.list, list)
	}
	d.list, d.registered = list, len(list.where(copied))
	if d.listing == listAwaited {
		d.listing = listCurrent
	}
	s.planLocked()
}

func (s *service) listsLocked() (lists [2]instances, known bool) {
	here, there := &s.sides[Here], &s.sides[There]
	return [2]instances{here.list, there.list}, here.listing != listAwaited && there.listing != listAwaited
}

// planLocked computes the copies of both sides, and sends those that have changed.
func (s *service) planLocked() {
	lists, known := s.listsLocked()
	if !known || s.link.readOnly || s.ctx.Err() != nil {
		return
	}
	s.plan, s.leftOut = s.link.rules.plan(s.key, lists, s.plan, time.Now()), s.link.rules.leavesOut(lists)
	for _, side := range sides() {
		d, planned := &s.sides[side], s.plan.copies[side]
		maps.DeleteFunc(d.refused, func(k naming.InstanceKey, r refusal) bool {
			i := planned.find(k)
			return i == nil || !i.Equal(r.instance)
		})
		wanted := planned.where(func(i *naming.Instance) bool { return d.refused[i.Key()].instance == nil })
		s.exposeLocked(side, d.calls.underWay())
		changed := !wanted.equal(d.wanted)
		if changed {
			d.wanted = wanted
			d.trackWithdrawal()
			if d.interrupt != nil {
				d.interrupt()
			}
		}
		if changed || len(d.arrived) > 0 && d.calls == callsIdle { // with a hold, an arrival need not change a copy
			s.startLocked(side)
		}
	}
	if s.holdTimer != nil {
		s.holdTimer.Stop()
	}
	if len(s.plan.heldTill) > 0 {
		first := slices.MinFunc(slices.Collect(maps.Values(s.plan.heldTill)), time.Time.Compare)
		s.holdTimer = time.AfterFunc(time.Until(first), func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.planLocked()
		})
	}
}

// exposeLocked updates the exposed copies of a side, so that a drain at the other side waits for them. A copy
// counts until the side has accepted a batch without it, and no longer lists it: the batch of a previous
// connection or link can outlast it.
func (s *service) exposeLocked(side Side, calling bool) {
	if s.link.readOnly {
		return
	}
	d := &s.sides[side]
	if !calling && d.batch == batchAccepted {
		d.exposed = d.sent
	}
	d.exposed = d.exposed.with(slices.Concat(d.list.where((*naming.Instance).IsCopy), s.plan.copies[side]))
	s.shard.readers[side.Other()].hooks.PassedOn(s.key, d.exposed)
}

// retry repeats the calls that have failed, when their pause has ended or a copy must go. With repair it also sends
// a batch again whose copies are refused or not listed.
func (s *service) retry(now time.Time, repair bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, side := range sides() {
		d := &s.sides[side]
		if repair && !d.calls.underWay() {
			if len(d.refused) > 0 {
				d.wanted = s.plan.copies[side]
			}
			if len(d.sent.within(d.list)) < len(d.sent) {
				d.batch = batchInDoubt
			}
		}
		abandoned := s.shard.writers[side].abandoned.Load()
		if abandoned != d.abandoned && len(d.sent) > 0 { // the SDK repeats the batch too, but reports no refusal
			d.batch = batchInDoubt
		}
		d.abandoned = abandoned
		needsRetry := repair || d.calls == callsFailed || d.batch == batchInDoubt
		retryDue := needsRetry && !now.Before(d.retryAt)
		if d.withdrawing() || retryDue {
			s.startLocked(side)
		}
	}
}

func (s *service) startLocked(side Side) {
	switch d := &s.sides[side]; {
	case d.calls.underWay(), s.ctx.Err() != nil, d.calls == callsIdle && !d.due():
		return
	case d.calls == callsFailed:
		d.calls = callsRetrying
	default:
		d.calls = callsRunning
	}
	s.link.wg.Go(func() {
		for s.step(side) {
		}
	})
}

// step makes the next call at a side. It returns false if none is due or the call has failed.
func (s *service) step(side Side) bool {
	s.mu.Lock()
	d := &s.sides[side]
	s.exposeLocked(side, false)
	if !d.due() || s.ctx.Err() != nil {
		d.calls = callsIdle
		s.mu.Unlock()
		return false
	}
	call, conn := s.publish, s.shard.writers[side]
	if d.subscription == nil {
		call, conn = s.subscribe, s.shard.readers[side]
	}
	s.mu.Unlock()

	err := call(side)
	if err != nil && conn.hooks.Outdated() != nil && errors.Is(err, context.DeadlineExceeded) {
		return true // the lost connection is reported, and the next call waits for a new one
	}
	failed := err != nil && !errors.Is(err, context.Canceled)
	if failed {
		s.abandonIfOverdue(side)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !failed {
		d.pause = 0
		return true
	}
	d.calls, d.err, d.retryAt = callsFailed, err, time.Now().Add(d.pause)
	d.pause = min(2*d.pause+s.link.cfg.Interval/2, s.link.repairInterval())
	return false
}

func (s *service) subscribe(side Side) error {
	if err := s.link.starting[side].Acquire(s.ctx, 1); err != nil {
		return err
	}
	defer s.link.starting[side].Release(1)
	ctx, cancel := context.WithTimeout(s.ctx, callTimeout)
	defer cancel()
	changed := func(c client.Change) {
		// Rollcall does not list these, so their copies would look missing.
		listed := func(i *naming.Instance) bool { return !quirks.HiddenFromDubbo(c.Service.Key, i.Pack()) }
		s.received(side, instances(c.Service.Instances).where(listed))
	}
	sub, err := s.shard.readers[side].Subscribe(ctx, s.key, naming.Filter{}, changed)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sides[side].subscription = sub
	return err
}

// publish sends the wanted copies to a side. If it refuses them, publish finds the instances that are the cause.
func (s *service) publish(side Side) error {
	d := &s.sides[side]
	s.mu.Lock()
	batch, fresh := d.wanted, d.wanted.without(d.prepared)
	d.prepared = batch
	s.mu.Unlock()
	if s.task != nil && len(fresh) > 0 {
		ctx, cancel := context.WithTimeout(s.ctx, prepareTimeout)
		s.task.BeforeCopy(ctx, s.key, fresh, side)
		cancel()
	}

	// While a side does not answer, the SDK keeps the batch for the next connection. A change must replace it at once.
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	s.mu.Lock()
	batch, d.interrupt = batch.within(d.wanted), cancel
	accepted, suspects := d.sent.within(batch), batch.without(d.sent)
	first := len(d.sent) == 0 && d.batch == batchAccepted
	if !batch.equal(d.wanted) && !first {
		cancel()
	}
	s.mu.Unlock()
	if first {
		if err := s.link.starting[side].Acquire(ctx, 1); err != nil {
			return err
		}
		defer s.link.starting[side].Release(1)
	}
	err := s.send(ctx, side, batch)
	if err == nil {
		return s.reportArrivals(side)
	}
	if refusesContent(err) && len(suspects) > 0 {
		_, err = s.isolate(side, accepted, suspects, err)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.planLocked()
	}
	return err
}

// isolate bisects suspects, which the side has refused for a reason when they were added to accepted. Every attempt
// includes the accepted copies, so that consumers miss none of them. It returns those that are accepted now.
func (s *service) isolate(side Side, accepted, suspects instances, reason error) (instances, error) {
	if len(suspects) == 1 {
		s.mu.Lock()
		defer s.mu.Unlock()
		i := suspects[0]
		s.sides[side].refused[i.Key()] = refusal{i, refusalText(i, reason, s.link.cfg.Sides[side].Nacos)}
		return accepted, nil
	}
	for half := range slices.Chunk(suspects, (len(suspects)+1)/2) {
		next := accepted.with(half)
		err := s.send(s.ctx, side, next)
		if refusesContent(err) {
			next, err = s.isolate(side, accepted, half, err)
		}
		if err != nil {
			return nil, err
		}
		accepted = next
	}
	return accepted, nil
}

// send replaces the batch at a side. After the end of ctx the SDK still sends it.
func (s *service) send(ctx context.Context, side Side, batch instances) error {
	s.mu.Lock()
	d, timeout := &s.sides[side], callTimeout
	if d.withdrawing() { // only a failed call leads to abandonIfOverdue
		timeout = min(max(s.link.cfg.Keep, attemptTimeout), timeout)
	}
	s.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("%w after %v", context.DeadlineExceeded, timeout))
	defer cancel()
	values := make([]naming.Instance, len(batch))
	for n, i := range batch {
		values[n] = *i
	}
	err := s.shard.writers[side].RegisterBatch(ctx, s.key, values)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil:
		d.sent, d.unanswered, d.batch, d.calls = batch, nil, batchAccepted, callsRunning
		maps.DeleteFunc(d.refused, func(k naming.InstanceKey, _ refusal) bool { return batch.find(k) != nil })
	case ctx.Err() != nil:
		d.batch, d.unanswered = batchInDoubt, d.unanswered.with(batch)
	}
	d.trackWithdrawal()
	return err
}

// codeNoHandler is the answer of Nacos to a type of request that it does not know.
const codeNoHandler = 302

// refusesContent reports whether a batch may pass without some of its instances.
func refusesContent(err error) bool {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return false
	}
	if e, ok := errors.AsType[*client.ServerError](err); ok {
		return !denied(err) && e.Code != codeNoHandler
	}
	_, invalid := errors.AsType[*naming.InvalidError](err)
	return invalid
}

// denied reports whether a server has refused the credentials, or they lack a permission.
func denied(err error) bool {
	e, ok := errors.AsType[*client.ServerError](err)
	return ok && slices.ContainsFunc([]int{http.StatusUnauthorized, http.StatusForbidden}, func(n int) bool { return e.Code == n || e.Status == n })
}
