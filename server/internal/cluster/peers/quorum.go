package peers

import (
	"cmp"
	"fmt"
	"strings"

	"rollcall/raftstore"
)

// leaderless returns why a store has no leader, or "". answers reports whether another server answers
// calls; a node that has its name and an empty disk is not that server.
func leaderless(s raftstore.State, answers func(raftstore.Server) bool) string {
	if s.Leader != "" && s.LastContact >= 0 && s.LastContact < contactTimeout {
		return ""
	}
	voters := 0
	var silent []string
	for _, server := range s.Servers {
		if !server.Voter {
			continue
		}
		if voters++; server.ID != s.ID && !answers(server) {
			silent = append(silent, cmp.Or(server.Name, server.ID))
		}
	}
	const effect = "persistent writes fail, ephemeral instances are served"
	switch quorum := voters/2 + 1; {
	case s.ReadOnly != nil && s.Leader != "":
		return "this node does not follow the leader, because it cannot write to its log"
	case voters == 0:
		return "no leader: this node is no member of a cluster yet; " + effect + ". Start all nodes of --bootstrap-expect, and check --join"
	case voters-len(silent) < quorum:
		return fmt.Sprintf("no quorum: %d of %d voting nodes are reachable and %d are needed; %s. Start or reconnect %s; "+
			"if their data is lost, see docs/operate/failures.md#recover-from-a-lost-majority",
			voters-len(silent), voters, quorum, effect, strings.Join(silent, ", "))
	}
	return "no leader: none is elected yet; " + effect + ". If this lasts, check the Raft ports and the disks of the nodes"
}
