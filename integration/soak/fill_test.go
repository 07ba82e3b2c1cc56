package soak

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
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
			{"audit", c.anyAudited(), 192, auditFull(time.Now())},
			{"events", c.batch, 1, eventsFull},
		},
		{
			{"history of configurations", c.publishSmall, 8, historyFull},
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

// anyAudited returns a round that runs one of the audited parts, each as often as the mix does. Their lines
// differ in size, so an audit that one part has filled would grow while the others replace its lines.
func (c *cluster) anyAudited() round {
	var rounds []round
	for _, p := range c.mix() {
		if p.audited {
			rounds = append(rounds, slices.Repeat([]round{p.round}, int(time.Minute/p.interval))...)
		}
	}
	return func(ctx context.Context) error { return rounds[rand.IntN(len(rounds))](ctx) }
}

// auditFull returns a check that passes once the audit has dropped the lines of the set-up, those of operators and
// those of applications.
func auditFull(setUp time.Time) func(context.Context, *node) error {
	return func(ctx context.Context, n *node) error {
		lines, err := n.admin.Call(ctx, endpoint.ListAudit, api.AuditQuery{Until: setUp}, nil)
		if err == nil && len(lines.Items) > 0 {
			err = errors.New("it still has the lines of the set-up")
		}
		return err
	}
}

// historyFull passes once the mark of the first removal is dropped. Marks are the last to give way to the limit.
// Without one, the node no longer knows whether the configuration has ever existed.
func historyFull(ctx context.Context, n *node) error {
	_, err := n.admin.RestoreConfigVersion(ctx, keyOf(firstRemoved), api.ConfigRestore{Number: new(int64(99))})
	if err != nil && strings.Contains(err.Error(), "if it was removed") {
		return nil
	}
	return fmt.Errorf("it still has the removal of the set-up: %w", err)
}

// eventsFull passes once the file of events has been rotated. It holds more events than the memory.
func eventsFull(_ context.Context, n *node) error {
	return errorOf(os.Stat(filepath.Join(n.DataDir(), "events", "events.1.jsonl")))
}
