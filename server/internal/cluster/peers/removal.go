package peers

import (
	"context"
	"errors"
	"time"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// remover removes a server from Raft; see raftstore.Store.
type remover interface {
	Remove(ctx context.Context, node string) error
}

// RemoveNode removes a dead node from Raft by its name or id, whichever node leads. The error is
// a *naming.InvalidError for a node that is alive or unknown, and ErrNoLeader without a majority.
// It blocks for ten seconds at most.
func (n *Operator) RemoveNode(ctx context.Context, node string) error {
	if n.Cluster == nil {
		return n.Persistent.Remove(ctx, node)
	}
	return remove(ctx, n.Persistent, n.Cluster.caller, node)
}

func remove(ctx context.Context, persistent remover, caller Caller, node string) error {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	for {
		err := persistent.Remove(ctx, node)
		redirect, ok := errors.AsType[*consistency.RedirectError](err)
		if !ok {
			return err
		}
		if err = removeOn(ctx, caller, redirect.Node, node); !errors.Is(err, consistency.ErrNoLeader) && !errors.Is(err, consistency.ErrUnreachable) {
			return err
		}
		select {
		case <-time.After(removalRetry):
		case <-ctx.Done():
			return err
		}
	}
}

// removeOn asks the leader to remove a node.
func removeOn(ctx context.Context, caller Caller, leader, node string) error {
	return caller.Call(ctx, leader, "Remove", &peerpb.RemoveRequest{Node: node}, new(peerpb.RemoveReply))
}
