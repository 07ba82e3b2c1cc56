package instances

import (
	"context"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

func isStarting(i api.Instance) bool { return i.Health.Cause == api.HealthStarting }

// resultsOfStarts returns why the last probe of each starting instance has not passed. Only its node knows that.
func (d *Directory) resultsOfStarts(ctx context.Context, svc naming.ServiceKey) map[naming.InstanceKey]string {
	answers, _ := d.starts.AskAll(ctx, fanout.Timeout, svc) // without an answer, the state has no details
	results := make(map[naming.InstanceKey]string)
	for _, a := range answers {
		for _, s := range a.Value {
			results[naming.InstanceKey{Cluster: s.Cluster, IP: s.IP, Port: s.Port}] = s.Reason
		}
	}
	return results
}

func (d *Directory) localStarts(_ context.Context, svc naming.ServiceKey) ([]api.CheckState, error) {
	isOther := func(s api.CheckState) bool { return s.State != api.CheckStarting }
	return slices.DeleteFunc(d.checker.States(svc), isOther), nil
}

// explainStart completes the health of a starting instance, and returns its message.
func explainStart(i *api.Instance, lastResult string) *api.Message {
	health := message.New("health.starting", "check", i.Health.Check, "detail", lastResult)
	i.Health.Since = i.Registered
	i.Health.Text = message.Text(health)
	i.Reason = reason(i)
	return health
}
