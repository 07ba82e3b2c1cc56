package peers

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/request/panics"
)

// survey has the states of the nodes that have answered one round of calls, by name.
type survey map[string]*peerpb.StateReply

// Survey asks all nodes for their present state and compares them. Unlike [Operator.Nodes], it never shows
// a node that has just stopped as alive and ready.
//
// The answers of one round are not simultaneous, so replicas that are being written differ. Survey repeats
// the round until those differences have gone, and reports the rest. It takes about pollInterval at most.
func (n *Operator) Survey(ctx context.Context) []api.NodeState {
	var names []string
	if n.Cluster != nil {
		names = others(n.Cluster.members)
	}
	deadline := time.Now().Add(pollInterval)
	first := n.askStates(ctx, names)
	earlier, latest := first, first
	for round := 0; ctx.Err() == nil && (round == 0 || time.Now().Before(deadline)); round++ {
		if len(behind(first, latest)) == 0 && !aheadOfLeader(earlier, latest) {
			break
		}
		select {
		case <-ctx.Done():
			continue
		case <-time.After(pollDelay):
		}
		earlier, latest = latest, n.askStates(ctx, slices.Collect(maps.Keys(latest)))
	}
	self := n.Persistent.State().Node
	nodes := n.nodesWith(latest[self], func(node string) *peerpb.StateReply { return latest[node] })
	addReplicas(nodes, slices.Collect(maps.Values(latest)))
	late := behind(first, latest)
	for k := range nodes {
		o := &nodes[k]
		o.Behind = late[o.Name]
		if s := earlier[o.Name]; s != nil && o.Role == string(raftstore.RoleFollower) {
			o.LastIndex = min(o.LastIndex, s.GetLastIndex()) // read before the leader's, so never above it without a fault
			o.AppliedIndex = min(o.AppliedIndex, o.LastIndex)
		}
	}
	return nodes
}

// askStates returns the state of this node, and of those named peers that answer.
func (n *Operator) askStates(ctx context.Context, names []string) survey {
	ctx, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	own := n.State()
	out := survey{own.GetNode(): own}
	var mu sync.Mutex
	var calls panics.WaitGroup
	for _, node := range names {
		if node == own.GetNode() {
			continue
		}
		calls.Go(func() {
			state := new(peerpb.StateReply)
			if n.Cluster.caller.Call(ctx, node, "State", &peerpb.StateRequest{}, state) == nil {
				mu.Lock()
				defer mu.Unlock()
				out[node] = state
			}
		})
	}
	calls.Wait()
	return out
}

// aheadOfLeader reports whether a follower had a longer Raft log than the leader has later.
func aheadOfLeader(earlier, later survey) bool {
	for _, leader := range later {
		for _, s := range earlier {
			if leader.GetRole() == string(raftstore.RoleLeader) && s.GetLastIndex() > leader.GetLastIndex() {
				return true
			}
		}
	}
	return false
}

// behind returns for each node the peers, sorted, whose ephemeral log was longer earlier than its replica is later.
func behind(earlier, later survey) map[string][]string {
	out := make(map[string][]string)
	for _, origin := range slices.Sorted(maps.Keys(earlier)) {
		for _, original := range earlier[origin].GetHoldings() {
			if original.GetNode() != origin || original.GetGone() != "" || original.GetLength() == 0 {
				continue
			}
			for node, s := range later {
				if !slices.ContainsFunc(s.GetHoldings(), func(h *peerpb.Holding) bool {
					return h.GetNode() == origin && h.GetBoot() == original.GetBoot() && h.GetLength() >= original.GetLength()
				}) {
					out[node] = append(out[node], origin)
				}
			}
		}
	}
	return out
}
