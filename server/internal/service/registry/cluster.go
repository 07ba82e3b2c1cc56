package registry

import (
	"context"

	"rollcall/consistency"
	"rollcall/naming"
)

// Clock is the clock that the nodes share.
type Clock interface {
	// TimeMs returns milliseconds since 1970. They do not go back, not even from one node to
	// another or after a restart.
	TimeMs() int64
}

// Cluster is the registry's view of the other nodes.
type Cluster interface {
	Clock
	// Owner returns the node that keeps the heartbeat timer of an HTTP client; nil: this one.
	Owner(publisher string) Owner
	// Ready returns an error until this node has synced with its peers.
	Ready() error
	// Voting returns an error while the cluster could lose its majority if another node
	// were stopped, because this one has no vote yet.
	Voting() error
	// Leads returns the term in which this node leads the cluster while every node with
	// persistent data is alive and this one knows the ephemeral instances of all; otherwise 0.
	// Do not call it from a listener of a store.
	Leads() uint64
	// IsLeader reports whether this node is the Raft leader, also while other nodes are down.
	IsLeader() bool
}

// Owner takes the requests of an HTTP client that came to this node. done is false when its
// answer or its change did not arrive in time: then this node has to serve the request itself.
type Owner interface {
	Register(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) (done bool, err error)
	Deregister(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause) (done bool, err error)
	Beat(
		ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Registration,
	) (answer naming.BeatAnswer, done bool, err error)
	// Renew passes on a heartbeat that this node has answered. It does not block.
	Renew(svc naming.ServiceKey, publisher string)
	// Address returns host:port of the node's HTTP.
	Address() string
}

// Standalone is the Cluster of a node without others.
type Standalone struct{ Clock }

// Owner implements [Cluster].
func (Standalone) Owner(string) Owner { return nil }

// Ready implements [Cluster].
func (Standalone) Ready() error { return nil }

// Voting implements [Cluster].
func (Standalone) Voting() error { return nil }

// Leads implements [Cluster].
func (Standalone) Leads() uint64 { return 1 }

// IsLeader implements [Cluster].
func (Standalone) IsLeader() bool { return true }
