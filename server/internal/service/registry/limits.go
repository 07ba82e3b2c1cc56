package registry

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"rollcall/consistency"
	"rollcall/naming"
)

// Limits stop a faulty application before it exhausts the memory of the nodes. 0: no limit.
type Limits struct {
	Namespaces int // with services; and, apart from those, created ones
	Services   int // in a namespace
	Instances  int // in a namespace
	MetadataMB int // in a namespace
	Batch      int // instances in one request
}

// limit is the name of one of the Limits, as in its flag.
type limit string

const (
	limitNamespaces limit = "namespaces"
	limitServices   limit = "services"
	limitInstances  limit = "instances"
	limitMetadata   limit = "metadata-mb"
	limitBatch      limit = "batch"
)

// gauge is an amount with its limit.
type gauge struct {
	limit      limit
	used, most int
}

// gauges returns the usage of a namespace beside its limits.
func (l Limits) gauges(u consistency.Usage) [3]gauge {
	return [...]gauge{{limitServices, u.Services, l.Services}, {limitInstances, u.Instances, l.Instances}, {limitMetadata, u.Bytes, l.MetadataMB << 20}}
}

// exceeded returns the first limit that more data in a namespace would exceed, taken factor times;
// "" if there is none. An amount that does not grow exceeds nothing.
func (r *Registry) exceeded(namespace string, more consistency.Usage, factor int) limit {
	if more.Services <= 0 && more.Instances <= 0 && more.Bytes <= 0 {
		return ""
	}
	limits := r.cfg.Limits
	held, namespaces := r.usage(namespace)
	if held.Services == 0 && limits.Namespaces > 0 && namespaces >= factor*limits.Namespaces {
		return limitNamespaces
	}
	growth := limits.gauges(more)
	for n, g := range limits.gauges(held.Plus(more)) {
		if g.most > 0 && growth[n].used > 0 && g.used > factor*g.most {
			return g.limit
		}
	}
	return ""
}

// unseenWrites is the number of persistent writes that other nodes may have made, and this one has not applied yet.
const unseenWrites = 1000

// growthScope returns the scope of a decision that may add to a service. Near a limit, it depends on all services.
func (r *Registry) growthScope(svc naming.ServiceKey) consistency.Scope {
	unseen := consistency.Usage{Services: unseenWrites, Instances: unseenWrites, Bytes: unseenWrites << 10}
	if r.exceeded(svc.Namespace, unseen, 1) != "" {
		return consistency.Everything
	}
	if held, _ := r.usage(svc.Namespace); held.Services == 0 { // the limit of namespaces applies
		return consistency.Everything
	}
	return consistency.ServiceScope(svc)
}

// roomForInstances returns an error if a publication, which replaces the instances before, exceeds
// a limit. A client that returns through another connection is listed twice for a while, so such
// registrations may use twice the limits.
func (r *Registry) roomForInstances(
	p consistency.Publication, st consistency.Stat, before []*naming.Registration,
) error {
	if len(p.Instances) > len(before) {
		if err := r.checkBatch(len(p.Instances)); err != nil {
			return err
		}
	}
	more := consistency.Usage{Instances: len(p.Instances) - len(before)}
	if !st.Exists && len(p.Instances) > 0 {
		more.Services = 1
	}
	for _, i := range p.Instances {
		more.Bytes += consistency.MetadataBytes(i)
	}
	for _, i := range before {
		more.Bytes -= consistency.MetadataBytes(i)
	}
	l := r.exceeded(p.Service.Namespace, more, 1)
	if l == "" {
		return nil
	}
	newPublisher := len(before) == 0
	if newPublisher && r.exceeded(p.Service.Namespace, more, 2) == "" && r.isReregistration(p, st) {
		return nil
	}
	return r.refuse(l, p.Service.Namespace)
}

// maxSearched bounds the service in which isReregistration looks for listed instances. A larger one is the
// work of the faulty application, and each of its refusals could cost a scan of the service.
const maxSearched = 10_000

// isReregistration reports whether all instances of a publication are listed, or were lost a moment ago.
func (r *Registry) isReregistration(p consistency.Publication, st consistency.Stat) bool {
	listed := sync.OnceValue(func() (s naming.Service) {
		switch {
		case st.Instances > maxSearched:
		case len(p.Instances) == 1:
			s, _ = r.router.ServiceAt(p.Service, p.Instances[0].Key())
		default:
			s, _ = r.router.Service(p.Service)
		}
		return s
	})
	return !slices.ContainsFunc(p.Instances, func(i *naming.Registration) bool {
		return r.clients.RecentlyLost(p.Service, i.Key()) == nil && new(listed()).Find(i.Key()) == nil
	})
}

// checkBatch returns an error if a request has too many instances.
func (r *Registry) checkBatch(members int) error {
	most := r.cfg.Limits.Batch
	if most == 0 || members <= most {
		return nil
	}
	r.refusals.counts.WithLabelValues(string(limitBatch)).Inc()
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "instances", Rule: naming.RuleQuota, Text: fmt.Sprintf(
		"the batch has %d instances, the limit is %d: send fewer, or start the nodes with a larger --limit-batch", members, most)}
}

// freeOverrideBytes is more than an override needs for a weight and enabled. An operator can
// always take an instance out of traffic.
const freeOverrideBytes = 64

// roomForRecord returns an error if the update of a record of a service exceeds a limit.
func (r *Registry) roomForRecord(u consistency.Update) error {
	old := r.router.Record(u.RecordKey).Value
	value, err := u.Apply(old)
	if err != nil {
		return err
	}
	if u.Collection == consistency.CollectionOverrides && len(value) <= len(old)+freeOverrideBytes {
		return nil
	}
	more := consistency.Usage{Bytes: consistency.RecordBytes(u.RecordKey, value) - consistency.RecordBytes(u.RecordKey, old)}
	if st, _ := r.router.Stat(u.Service); !st.Exists {
		more.Services = 1
	}
	if l := r.exceeded(u.Service.Namespace, more, 1); l != "" {
		return r.refuse(l, u.Service.Namespace)
	}
	return nil
}

// set is [consistency.Tx.Set] for a record of a service, within the limits.
func (r *Registry) set(
	ctx context.Context, tx *consistency.Tx, k consistency.RecordKey, ifVersion *uint64, v any,
) error {
	fields, err := consistency.Fields(v)
	if err != nil {
		return err
	}
	return r.update(ctx, tx, consistency.Update{RecordKey: k, Set: fields, IfVersion: ifVersion})
}

// update is [consistency.Tx.Update] for a record of a service, within the limits.
func (r *Registry) update(ctx context.Context, tx *consistency.Tx, u consistency.Update) error {
	if err := r.roomForRecord(u); err != nil {
		return err
	}
	return tx.Update(ctx, u)
}

// roomForNamespace returns an error if no further namespace can be created.
func (r *Registry) roomForNamespace() error {
	most := r.cfg.Limits.Namespaces
	if most == 0 || len(r.router.Records(naming.ServiceKey{}, CollectionNamespaces)) < most {
		return nil
	}
	r.refusals.counts.WithLabelValues(string(limitNamespaces)).Inc()
	return &naming.InvalidError{Fault: naming.FaultValue, Field: "namespaceId", Rule: naming.RuleQuota, Text: fmt.Sprintf(
		"the limit of %d created namespaces is reached: remove some, or start the nodes with a larger --limit-namespaces", most)}
}
