package instances

import (
	"context"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
)

// Probe has every node probe instances once, and returns the results by instance and node. A node
// probes only what its own store has, with the stored settings and through its address guard.
func (d *Directory) Probe(ctx context.Context, svc naming.ServiceKey, list []api.Instance) api.List[api.Probe] {
	s, _ := d.registry.Service(svc)
	question, longest := make([]checks.Instance, len(list)), time.Duration(0)
	for n := range list {
		question[n] = checks.Instance{Service: svc, InstanceKey: Key(&list[n])}
		longest = max(longest, checks.WithDefaults(s.ClusterOf(list[n].Cluster).Checker, d.registry.Switches()).Timeout)
	}
	answers, missing := d.probes.AskAll(ctx, longest+3*fanout.Timeout, question)
	out := api.List[api.Probe]{Items: []api.Probe{}, Missing: missing}
	for n, i := range list {
		for _, a := range answers {
			if n < len(a.Value) {
				p := a.Value[n]
				p.Address, p.Cluster, p.Type, p.Node = i.Address, i.Cluster, i.Health.Check, a.Node
				out.Items = append(out.Items, p)
			}
		}
	}
	out.Total = len(out.Items)
	return out
}

func (d *Directory) probeHere(ctx context.Context, list []checks.Instance) ([]api.Probe, error) {
	// The settings may have just changed. Without a leader, the stored ones are the newest.
	limited, cancel := context.WithTimeout(ctx, fanout.Timeout)
	_ = d.registry.AwaitConsistent(limited)
	cancel()
	out := make([]api.Probe, len(list))
	var probes panics.WaitGroup
	for n := range list {
		probes.Go(func() {
			begin := time.Now()
			r := d.checker.Probe(ctx, list[n:n+1])[0]
			out[n] = api.Probe{Result: r.Class.String(), Reason: r.Text, TookMs: time.Since(begin).Milliseconds()}
		})
	}
	probes.Wait()
	return out, nil
}
