package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"rollcall/api"
)

// store is something bounded in a node, which grows until it is full.
type store struct {
	name    string
	round   round // of the mix, so that the store is filled with what replaces its content later
	workers int
	full    func(context.Context, *node) error
}

// stores returns groups that are filled one after the other. The Raft log is last, because its snapshots
// hold the others. Many workers share the syncs of the disk, which are slow on a busy machine.
func (c *cluster) stores() [][]store {
	return [][]store{
		{
			{"audit of operators", c.changeSettings, 96, auditFull(false)},
			{"audit of applications", c.publishSmall, 192, auditFull(true)},
			{"events", c.batch, 1, eventsFull},
		},
		{
			{"history of configurations", c.publishSmall, 8, reaches("rollcall_appconfig_bytes", 0.95*megabyte)},
			{"tombstones", c.batch, 1, reaches("rollcall_distro_tombstones", 1000)},
			{"Raft log", c.publishLarge, 3, logFull()},
		},
	}
}

// fill makes extra rounds until the store is full at a node, or the context ends.
func (s store) fill(ctx context.Context, n *node) error {
	var workers sync.WaitGroup
	defer workers.Wait()
	working, stop := context.WithCancel(ctx)
	defer stop()
	for range s.workers {
		workers.Go(func() {
			for working.Err() == nil {
				if s.round.once(working) != nil { // the mix reports rounds that fail
					pause(working, time.Second)
				}
			}
		})
	}
	if err := await(ctx, func() error { return s.full(context.WithoutCancel(ctx), n) }); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	return nil
}

func reaches(metric string, least float64) func(context.Context, *node) error {
	return func(_ context.Context, n *node) error {
		value, err := n.metric(metric)
		if err == nil && value < least {
			err = fmt.Errorf("%s is %.0f, below %.0f", metric, value, least)
		}
		return err
	}
}

// logFull returns a check that passes after four more snapshots. The file of the log keeps its largest size,
// which is that of two whole cycles. The first cycle has begun before, and a backup can cut one short.
func logFull() func(context.Context, *node) error {
	const metric = "rollcall_raft_snapshots_total"
	var enough func(context.Context, *node) error
	return func(ctx context.Context, n *node) error {
		if enough == nil {
			before, err := n.metric(metric)
			if err != nil {
				return err
			}
			enough = reaches(metric, before+4)
		}
		return enough(ctx, n)
	}
}

// auditFull returns a check that passes once the audit has dropped a line.
func auditFull(routine bool) func(context.Context, *node) error {
	until := time.Now()
	return func(ctx context.Context, n *node) error {
		lines, err := n.admin.Audit(ctx, api.AuditQuery{Until: until, Routine: &routine})
		if err == nil && len(lines.Items) > 0 {
			err = errors.New("it still has the lines of the set-up")
		}
		return err
	}
}

// eventsFull passes once the file of events has been rotated. It holds more events than the memory.
func eventsFull(_ context.Context, n *node) error {
	return errorOf(os.Stat(filepath.Join(n.DataDir(), "events", "events.1.jsonl")))
}
