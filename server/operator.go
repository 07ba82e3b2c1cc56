package server

import (
	"context"

	"rollcall/server/internal/cluster/backup"
	"rollcall/server/internal/monitor/process"

	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/peers"
	"rollcall/server/internal/frontend/grpcapi"
)

// operator joins the parts of a node that serve the operator calls of the HTTP front ends.
type operator struct {
	*peers.Operator
	*backup.Data
	*peers.Lifecycle
	*process.LogLevels
	*grpcapi.Server
	drains   fanout.Question[bool, bool]
	forPeers peers.Handlers // zero on a standalone node
}

// DrainNode starts or ends the drain of any node, and reports whether that has changed its state.
func (o operator) DrainNode(ctx context.Context, node string, on bool) (changed bool, err error) {
	return o.drains.Ask(ctx, 5*fanout.Timeout, node, on) // longer than a read, because a timeout leaves the outcome unknown
}

// Machine returns the load average and the used share of memory.
func (operator) Machine() (load, memory float64) { return peers.Machine() }

// certificate is the certificate that clients get from this node.
type certificate struct {
	tls      *access.TLS
	node, ip string
}

// Name returns the DNS name that clients with TLS must use; empty: they can use the IP address.
func (c certificate) Name() string { return c.tls.CertificateName(c.node, c.ip) }

// newOperator returns the operator calls. A clustered node also serves them to its peers.
func (n *Node) newOperator(u *useCases, clients *grpcapi.Server, levels *process.LogLevels) operator {
	nodes := &peers.Operator{
		Version: n.version, Address: n.cfg.address(), GRPCAddress: n.cfg.grpcAddress(),
		Persistent: n.persistent, Ephemeral: u.ephemeral, Cluster: u.cluster, DrainState: &n.drain,
		Registry: n.registry, Clients: clients, Checker: u.checker, Secrets: u.secrets.Status(n.guard, n.configs), Providers: u.providers,
		Certificate: n.certificate,
	}
	persistent := backup.NewStore(n.persistent, u.network, n.guard)
	var forPeers peers.Handlers
	if u.service != nil {
		balancer := peers.NewBalancer(clients, u.cluster, &n.drain, n.cfg.MoveRate)
		balancer.Store = n.persistent
		nodes.Balancer = balancer
		forPeers = peers.Handlers{
			Persistent: persistent, Registry: n.registry, Presence: n.presence, Ephemeral: u.ephemeral, Nodes: nodes,
			Subscribers: u.push, Balancer: balancer, Checker: u.checker, Questions: u.fanout,
		}
		n.lifecycle = peers.NewLifecycle(u.cluster, u.members, n.persistent, u.ephemeral, &n.drain, balancer, n.cfg.ShutdownTimeout, n.log.Logger)
	}
	drains := fanout.Register(u.fanout, "node.drain", func(_ context.Context, on bool) (bool, error) {
		changed := n.drain.Draining() != on
		return changed, n.lifecycle.Drain(on)
	})
	saved := backup.NewData(n.cfg.Node, persistent, u.cluster, u.vault)
	return operator{nodes, saved, n.lifecycle, levels, clients, drains, forPeers}
}
