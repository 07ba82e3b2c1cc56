package peers

import (
	"context"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/system/socket"
)

// portsInterval is the time between two tests of the gRPC ports of the peers.
const portsInterval = 10 * time.Second

// WatchGRPCPorts reports the peers whose HTTP port answers this node, while their gRPC port does not. A firewall may
// close both to other nodes, but clients that reach one also need the other.
func WatchGRPCPorts(ctx context.Context, log *problem.Reporter, nodes func() []api.NodeState) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(portsInterval):
		}
		blocked := make(map[problem.Subject]bool)
		for _, peer := range nodes() {
			if !peer.Self && peer.Ready && !accepts(ctx, peer.GRPCAddress) && accepts(ctx, peer.Address) {
				about := problem.Subject{Node: peer.Name}
				blocked[about] = true
				problem.GRPCBlocked.Raise(log, about, "peer", peer.Name, "address", peer.GRPCAddress)
			}
		}
		problem.GRPCBlocked.EndIf(log, func(about problem.Subject) bool { return !blocked[about] })
	}
}

// accepts reports whether a TCP connection to an address succeeds.
func accepts(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, portsInterval/5)
	defer cancel()
	conn, err := socket.DialTCP(ctx, address)
	return err == nil && conn.Close() == nil
}
