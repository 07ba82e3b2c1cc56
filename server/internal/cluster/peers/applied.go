package peers

import (
	"context"
	"slices"
	"time"
)

// AwaitApplied waits until every node that may be serving has applied the Raft log as far as this node has. When ctx
// ends first, it returns the sorted names of the nodes that have not confirmed it. A node that has announced its
// shutdown is left out, because it catches up before it trusts its data again.
func (n *Operator) AwaitApplied(ctx context.Context) (lacking []string) {
	index := n.Persistent.AppliedIndex()
	for _, node := range n.Nodes() {
		if !node.Self {
			lacking = append(lacking, node.Name)
		}
	}
	for {
		lacking = slices.DeleteFunc(lacking, n.hasShutDown)
		states := n.askStates(ctx, lacking)
		lacking = slices.DeleteFunc(lacking, func(node string) bool { return states[node].GetAppliedIndex() >= index })
		if len(lacking) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return lacking
		case <-time.After(pollDelay / 4):
		}
	}
}

func (n *Operator) hasShutDown(node string) bool {
	m, known := n.Cluster.members.Get(node)
	return known && m.Leaving && !m.Alive
}
