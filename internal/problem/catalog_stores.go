package problem

import (
	"log/slog"
	"time"
)

const (
	peerDelay      = 5 * time.Second  // gossip usually detects a crash sooner
	joinDelay      = 15 * time.Second // a node that starts or stops refuses others for a moment
	duplicateDelay = 30 * time.Second // after a crash, the last run of a node counts as alive for some seconds

	fixDataDirectory = "check the free space and the permissions of the data directory on {nodes}"
)

// The faults of a node's disk.
var (
	RaftStalled = define(Kind{
		Name: "raft-stalled", Code: "node-stalled", Delay: 3 * time.Second,
		Log: "the node cannot lead until it continues", Ended: "the node continues", Level: slog.LevelError,
		Text: "persistent data makes no progress on {nodes}[: {detail}]",
		Fix:  "check the disk of {nodes}; if it works, restart the node",
	})
	RaftReadOnly = define(Kind{
		Name: "raft-read-only", Code: "node-read-only", Unless: []string{"node-read-only"},
		Log: "persistent data is read-only", Ended: "persistent data is writable again", Level: slog.LevelError,
		Text: "persistent data is read-only on {nodes}[: {detail}]",
		Fix:  fixDataDirectory,
	})
	SnapshotFailed = define(Kind{
		Name: "snapshot-failed", Code: "write-failed", Unless: []string{"node-read-only"},
		Delay: time.Minute, // Raft refuses a snapshot while its members change
		Log:   "snapshot failed", Level: slog.LevelError,
		Text: "{nodes} cannot take a snapshot, so the Raft log keeps growing[: {detail}]",
		Fix:  fixDataDirectory,
	})
	LogNotShrunk = define(Kind{
		Name: "log-not-shrunk", Code: "write-failed", Unless: []string{"node-read-only"},
		Delay: time.Minute, // it needs snapshots
		Log:   "the space of the log was not returned to the disk", Level: slog.LevelError,
		Text: "{nodes} cannot shrink the Raft log[: {detail}]",
		Fix:  fixDataDirectory,
	})
	BootstrapFailed = define(Kind{
		Name: "bootstrap-failed", Code: "write-failed", Unless: []string{"node-read-only"},
		Log: "raft cluster was not created", Level: slog.LevelError,
		Text: "{nodes} cannot create the cluster[: {detail}]",
		Fix:  fixDataDirectory,
	})
	ClockUnsaved = define(Kind{
		Name: "clock-unsaved", Code: "write-failed", Unless: []string{"node-read-only"},
		Log:  "if this node restarts with another clock, clients may ignore changes for a while",
		Text: "{nodes} cannot store the time, so clients may ignore changes after a restart[: {detail}]",
		Fix:  fixDataDirectory + "; the write is repeated every minute",
	})
	InstancesUnsaved = define(Kind{
		Name: "instances-unsaved", Code: "write-failed", Unless: []string{"node-read-only"},
		Log:  "if all nodes crash, lists may be incomplete until clients have registered again",
		Text: "{nodes} cannot store the instances, so lists may be incomplete after a crash of all nodes[: {detail}]",
		Fix:  fixDataDirectory,
	})
	PeersUnsaved = define(Kind{
		Name: "peers-unsaved", Code: "write-failed", Unless: []string{"node-read-only"},
		Log:  "addresses of other nodes were not stored",
		Text: "{nodes} cannot store the addresses of the other nodes[: {detail}]",
		Fix:  fixDataDirectory,
	})
)

// unlessUnreachable returns the problems of a peer that does not answer, and further ones.
func unlessUnreachable(further ...string) []string {
	return append(further, "dead-voter", "node-down", "node-unreachable", "node-not-ready")
}

// The faults of replication.
var (
	FollowerLate = define(Kind{
		Name: "follower-late", Code: "node-lagging", Delay: peerDelay,
		Unless: unlessUnreachable("node-lagging", "node-no-leader", "node-read-only", "node-stalled"),
		Log:    "a node is behind with persistent data: check its disk and its network",
		Ended:  "a node has caught up with persistent data",
		Text:   "the persistent data of {subject} is {delay} behind the leader",
		Fix:    "check the disk and the network of {subject}",
	})
	RaftUnreached = define(Kind{
		Name: "raft-unreached", Code: "node-unreachable", Delay: peerDelay,
		Unless: unlessUnreachable("node-no-leader", "node-read-only", "node-stalled"),
		Log:    "raft does not reach a node", Ended: "raft reaches a node again",
		Text: "{subject} does not answer the leader {nodes} at its Raft port[: {detail}]",
		Fix:  "open the Raft port of {subject} for all nodes",
	})
	RaftTimeouts = define(Kind{
		Name: "raft-timeouts", Code: "setting", Log: "raft rejects its timeouts", Level: slog.LevelError,
		Text: "Raft rejects its timeouts on {nodes}, so elections may take longer[: {detail}]",
		Fix:  "restart {nodes}, and report the error",
	})
	ChangesUnsent = define(Kind{
		Name: "changes-unsent", Code: "nodes-disagree", Delay: peerDelay,
		Unless: unlessUnreachable("nodes-disagree"),
		Log:    "a node is alive, but changes do not reach it; check that its gossip port is open for TCP",
		Ended:  "changes reach a node again",
		Text:   "the ephemeral instances of {nodes} do not reach {subject}[: {detail}]",
		Fix:    "open the gossip port of {subject} for TCP",
	})
	PeerSilent = define(Kind{
		Name: "peer-silent", Code: "node-unreachable", Delay: peerDelay, Unless: unlessUnreachable("port-closed"),
		Log:   "node is alive but does not answer calls; check that its peer port is reachable",
		Ended: "node answers calls again",
		Text:  "{subject} does not answer {nodes} at its peer port[: {detail}]",
		Fix:   "open the peer port of {subject} for all nodes",
	})
	PeerPortClosed = define(Kind{
		Name: "peer-port-closed", Code: "port-closed", Log: "the service for other nodes has ended", Level: slog.LevelError,
		Text: "the peer port of {nodes} is closed[: {detail}]",
		Fix:  "restart {nodes}",
	})
)

// The faults of membership.
var (
	DuplicateID = define(Kind{
		Name: "duplicate-id", Code: "node-duplicate", Delay: duplicateDelay,
		Log: "two nodes have the same id: was a data directory copied?", Level: slog.LevelError,
		Text: "{other} and {peer} have the same ID, because a data directory was copied",
		Fix:  "stop the copy, and start it with an empty data directory",
	})
	DuplicateName = define(Kind{
		Name: "duplicate-name", Code: "node-duplicate", Delay: duplicateDelay, Log: "two nodes keep using one name",
		Text: "the nodes at {address} and {other} both have the name {subject}",
		Fix:  "stop one of them, or give it another `--node`; this warning ends 15 minutes later",
	})
	OtherCluster = define(Kind{
		Name: "other-cluster", Code: "other-cluster", Log: "a node of another cluster has the secret of this one",
		Text: "a node at {host} belongs to a second cluster with the same name and secret; clients may get outdated data",
		Fix: "find out which cluster has the current data; stop the nodes of the other one, move their data " +
			"directories away, and remove their addresses from the clients",
	})
	JoinUnanswered = define(Kind{
		Name: "join-unanswered", Code: "join-refused", Delay: joinDelay,
		Log:  "an address to join does not answer",
		Text: "{nodes} has not joined a cluster, and {subject} does not answer[: {detail}]",
		Fix:  "start the node there, open its gossip port for TCP and UDP, or correct `--join`",
	})
	JoinWrongPort = define(Kind{
		Name: "join-wrong-port", Code: "join-refused",
		Log:  "an address to join has the wrong port",
		Text: "{nodes} cannot join {subject}[: {detail}]",
		Fix:  "correct `--join` on {nodes}",
	})
	JoinOtherCluster = define(Kind{
		Name: "join-other-cluster", Code: "join-refused", Delay: joinDelay,
		Unless: []string{"other-cluster"},
		Log:    "an address to join belongs to another cluster",
		Text:   "{nodes} cannot join {subject}[: {detail}]",
		Fix:    "remove the address from `--join` on {nodes}, or stop the node there",
	})
	JoinWrongSecret = define(Kind{
		Name: "join-wrong-secret", Code: "join-refused", Delay: joinDelay,
		Log:  "a node refused this one",
		Text: "{nodes} cannot join {subject}[: {detail}]",
		Fix:  "give all nodes the same secret, or correct `--join` on {nodes}",
	})
)
