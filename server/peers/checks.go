package peers

import (
	"context"
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/proto"

	"rollcall/naming"
	"rollcall/naming/namingpb"
	"rollcall/server/checks"
	"rollcall/server/wire"
)

// Probes implements checks.Cluster. All instances of a host have the same node.
func (c *Cluster) Probes(ip string) bool {
	_, self := c.ephemeral.Owner(ip)
	return self
}

// Others implements checks.Cluster.
func (c *Cluster) Others() (nodes []string, quorum bool) {
	nodes = others(c.members)
	st, lead := c.persistent.State(), 0
	for _, s := range st.Servers {
		switch {
		case !s.Voter:
		case s.ID == st.ID || slices.Contains(nodes, s.Name):
			lead++
		default:
			lead--
		}
	}
	return nodes, lead > 0
}

// Probe implements checks.Cluster.
func (c *Cluster) Probe(ctx context.Context, node string, svc naming.ServiceKey, k naming.InstanceKey) checks.Result {
	reply := new(wire.ProbeReply)
	err := c.caller.Call(ctx, node, "Probe", &wire.ProbeRequest{Service: namingpb.FromKey(svc), Cluster: k.Cluster, Ip: k.IP, Port: int32(k.Port)}, reply)
	if err != nil || reply.GetClass() > uint32(checks.NoRoute) {
		return checks.Result{}
	}
	return checks.Result{Class: checks.Class(reply.GetClass()), Text: reply.GetText()}
}

// Checks returns what all nodes probe, sorted. An empty name selects all services of a namespace, an
// empty key all.
func (n *Operator) Checks(ctx context.Context, svc naming.ServiceKey) wire.Checks {
	out := wire.Checks{Checks: n.Checker.States(svc)}
	if n.Cluster == nil {
		return out
	}
	out.Silent = others(n.Cluster.members)
	callOthers(ctx, n.Cluster.members, n.Cluster.caller, pollInterval, "Checks", &wire.ChecksRequest{Service: namingpb.FromKey(svc)}, func(reply *wire.ChecksReply) {
		var more wire.Checks
		if json.Unmarshal(reply.GetChecks(), &more) == nil {
			out.Checks = append(out.Checks, more.Checks...)
			out.Silent = slices.DeleteFunc(out.Silent, func(node string) bool { return node == reply.GetNode() })
		}
	})
	slices.SortFunc(out.Checks, checks.Compare)
	return out
}

func (s *Service) probe(ctx context.Context, q *wire.ProbeRequest) (proto.Message, error) {
	r := s.Checker.Probe(ctx, q.GetService().Key(), naming.InstanceKey{Cluster: q.GetCluster(), IP: q.GetIp(), Port: int(q.GetPort())})
	return &wire.ProbeReply{Class: uint32(r.Class), Text: r.Text}, nil
}

func (s *Service) checks(_ context.Context, q *wire.ChecksRequest) (proto.Message, error) {
	b, err := json.Marshal(wire.Checks{Checks: s.Checker.States(q.GetService().Key())})
	return &wire.ChecksReply{Node: s.Nodes.State().GetNode(), Checks: b}, err
}
