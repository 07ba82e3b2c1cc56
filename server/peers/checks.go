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
func (c *Cluster) Probe(ctx context.Context, node string, instances []checks.Instance) []checks.Result {
	request, reply := new(wire.ProbeRequest), new(wire.ProbeReply)
	for _, i := range instances {
		request.Instances = append(request.Instances, &wire.ProbedInstance{
			Service: namingpb.FromKey(i.Service), Cluster: i.Cluster, Ip: i.IP, Port: int32(i.Port),
		})
	}
	results := make([]checks.Result, len(instances))
	if c.caller.Call(ctx, node, "Probe", request, reply) != nil || len(reply.GetResults()) != len(results) {
		return results
	}
	for n, r := range reply.GetResults() {
		if r.GetClass() <= uint32(checks.NoRoute) {
			results[n] = checks.Result{Class: checks.Class(r.GetClass()), Text: r.GetText()}
		}
	}
	return results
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
	instances := make([]checks.Instance, len(q.GetInstances()))
	for n, i := range q.GetInstances() {
		k := naming.InstanceKey{Cluster: i.GetCluster(), IP: i.GetIp(), Port: int(i.GetPort())}
		instances[n] = checks.Instance{Service: i.GetService().Key(), InstanceKey: k}
	}
	reply := new(wire.ProbeReply)
	for _, r := range s.Checker.Probe(ctx, instances) {
		reply.Results = append(reply.Results, &wire.ProbeResult{Class: uint32(r.Class), Text: r.Text})
	}
	return reply, nil
}

func (s *Service) checks(_ context.Context, q *wire.ChecksRequest) (proto.Message, error) {
	b, err := json.Marshal(wire.Checks{Checks: s.Checker.States(q.GetService().Key())})
	return &wire.ChecksReply{Node: s.Nodes.State().GetNode(), Checks: b}, err
}
