package link

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"rollcall/internal/protocol/traffic"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// longPause is the pause of this process after which a side may have closed its connections.
const longPause = 10 * time.Second

var errPaused = errors.New("the link was paused")

// paused reports whether the supervisor has yet to handle a long pause. No connection is made meanwhile, because the
// SDK would send the batches from before the pause.
func (l *link) paused() bool {
	at := l.supervisedAt.Load()
	return at != nil && time.Since(*at) >= l.cfg.Interval+longPause
}

// resume expires the lists whose connections have ended during a pause.
func (l *link) resume(ctx context.Context) {
	pause.For(ctx, l.cfg.Interval/2) // the SDK notices the closed connections
	for _, s := range l.services() {
		for _, c := range s.shard.readers {
			c.hooks.Expire(s.key)
		}
	}
	pause.For(ctx, l.cfg.Interval/2) // the services replace their batches
}

// ageLists moves both lists to their next state. Only the supervisor may call it.
func (s *service) ageLists(v *survey, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, side := range sides() {
		d, reader := &s.sides[side], s.shard.readers[side]
		reason := reader.hooks.Stale(s.key)
		switch {
		case d.listing == listAwaited:
		case reason == nil:
			d.listing = listCurrent
		case d.listing == listCurrent:
			d.listing, d.outdatedAt, d.expiresAt = listOutdated, now, reader.lostAt(now).Add(s.link.cfg.Keep)
		case !now.Before(d.expiresAt):
			s.expireLocked(side)
		}
		if denied(reason) {
			v.fail(&sideError{side, reason})
		}
	}
}

func (s *service) expireLocked(side Side) {
	s.sides[side].listing = listExpired
	s.shard.readers[side].hooks.Expire(s.key)
}

// trackWithdrawal records since when the side may have a copy of an instance that has left traffic.
func (d *serviceSide) trackWithdrawal() {
	obsolete := func(i *naming.Instance) bool {
		wanted := d.wanted.find(i.Key())
		if wanted == nil {
			return true
		}
		return traffic.Receives(i.Pack()) && !traffic.Receives(wanted.Pack())
	}
	switch {
	case !slices.ContainsFunc(d.sent, obsolete) && !slices.ContainsFunc(d.unanswered, obsolete):
		d.withdrawingSince = time.Time{}
	case !d.withdrawing():
		d.withdrawingSince = time.Now()
	}
}

func (d *serviceSide) withdrawing() bool { return !d.withdrawingSince.IsZero() }

// abandonIfOverdue runs after a failed call. If a withdrawal has failed for Config.Keep, it closes the connection that
// holds the copy. The other services of that connection send their batches over the next one.
func (s *service) abandonIfOverdue(side Side) {
	s.mu.Lock()
	d, cfg := &s.sides[side], s.link.cfg
	if !d.withdrawing() || time.Since(d.withdrawingSince) < cfg.Keep {
		s.mu.Unlock()
		return
	}
	writer := s.shard.writers[side]
	writer.hooks.Abandon(s.key)
	writer.abandoned.Add(1)
	d.sent, d.unanswered, d.withdrawingSince = nil, nil, time.Time{}
	s.mu.Unlock()
	cfg.say(fmt.Sprintf("cannot withdraw a copy of %s at %s; closed its connection, with all copies that it held",
		s.link.nameOf(s.key), cfg.Sides[side]))
}
