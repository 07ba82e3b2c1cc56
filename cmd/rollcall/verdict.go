package main

import (
	"fmt"
	"strings"

	"rollcall/api"
)

// The verdicts about a cluster.
const (
	healthy  = "ok"
	degraded = "degraded" // it does its job, but a node needs attention
	failing  = "failing"
)

// verdict judges a cluster as the node that answered sees it.
func verdict(nodes []api.NodeState) (word, why string) {
	var voters, answering, writable int
	var leaderless bool
	var sealed, impaired []string
	for _, n := range nodes {
		answers := n.Alive && n.Role != "unknown"
		if n.Voter {
			voters++
		}
		if n.Voter && answers {
			answering++
			if n.ReadOnly == "" {
				writable++
			}
		}
		if n.Self {
			leaderless = n.NoLeader != "" || n.Leader == "" && len(n.Secrets) == 0 // earlier versions report neither
		}
		if n.Undecryptable != "" {
			sealed = append(sealed, n.Name)
		}
		if !answers || !n.Ready || n.Stale || n.Unreachable != "" || len(n.Faults()) > 0 {
			impaired = append(impaired, n.Name)
		}
	}
	switch quorum := voters/2 + 1; {
	case leaderless && voters > 0 && answering < quorum:
		return failing, fmt.Sprintf("no quorum, %d of %d voting nodes answer; persistent writes fail", answering, voters)
	case leaderless:
		return failing, "no leader; persistent writes fail"
	case writable < answering && writable < quorum:
		return failing, fmt.Sprintf("%d of %d voting nodes can use their log; persistent writes fail", writable, voters)
	case len(sealed) > 0:
		return failing, strings.Join(sealed, ", ") + " cannot decrypt stored data"
	case len(impaired) > 0:
		return degraded, "the cluster has a quorum, but look at " + strings.Join(impaired, ", ")
	}
	return healthy, "the cluster has a quorum, and all nodes are ready"
}
