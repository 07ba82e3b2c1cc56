package instances

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

// removal asks a node to deregister an instance of its gRPC connections.
type removal struct {
	Service  naming.ServiceKey
	Instance naming.InstanceKey
	Actor    string
}

// replicaPoll is how often Remove looks whether a removal by another node has arrived.
const replicaPoll = 5 * time.Millisecond

// Remove deregisters an instance of any kind, from all its publishers. When it returns nil, this node no
// longer lists those publications. It fails if the node of a gRPC connection does not answer.
func (d *Directory) Remove(ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, i *api.Instance) error {
	k := Key(i)
	if !i.Ephemeral {
		return d.registry.RemovePersistent(ctx, tx, svc, k)
	}
	before := d.publications(svc, k)
	overHTTP := func(p consistency.Datum) bool { return p.Publisher == k.Address() }
	if slices.ContainsFunc(before, overHTTP) {
		if err := d.registry.RemoveEphemeral(ctx, svc, k.Address(), k); err != nil {
			return err
		}
	}
	if connected := slices.DeleteFunc(slices.Clone(before), overHTTP); len(connected) > 0 {
		answers, _ := d.removals.AskAll(ctx, fanout.Timeout, removal{svc, k, consistency.ActorOf(ctx)})
		for _, p := range connected {
			if !slices.ContainsFunc(answers, func(a fanout.Answer[struct{}]) bool { return a.Node == p.Version.Node }) {
				// Only the origin of an entry can remove it.
				return &api.Error{
					Code: api.CodeUnavailable, Text: "node " + p.Version.Node + " has the connection of " + i.Address + " and has not confirmed the removal",
					Hint: "rollcall instance drain takes it out of traffic now; the instances of a dead node expire after the grace period",
				}
			}
		}
	}
	return d.awaitRemoval(ctx, svc, k, before)
}

// awaitRemoval waits until this node has none of the publications. A later registration does not count.
func (d *Directory) awaitRemoval(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, removed []consistency.Datum) error {
	ctx, cancel := context.WithTimeout(ctx, 3*fanout.Timeout)
	defer cancel()
	for {
		listed := slices.ContainsFunc(d.publications(svc, k), func(p consistency.Datum) bool {
			return slices.ContainsFunc(removed, func(old consistency.Datum) bool { return old.Key == p.Key && old.Version == p.Version })
		})
		if !listed {
			return nil
		}
		select {
		case <-time.After(replicaPoll):
		case <-ctx.Done():
			return fmt.Errorf("%s is still listed: %w", k.Address(), consistency.ErrUnknownOutcome)
		}
	}
}

func (d *Directory) removeHere(ctx context.Context, q removal) (struct{}, error) {
	ctx = consistency.WithActor(ctx, q.Actor)
	for _, p := range d.publications(q.Service, q.Instance) {
		if p.Version.Node != d.self || p.Publisher == q.Instance.Address() {
			continue
		}
		if err := d.registry.RemoveEphemeral(ctx, q.Service, p.Publisher, q.Instance); err != nil {
			return struct{}{}, err
		}
	}
	return struct{}{}, nil
}
