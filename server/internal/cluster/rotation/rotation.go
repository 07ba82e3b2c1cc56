// Package rotation replaces the CA of a cluster on all nodes.
//
// A step needs an answer from every member: a node that is partitioned would keep using the old CA.
// Only the way back needs no more than a quorum.
package rotation

import (
	"context"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
)

// applyTimeout is how long a node may take to catch up with the leader.
const applyTimeout = 5 * time.Second

// CA takes the steps of a rotation.
type CA struct {
	guard   *access.Guard
	configs *appconfig.Store
	applied fanout.Question[struct{}, struct{}]
}

// New must be called before the node starts.
func New(nodes *fanout.Nodes, router *consistency.Router, guard *access.Guard, configs *appconfig.Store) *CA {
	applied := fanout.Register(nodes, "ca-rotation", func(ctx context.Context, none struct{}) (struct{}, error) {
		if err := router.WaitConsistent(ctx); err != nil {
			return none, err
		}
		return none, guard.Undecryptable()
	})
	return &CA{guard, configs, applied}
}

// Take takes a step, and returns when all nodes have applied it.
func (c *CA) Take(ctx context.Context, step api.CAStep) error {
	if step != api.CAAbort {
		if err := c.awaitNodes(ctx, "nothing was changed, because a rotation of the CA needs all nodes"); err != nil {
			return err
		}
	}
	if step == api.CADrop || step == api.CANow {
		if err := c.configs.ConvertLegacy(ctx); err != nil {
			return fmt.Errorf("the old CA still protects configurations: %w", err)
		}
	}
	if err := c.guard.RotateCA(ctx, step); err != nil {
		return err
	}
	return c.awaitNodes(ctx, "the step is stored, but not every node has applied it")
}

func (c *CA) awaitNodes(ctx context.Context, consequence string) error {
	_, failures := c.applied.Gather(ctx, applyTimeout, struct{}{})
	if len(failures) == 0 {
		return nil
	}
	const hint = "all nodes must be up; see rollcall node list"
	return &api.Error{Code: api.CodeConflict, Text: fmt.Sprintf("%s: %v", consequence, failures[0].Err), Hint: hint}
}
