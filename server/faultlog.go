package server

import (
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
)

const (
	faultInterval = time.Second // between two looks at the node
	// electionGrace is how long a node has no leader before that is logged. An election takes less.
	electionGrace = 3 * time.Second
	faultReminder = 10 * time.Minute // between two lines about a fault that lasts
)

// faultLog logs when the node cannot do its job, and when it can again.
type faultLog struct {
	state  func() api.NodeState
	log    *slog.Logger
	faults []*fault
	stopCh chan struct{}
	wg     sync.WaitGroup
}

// fault is one kind of fault, and what was logged about it.
type fault struct {
	begins, ends string // messages
	grace        time.Duration
	reason       func(api.NodeState) string // empty: there is no fault

	since, loggedAt time.Time
	logged          string
}

func newFaultLog(state func() api.NodeState, log *slog.Logger, reg prometheus.Registerer) *faultLog {
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "rollcall_undecryptable", Help: "1 if this node has stored data that it cannot decrypt; /readyz says which.",
	}, func() float64 {
		if state().Undecryptable != "" {
			return 1
		}
		return 0
	}))
	return &faultLog{state: state, log: log, stopCh: make(chan struct{}), faults: []*fault{
		{
			begins: "this node has no leader", ends: "this node has a leader again", grace: electionGrace,
			reason: func(n api.NodeState) string { return n.NoLeader },
		},
		{
			begins: "this node cannot use its log", ends: "this node can use its log again",
			reason: func(n api.NodeState) string { return n.ReadOnly },
		},
		{
			begins: "stored data cannot be decrypted", ends: "all stored data can be decrypted again",
			reason: func(n api.NodeState) string { return n.Undecryptable },
		},
		{
			begins: "the secrets need attention", ends: "the secrets are in order again",
			reason: func(n api.NodeState) string { return strings.Join(n.Warnings, "; ") },
		},
	}}
}

func (l *faultLog) start() error {
	l.wg.Go(func() {
		ticker := time.NewTicker(faultInterval)
		defer ticker.Stop()
		for {
			l.look(time.Now())
			select {
			case <-l.stopCh:
				return
			case <-ticker.C:
			}
		}
	})
	return nil
}

func (l *faultLog) close() error {
	close(l.stopCh)
	l.wg.Wait()
	return nil
}

func (l *faultLog) look(now time.Time) {
	state := l.state()
	for _, f := range l.faults {
		reason := f.reason(state)
		if reason == "" {
			if f.logged != "" {
				l.log.Info(f.ends, "after", now.Sub(f.since).Round(time.Second)) //nolint:sloglint // one constant for each fault
			}
			f.since, f.logged = time.Time{}, ""
			continue
		}
		if f.since.IsZero() {
			f.since = now
		}
		// A reason with a figure in it, such as free space, can change at every look.
		quiet := now.Sub(f.loggedAt)
		if now.Sub(f.since) >= f.grace && (f.logged == "" || quiet >= faultReminder || reason != f.logged && quiet >= faultReminder/10) {
			l.log.Warn(f.begins, "err", reason) //nolint:sloglint // one constant for each fault
			f.logged, f.loggedAt = reason, now
		}
	}
}
