package drain

import (
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/service/registry"
)

// Registry is the part of [registry.Registry] that a drain uses.
type Registry interface {
	AwaitConsistent(ctx context.Context) error
	ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo
	InstancesOfHost(namespace, ip string, port int, visible func(naming.ServiceKey) bool) []consistency.Datum
	Search(q naming.Search) []naming.ServiceKey
	Publishers(svc naming.ServiceKey) []naming.Published
	AbsentInstances(within naming.ServiceKey) []registry.AbsentInstance
	DisabledWithoutDrain(svc naming.ServiceKey, k naming.InstanceKey) bool
	Drain(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, until time.Time, reason string) (bool, error)
	Undrain(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) (bool, error)
}

// Instances selects registered instances; see instances.Directory.
type Instances interface {
	Select(svc naming.ServiceKey, f selection.Filter) (found []api.Instance, exists bool)
	Complete(ctx context.Context, svc naming.ServiceKey, list []api.Instance) (missing []string)
}

// Drainer drains instances anywhere in the cluster. Safe for concurrent use.
type Drainer struct {
	registry  Registry
	instances Instances
	waiter    *Waiter
}

// New returns a drainer.
func New(r Registry, instances Instances, waiter *Waiter) *Drainer {
	return &Drainer{registry: r, instances: instances, waiter: waiter}
}

// Await is [Waiter.Await] for the instances that a query names, within a key as in [Selection]. Without a service it waits for
// the visible ones that have or recently had such an instance. It writes nothing, so it can continue the wait of a drain, or
// follow a deregistration.
func (d *Drainer) Await(
	ctx context.Context, w *Wait, within naming.ServiceKey, q api.HoldersQuery, visible func(naming.ServiceKey) bool, timeout time.Duration,
) (api.Holders, error) {
	f, err := selection.Parse(api.InstanceFilter{Address: q.Address, Cluster: q.Cluster})
	if err != nil {
		return api.Holders{}, err
	}
	services := []naming.ServiceKey{within}
	if within.Name == "" {
		services, _ = d.candidates(Selection{Within: within, Filter: f})
		services = slices.DeleteFunc(services, func(svc naming.ServiceKey) bool { return visible != nil && !visible(svc) })
	}
	targetsIn := func(services []naming.ServiceKey) (named []Target) {
		for _, svc := range services {
			for _, at := range f.Addresses {
				for cluster := range strings.SplitSeq(q.Cluster, ",") {
					named = append(named, Target{Service: svc, IP: at.IP, Port: max(at.Port, 0), Cluster: strings.TrimSpace(cluster)})
				}
			}
		}
		return named
	}
	h := d.waiter.Await(ctx, w, targetsIn(services), timeout)
	if h.Complete {
		h.Caching, h.CachingMs = d.springCaches(w.recent)
	}
	h.UnknownAddress = h.Complete && !slices.ContainsFunc(services, func(svc naming.ServiceKey) bool {
		registered, _ := d.instances.Select(svc, f)
		return len(registered) > 0 || len(d.absentInstances(svc, f)) > 0
	})
	emptied := slices.DeleteFunc(services, func(svc naming.ServiceKey) bool { return !d.noneInTraffic(svc, nil) })
	if within.Name != "" {
		h.NoneInTraffic = len(emptied) > 0
		return h, nil
	}
	silent := len(h.SilentNodes) > 0 // such a node may have callers of any service, and would delay each request
	for n, svc := range emptied {
		if !silent {
			of := d.waiter.Holders(ctx, targetsIn(emptied[n:n+1])...)
			silent = len(of.SilentNodes) > 0
			if !silent && of.Acknowledged+of.Holding+of.Polling == 0 {
				continue
			}
		}
		h.Unserved = append(h.Unserved, api.ServiceNameOf(svc))
	}
	h.NoneInTraffic = len(h.Unserved) > 0
	return h, nil
}

// noneInTraffic reports whether a service has no instance in traffic besides the excepted ones.
func (d *Drainer) noneInTraffic(svc naming.ServiceKey, except map[naming.InstanceKey]bool) bool {
	serves := func(i *naming.Instance) bool { return traffic.Receives(i) && !except[i.Key()] }
	return !slices.ContainsFunc(d.registry.ServiceInfo(svc, naming.Filter{}).Hosts, serves)
}
