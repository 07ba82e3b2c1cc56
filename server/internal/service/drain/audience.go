package drain

import (
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/request/agent"
)

// audience stands for the callers that ask for the same clusters of a service.
type audience struct {
	Service  naming.ServiceKey
	Clusters string // comma-separated; empty: all
}

// includes returns the test whether the audience asks for a cluster. It reads the list once.
func (a audience) includes() func(cluster string) bool {
	named := make(map[string]bool)
	for name := range strings.SplitSeq(a.Clusters, ",") {
		named[strings.TrimSpace(name)] = true
	}
	return func(cluster string) bool { return a.Clusters == "" || named[cluster] }
}

// noteCallers adds the audiences that a service has at this node, and whether one of them has lost its last instance
// with the targets.
func (wr *Waiter) noteCallers(a *holdersAnswer, svc naming.ServiceKey, ts targets, subscriptions []push.Progress, polls []push.Poll) {
	if len(subscriptions)+len(polls) == 0 {
		return
	}
	own := make(map[string]bool) // frameworks subscribe to the service of their application
	var clusters []string        // of the targets
	for _, p := range wr.registry.Publishers(svc) {
		own[p.Client] = true
		if ts.match(p.Instance) {
			clusters = append(clusters, p.Instance.Cluster)
		}
	}
	audiences := make(map[audience][]api.Caller)
	add := func(clusters string, c push.Client, transport string) {
		key := audience{svc, strings.TrimSpace(clusters)}
		audiences[key] = append(audiences[key], callers.CallerOf(wr.node, c, transport))
	}
	for _, p := range subscriptions {
		if !own[p.ID] && !p.Dropped {
			add(p.Clusters, p.Client, p.Transport)
		}
	}
	for _, p := range polls {
		add(p.Clusters, p.Client, p.Transport)
	}
	for key, all := range audiences {
		a.Called = append(a.Called, key)
		listed := wr.registry.ServiceInfo(svc, naming.Filter{Clusters: key.Clusters}).Hosts
		concerned := key.Clusters == "" || slices.ContainsFunc(clusters, key.includes())
		if !concerned || slices.ContainsFunc(listed, traffic.Receives) {
			continue
		}
		a.Emptied = append(a.Emptied, svc)
		for _, c := range all {
			if len(listed) == 0 && agent.Of(c.Agent).IgnoresEmptyList {
				a.Ignoring = appendHolders(a.Ignoring, api.Subscriber{Caller: c, ServiceName: api.ServiceNameOf(svc)})
			}
		}
	}
}

// withoutLookups leaves out the scripts at the hosts of a service that have read its list only once. That is how a
// deployment checks its registration.
func (wr *Waiter) withoutLookups(svc naming.ServiceKey, polls []push.Poll) []push.Poll {
	if len(polls) == 0 {
		return nil
	}
	hosts := make(map[string]bool)
	for _, p := range wr.registry.Publishers(svc) {
		hosts[naming.CanonicalHost(p.Instance.IP)] = true
	}
	return slices.DeleteFunc(slices.Clone(polls), func(p push.Poll) bool {
		return hosts[naming.CanonicalHost(p.IP)] && !agent.IsSDK(p.Agent) && p.At.Sub(p.First) < time.Second
	})
}
