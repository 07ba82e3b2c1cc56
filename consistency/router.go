package consistency

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"

	"rollcall/naming"
)

// Router selects the store of published instances by their kind and joins both stores on
// read. Records belong to the persistent store, which only a [Tx] writes. Safe for concurrent use.
type Router struct {
	records
	ephemeral  Store
	persistent Persistent
	deciding   [scopeSlots]atomic.Bool // by scope; see [Router.try]
}

// records are the reads that only the persistent store has.
type records interface {
	Record(k RecordKey) Record
	Records(svc naming.ServiceKey, collection string) []Record
}

// NewRouter returns a router over the two stores.
func NewRouter(ephemeral Store, persistent Persistent) *Router {
	return &Router{records: persistent, ephemeral: ephemeral, persistent: persistent}
}

// Store returns the store for instances of the kind.
func (r *Router) Store(ephemeral bool) Reader {
	if ephemeral {
		return r.ephemeral
	}
	return r.persistent
}

// PublishEphemeral publishes ephemeral instances; see [Store.Publish].
func (r *Router) PublishEphemeral(ctx context.Context, p Publication) error {
	return r.ephemeral.Publish(ctx, p)
}

// Service joins what both stores hold of a service. ok is false when neither
// holds anything. Where both have one address, the persistent instance is shown. The result lacks what
// overrides and verdicts say about earlier processes; see [naming.Override.For].
func (r *Router) Service(k naming.ServiceKey) (s naming.Service, ok bool) {
	p, okP := r.persistent.Service(k)
	e, okE := r.ephemeral.Service(k)
	switch {
	case !okE:
		return p, okP
	case !okP:
		return e, okE
	}
	dropEnded(&p, &e)
	if len(p.Instances) == 0 {
		p.Instances = e.Instances
		return p, true
	}
	rows := slices.Concat(p.Instances, e.Instances)
	slices.SortStableFunc(rows, func(a, b *naming.Registration) int { return a.Key().Compare(b.Key()) })
	p.Instances = slices.CompactFunc(rows, func(a, b *naming.Registration) bool { return a.Key() == b.Key() })
	return p, true
}

// dropEnded reduces the overrides and verdicts of a service to what applies to the instances of the ephemeral store.
func dropEnded(s, ephemeral *naming.Service) {
	for k, o := range s.Overrides {
		n, listed := ephemeral.Index(k)
		if !listed {
			continue
		}
		s.Overrides[k] = o.For(ephemeral.Instances[n], ephemeral.LifeAt(n))
		if s.Overrides[k] == nil {
			delete(s.Overrides, k)
		}
	}
	maps.DeleteFunc(s.Verdicts, func(k naming.InstanceKey, v *naming.Verdict) bool {
		n, listed := ephemeral.Index(k)
		return listed && v.Process != "" && v.Process != ephemeral.LifeAt(n).Process(ephemeral.Instances[n])
	})
}

// Checks reports whether an operator has set a check for the ephemeral instances of a cluster.
func (r *Router) Checks(svc naming.ServiceKey, cluster string) bool {
	s, _ := r.persistent.ServiceAt(svc, naming.InstanceKey{Cluster: cluster})
	return s.Clusters[cluster] != nil && s.Clusters[cluster].Checks(true)
}

// Stat joins the facts of both stores. Kind is the kind of instances that the service accepts now.
func (r *Router) Stat(k naming.ServiceKey) (st Stat, kind naming.Kind) {
	p, e := r.persistent.Stat(k), r.ephemeral.Stat(k)
	st = Stat{
		Exists: p.Exists || e.Exists, Instances: p.Instances + e.Instances, Overrides: p.Overrides, Settings: p.Settings,
		Bytes: p.Bytes + e.Bytes, Doubts: p.Doubts + e.Doubts, Named: p.Named + e.Named,
		Key: e.Key, Metadata: e.Metadata, IP: e.IP,
	}
	if !e.Exists {
		st.Key, st.Metadata, st.IP = p.Key, p.Metadata, p.IP
	}
	switch {
	case p.Instances > 0:
		kind = naming.KindPersistent
	case e.Instances > 0:
		kind = naming.KindEphemeral
	case p.Settings != nil:
		kind = p.Settings.Kind
	}
	return st, kind
}

// Services joins the keys of both stores, sorted; see [Store.Services].
func (r *Router) Services(namespace string) []naming.ServiceKey {
	p, e := r.persistent.Services(namespace), r.ephemeral.Services(namespace)
	switch {
	case len(p) == 0:
		return e
	case len(e) == 0:
		return p
	}
	out := slices.Concat(p, e)
	slices.SortFunc(out, naming.ServiceKey.Compare)
	return slices.Compact(out)
}

// Watch adds a receiver of the changes of both stores, which call it concurrently; see [Store.Watch].
func (r *Router) Watch(fn func(Change)) {
	r.persistent.Watch(fn)
	r.ephemeral.Watch(fn)
}

// Listen adds a listener to both stores; see [Store.Listen].
func (r *Router) Listen(fn func(ServiceChanged)) {
	r.persistent.Listen(fn)
	r.ephemeral.Listen(fn)
}

// WaitConsistent waits for persistent data; see [Persistent]. A caller that goes on to write uses [Router.Decide].
func (r *Router) WaitConsistent(ctx context.Context) error { return r.persistent.WaitConsistent(ctx) }

// Ready returns nil once both stores are ready, else the reasons why not.
func (r *Router) Ready() error {
	return errors.Join(r.persistent.Ready(), r.ephemeral.Ready())
}
