package peers

import (
	"context"
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/proto"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/naming/namingpb"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/service/checks"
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
	request, reply := new(peerpb.ProbeRequest), new(peerpb.ProbeReply)
	for _, i := range instances {
		request.Instances = append(request.Instances, &peerpb.ProbedInstance{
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
func (n *Operator) Checks(ctx context.Context, svc naming.ServiceKey) api.Checks {
	out := api.Checks{Checks: n.Checker.States(svc)}
	if n.Cluster == nil {
		return out
	}
	out.Silent = others(n.Cluster.members)
	callOthers(ctx, n.Cluster.members, n.Cluster.caller, pollInterval, "Checks", &peerpb.ChecksRequest{Service: namingpb.FromKey(svc)}, func(reply *peerpb.ChecksReply) {
		var more api.Checks
		if json.Unmarshal(reply.GetChecks(), &more) == nil {
			out.Checks = append(out.Checks, more.Checks...)
			out.Silent = slices.DeleteFunc(out.Silent, func(node string) bool { return node == reply.GetNode() })
		}
	})
	slices.SortFunc(out.Checks, checks.Compare)
	return out
}

func (s *Service) probe(ctx context.Context, q *peerpb.ProbeRequest) (proto.Message, error) {
	instances := make([]checks.Instance, len(q.GetInstances()))
	for n, i := range q.GetInstances() {
		k := naming.InstanceKey{Cluster: i.GetCluster(), IP: i.GetIp(), Port: int(i.GetPort())}
		instances[n] = checks.Instance{Service: i.GetService().Key(), InstanceKey: k}
	}
	reply := new(peerpb.ProbeReply)
	for _, r := range s.Checker.Probe(ctx, instances) {
		reply.Results = append(reply.Results, &peerpb.ProbeResult{Class: uint32(r.Class), Text: r.Text})
	}
	return reply, nil
}

func (s *Service) checks(_ context.Context, q *peerpb.ChecksRequest) (proto.Message, error) {
	b, err := json.Marshal(api.Checks{Checks: s.Checker.States(q.GetService().Key())})
	return &peerpb.ChecksReply{Node: s.Nodes.State().GetNode(), Checks: b}, err
}
