package drain

import (
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/protocol/traffic"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

// maxTargets bounds the product of the lists in a query of [Drainer.Await]. Each round sends all targets to every node.
const maxTargets = 100_000

// Registry is the part of [registry.Registry] that a drain uses.
type Registry interface {
	Decide(ctx context.Context, scope consistency.Scope, change func(*consistency.Tx) error) error
	ServiceInfo(svc naming.ServiceKey, f naming.Filter) *naming.ServiceInfo
	InstancesWhere(namespace string, match func(*naming.Registration) bool, visible naming.Visibility) []consistency.Datum
	Service(svc naming.ServiceKey) (naming.Service, bool)
	AbsentInstances(within naming.ServiceKey) []registry.AbsentInstance
	DisabledWithoutDrain(svc naming.ServiceKey, k naming.InstanceKey) bool
	Drain(
		ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey, o registry.DrainOptions,
	) (bool, error)
	Undrain(ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey) (bool, error)
}

// Instances selects registered instances; see instances.Directory.
type Instances interface {
	Select(svc naming.ServiceKey, f selection.Filter) (found []api.Instance, exists bool)
	Complete(ctx context.Context, svc naming.ServiceKey, list []api.Instance) (missing []string)
	Runs(ctx context.Context, svc naming.ServiceKey, i api.Instance, since time.Time) bool
	Examine(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) checks.Finding
	See(svc naming.ServiceKey, k naming.InstanceKey) instances.Sighting
}

// History knows the instances that have left; see history.Tracker.
type History interface {
	Departed(at func(ip string, port int) bool) map[naming.ServiceKey][]naming.InstanceKey
}

// Drainer drains instances anywhere in the cluster. Safe for concurrent use.
type Drainer struct {
	registry  Registry
	instances Instances
	history   History
	waiter    *Waiter
}

// New returns a drainer.
func New(r Registry, instances Instances, history History, waiter *Waiter) *Drainer {
	return &Drainer{registry: r, instances: instances, history: history, waiter: waiter}
}

// Await continues a wait for the instances that a query names, within a key as in [Selection]. Without a service it waits for
// the visible ones that have or recently had such an instance. It writes nothing, so it can follow a drain or a deregistration.
func (d *Drainer) Await(
	ctx context.Context, w *Wait, within naming.ServiceKey, q api.HoldersQuery, visible naming.Visibility, l Limits,
) (api.Holders, error) {
	f, err := selection.Parse(api.InstanceFilter{Address: q.Address, Cluster: q.Cluster})
	if err != nil {
		return api.Holders{}, err
	}
	services := []naming.ServiceKey{within}
	if within.Name == "" {
		services, _ = d.candidates(Selection{Within: within, Filter: f})
		services = only(services, visible)
	}
	if count := len(services) * len(f.Addresses) * (strings.Count(q.Cluster, ",") + 1); count > maxTargets {
		return api.Holders{}, naming.TooMany("address", count, "combinations with services and clusters", maxTargets)
	}
	s := Scope{Hosts: Selection{Within: within, Filter: f}.hosts()}
	for _, svc := range services {
		for _, at := range f.Addresses {
			for cluster := range strings.SplitSeq(q.Cluster, ",") {
				s.Targets = append(s.Targets, Target{Service: svc, IP: at.IP, Port: max(at.Port, 0), Cluster: strings.TrimSpace(cluster)})
			}
		}
	}
	h := d.await(ctx, w, s, l, visible)
	h.NoneInTraffic = len(h.Unserved) > 0 || within.Name != "" && d.noneInTraffic(within, nil)
	h.UnknownAddress = h.Holding == 0 && len(h.UnknownNodes) == 0 && !slices.ContainsFunc(services, func(svc naming.ServiceKey) bool {
		registered, _ := d.instances.Select(svc, f)
		return len(registered) > 0 || len(d.absentInstances(svc, f)) > 0
	})
	if h.UnknownAddress { // and the answer must not show whether a hidden service has it
		h.Obstacles = slices.DeleteFunc(h.Obstacles, func(o api.Obstacle) bool { return o.Code == "stop.hidden-services" })
		h.SafeToStop = false
		h.Obstacles = append(h.Obstacles, lasting(message.New("stop.unknown-address"), "check the address"))
	}
	return h, nil
}

// Continue continues the wait of a drain. The caller must be allowed to read its services.
func (d *Drainer) Continue(ctx context.Context, w *Wait, visible naming.Visibility, l Limits) api.Holders {
	return d.await(ctx, w, *w.Drain, l, visible)
}

// noneInTraffic reports whether a service has no instance in traffic besides the excepted ones.
func (d *Drainer) noneInTraffic(svc naming.ServiceKey, except map[naming.InstanceKey]bool) bool {
	serves := func(i *naming.Registration) bool { return traffic.Receives(i) && !except[i.Key()] }
	return !slices.ContainsFunc(d.registry.ServiceInfo(svc, naming.Filter{}).Hosts, serves)
}
