package raftstore

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"

	"rollcall/internal/problem"
)

// lags measures on the leader how far each living follower is behind, in time, and reports those
// that stay behind. A number of entries does not tell: entries differ in size.
type lags struct {
	log   *problem.Reporter
	limit time.Duration // a follower with this delay is behind

	mu        sync.Mutex
	followers map[raft.ServerID]lag // replaced, never modified
}

type lag struct {
	missing []sample // those that the follower had not reached at the last update, oldest first
	delay   time.Duration
}

// sample is the leader's last index at one time.
type sample struct {
	index uint64
	at    time.Time
}

func newLags(log *problem.Reporter, limit time.Duration) *lags { return &lags{log: log, limit: limit} }

// update takes the newest indexes of all servers. One goroutine calls it.
func (l *lags) update(now time.Time, state *autopilot.State) {
	leader := state.Servers[state.Leader]
	if leader == nil {
		return
	}
	l.mu.Lock()
	previous := l.followers
	l.mu.Unlock()
	followers := make(map[raft.ServerID]lag)
	for id, server := range state.Servers {
		if server.Server.NodeStatus != autopilot.NodeAlive {
			continue
		}
		f := previous[id]
		if answered := server.Stats.LastContact >= 0 || server.Stats.LastIndex > 0; answered {
			f.advance(sample{leader.Stats.LastIndex, now}, server.Stats.LastIndex)
		}
		name := server.Server.Name
		if f.delay < l.limit {
			problem.FollowerLate.Set(l.log, followerSubject(id, name), nil)
		} else {
			problem.FollowerLate.Set(l.log, followerSubject(id, name), errors.New("it lacks log entries"), "peer", name,
				"delay", f.delay.Round(time.Millisecond), "entries", f.missing[len(f.missing)-1].index-server.Stats.LastIndex)
		}
		followers[id] = f
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.followers = followers
}

// advance adds the newest sample and drops those that the follower has reached.
func (f *lag) advance(newest sample, reached uint64) {
	if n := len(f.missing); n == 0 || f.missing[n-1].index < newest.index {
		f.missing = append(f.missing, newest)
	}
	for len(f.missing) > 0 && f.missing[0].index <= reached {
		f.missing = f.missing[1:]
	}
	f.delay = 0
	if len(f.missing) > 0 {
		f.delay = newest.at.Sub(f.missing[0].at)
	}
}

// delay returns for how long a follower has lacked its oldest missing entry.
func (l *lags) delay(id raft.ServerID) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.followers[id].delay
}

func (l *lags) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.followers = nil
}
