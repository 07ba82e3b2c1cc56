package server

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"rollcall/internal/system/pause"
	"rollcall/internal/text/textfile"
)

// This file has what a node does with --replicas-file, as a pod of a StatefulSet.

// replicasInterval is the time between two looks at the file.
const replicasInterval = 2 * time.Second

// AwaitSafeStop returns when the other nodes keep their quorum without this one, or when they stop too. Call it before
// Close. It returns at once without [Config].ReplicasFile, because only Kubernetes stops a node whatever the state of
// the others.
func (n *Node) AwaitSafeStop(ctx context.Context) {
	if n.cfg.ReplicasFile != "" && n.lifecycle != nil {
		n.lifecycle.AwaitSafeStop(ctx)
	}
}

// removeSurplus removes the stopped nodes that a scale-down has left, while this node leads.
func (n *Node) removeSurplus(ctx context.Context, op operator) {
	set, _ := splitOrdinal(n.cfg.Node)
	for pause.For(ctx, replicasInterval) {
		if term, _ := n.persistent.Leads(); term == 0 {
			continue
		}
		replicas, err := readReplicas(n.cfg.ReplicasFile)
		if err != nil { // the nodes then stay, and status reports them as dead
			n.log.Debug("read the number of replicas", "err", err)
			continue
		}
		for _, peer := range op.Nodes() {
			if prefix, ordinal := splitOrdinal(peer.Name); peer.Alive || prefix != set || ordinal < replicas {
				continue
			}
			err := op.RemoveNode(ctx, peer.Name)
			n.log.Info("removing a node after a scale-down", "peer", peer.Name, "replicas", replicas, "err", err)
		}
	}
}

func readReplicas(path string) (int, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return 0, fmt.Errorf("replicas-file: %w", err)
	}
	replicas, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil || replicas < 1 {
		return 0, fmt.Errorf("replicas-file has %.20q: it must have only the number of pods, such as 3", text)
	}
	return replicas, nil
}

// splitOrdinal splits the name of a pod, such as rollcall-2. The ordinal is 0 if the name has none.
func splitOrdinal(name string) (set string, ordinal int) {
	at := strings.LastIndexByte(name, '-') + 1
	ordinal, _ = strconv.Atoi(name[at:])
	return name[:at], ordinal
}
