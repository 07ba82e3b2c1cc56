package peers

import (
	"rollcall/api"
	"rollcall/internal/problem/message"
)

// checkStops decides for each node of a cluster whether it is safe to stop: it is drained, its clients have left, and the
// others keep a quorum without it. Other drained nodes do not count for that, because they may be stopped too.
func checkStops(nodes []api.NodeState) {
	voters, staying := 0, 0
	stays := func(n *api.NodeState) bool {
		return n.Voter && n.Answers() && !n.Draining && n.ReadOnly == "" && n.NoLeader == "" && !n.Stale
	}
	for k, n := range nodes {
		voters += len(n.FormerVoters)
		if n.Voter {
			voters++
		}
		if stays(&nodes[k]) {
			staying++
		}
	}
	for k := range nodes {
		n, others := &nodes[k], staying
		if !n.Answers() {
			continue
		}
		if stays(n) {
			others--
		}
		if n.Voter && others <= voters/2 {
			text := message.New("stop.quorum", "count", others, "voters", voters)
			n.Obstacles = append(n.Obstacles, message.Obstacle(text, "start or undrain the other nodes first: see rollcall node list"))
		}
		if clients := n.Connections + n.Moving; n.Draining && clients > 0 {
			text := message.New("stop.clients", "node", n.Name, "count", clients)
			n.Obstacles = append(n.Obstacles, message.Obstacle(text, "a client stays if it has no other node's address"))
		}
		// A state in which the node is ready is older than its drain.
		n.SafeToStop = n.Draining && !n.Ready && len(n.Obstacles) == 0
	}
}
