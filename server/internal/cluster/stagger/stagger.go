// Package stagger spaces the new connections of a host after an outage of all nodes.
//
// The Python SDK then runs two reconnect loops. If the second succeeds while the SDK is sending its listeners on the
// first connection, they are lost until the application restarts. The loops usually reach different nodes, so the
// leader keeps one schedule for all.
//
// Only the first leader after the outage does so. In a rolling restart, a client has one loop, and a delay would only
// make its calls fail.
//
// A timer of the runtime deletes each entry. The package starts no goroutine.
package stagger

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"rollcall/server/internal/cluster/fanout"
)

const (
	// spacing lets the SDK finish its first requests, unless it is short of CPU time or has queued them for minutes.
	spacing = 250 * time.Millisecond
	// maxWait is two thirds of the SDK's default timeout.
	maxWait = 2 * time.Second
	// recoveryTime is how long after the election both loops have succeeded.
	recoveryTime = 15 * time.Second
)

// Leader returns the name of the leader. If that is this node, and it has known no other leader in this run,
// firstElected is the time of its election.
type Leader func() (name string, firstElected time.Time)

// Schedule is safe for concurrent use. Use [New].
type Schedule struct {
	leader Leader
	ask    fanout.Question[request, time.Duration]

	mu   sync.Mutex
	free map[netip.Addr]time.Time // the next turn of each host that has just had one
}

// request asks for a turn within some time. The answer is the delay, so the clocks of nodes may differ.
type request struct {
	Host   netip.Addr
	Within time.Duration
}

// New registers the question of a schedule.
func New(nodes *fanout.Nodes, leader Leader) *Schedule {
	s := &Schedule{leader: leader, free: make(map[netip.Addr]time.Time)}
	s.ask = fanout.Register(nodes, "connections.turn", func(_ context.Context, r request) (time.Duration, error) {
		return s.reserve(r), nil
	})
	return s
}

// Wait returns when it is the turn of a new connection, and well before the deadline of ctx. A nil schedule does not wait.
func (s *Schedule) Wait(ctx context.Context, host netip.Addr) {
	if s == nil {
		return
	}
	r := request{Host: host.WithZone(""), Within: maxWait}
	if deadline, ok := ctx.Deadline(); ok {
		r.Within = min(r.Within, time.Until(deadline)*2/3)
	}
	if r.Within < spacing {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.Within)
	defer cancel()
	leader, _ := s.leader()
	delay, err := s.ask.Ask(ctx, spacing, leader, r)
	if err != nil {
		return // the client must not depend on the leader
	}
	select {
	case <-time.After(delay):
	case <-ctx.Done():
	}
}

// reserve returns the time until the next turn of a host. If that is too late, a random time makes a collision unlikely.
func (s *Schedule) reserve(r request) time.Duration {
	if _, elected := s.leader(); time.Since(elected) > recoveryTime {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	delay := max(0, s.free[r.Host].Sub(now))
	if delay > r.Within {
		return time.Duration(rand.Float64() * float64(r.Within)) //nolint:gosec // not a secret
	}
	free := now.Add(delay + spacing)
	s.free[r.Host] = free
	time.AfterFunc(delay+spacing, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.free[r.Host].Equal(free) {
			delete(s.free, r.Host)
		}
	})
	return delay
}
