package registry

import (
	"cmp"
	"context"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

// Deregister removes what a connection has in a service. Of a batch only the instance at the
// key's ip and port is removed; a single instance is removed whatever its address. An instance
// in another cluster than the key's stays, unless the key names none. It is no error if there
// is nothing to remove.
func (r *Registry) Deregister(ctx context.Context, svc naming.ServiceKey, connection string, k naming.InstanceKey) error {
	p := consistency.Publication{Service: svc, Publisher: connection, Cause: consistency.CauseClient}
	return r.deregister(ctx, p, k)
}

// DeregisterAddress is Deregister for an instance that belongs to its ip:port, in every spelling.
func (r *Registry) DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error {
	if ephemeral {
		return r.deregisterAddress(ctx, svc, k, consistency.CauseClient)
	}
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	return r.router.Decide(ctx, consistency.ServiceScope(svc), func(tx *consistency.Tx) error {
		return r.deregisterPersistent(ctx, tx, svc, k, consistency.CauseClient)
	})
}

// deregisterAddress deregisters an ephemeral instance in each spelling of its address.
func (r *Registry) deregisterAddress(
	ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause,
) error {
	ctx = r.stamped(ctx)
	for _, ip := range naming.Spellings(r, svc, k.IP, k.Port) {
		k.IP = ip
		if err := r.deregisterAudited(ctx, svc, k, cause); err != nil {
			return err
		}
	}
	return nil
}

// deregisterSpelling deregisters one spelling of an address. Each has an owner of its own.
func (r *Registry) deregisterSpelling(
	ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause,
) error {
	if owner := r.cluster.Owner(k.Address()); owner != nil {
		if err := naming.CheckKey(svc); err != nil {
			return err
		}
		done, err := owner.Deregister(ctx, svc, k, cause)
		if done {
			return err
		}
		r.log.Debug("owner did not answer, deregistering here", "instance", k.Address(), "err", err)
	}
	return r.DeregisterForwarded(ctx, svc, k, cause)
}

// DeregisterForwarded is DeregisterAddress for a request that another node has forwarded.
func (r *Registry) DeregisterForwarded(
	ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause,
) error {
	p := consistency.Publication{
		Service: svc, Publisher: k.Address(), Heartbeats: true, Cause: cause, Actor: consistency.ActorOf(ctx),
	}
	return r.deregister(ctx, p, k)
}

func (r *Registry) deregister(ctx context.Context, p consistency.Publication, k naming.InstanceKey) error {
	if err := naming.CheckKey(p.Service); err != nil {
		return err
	}
	registered := r.clients.Registered(p.Service, p.Publisher)
	// An operation, because another request may change the rest of a batch meanwhile.
	p.Gone = selectedBy(k, registered)
	if len(p.Gone) == 0 && p.Heartbeats && r.logNoEffect(p.Service, k) {
		return nil
	}
	if len(registered) == 0 && k.IP != "" {
		// The client may have registered on an earlier connection, or at a node whose news has not arrived.
		p.Gone = []*naming.Registration{r.presumedInstance(p.Service, k)}
	}
	if len(p.Gone) == 0 {
		return nil
	}
	if err := r.router.PublishEphemeral(ctx, p); err != nil {
		return err
	}
	r.clients.Deregistered(p.Service, p.Publisher)
	// An ephemeral instance must be able to leave without a quorum.
	if err := r.dropOverrides(ctx, r.router.Direct(), p, true, p.Gone); err != nil {
		problem.Passing(r.log, "override stays until it expires", "service", p.Service.String(), "err", err)
	}
	return nil
}

// deregisterPersistent deregisters a persistent instance in each spelling of its address.
func (r *Registry) deregisterPersistent(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause,
) error {
	if err := tx.Include(consistency.ServiceScope(svc)); err != nil {
		return err
	}
	ctx = r.stamped(ctx)
	for _, ip := range naming.Spellings(r, svc, k.IP, k.Port) {
		k.IP = ip
		p := consistency.Publication{Service: svc, Publisher: k.Address(), Cause: cause, Actor: consistency.ActorOf(ctx)}
		gone := selectedBy(k, r.router.Store(false).Published(svc, p.Publisher)) // there are no persistent batches
		if len(gone) == 0 {
			if r.logNoEffect(svc, k) {
				continue
			}
			// An earlier attempt may have removed the instance, and failed before its records.
			gone = []*naming.Registration{r.presumedInstance(svc, k)}
		} else if err := r.publishPersistent(ctx, tx, p); err != nil {
			return err
		}
		r.dropVerdicts(ctx, tx, svc, gone)
		if err := r.dropOverrides(ctx, tx, p, false, gone); err != nil {
			return err
		}
	}
	return nil
}

// selectedBy returns the instances of a publisher that a deregistration removes; see [Registry.Deregister].
func selectedBy(k naming.InstanceKey, published []*naming.Registration) (gone []*naming.Registration) {
	for _, i := range published {
		otherBatchMember := len(published) > 1 && (i.IP != k.IP || i.Port != k.Port)
		otherCluster := k.Cluster != "" && i.Cluster != k.Cluster
		if !otherBatchMember && !otherCluster {
			gone = append(gone, i)
		}
	}
	return gone
}

// presumedInstance returns the key of the instance that a deregistration means if its publisher has none here.
func (r *Registry) presumedInstance(svc naming.ServiceKey, k naming.InstanceKey) *naming.Registration {
	if i, _ := r.holder(svc, k); i != nil {
		k = i.Key()
	}
	return &naming.Registration{Cluster: cmp.Or(k.Cluster, naming.DefaultCluster), IP: k.IP, Port: k.Port}
}

// ConnectionLost says that the gRPC connection of a publisher has closed; see
// [presence.Tracker.ConnectionLost].
func (r *Registry) ConnectionLost(publisher string, services []naming.ServiceKey, d presence.Disconnect) {
	r.clients.ConnectionLost(publisher, services, d)
}

// Supersede ends the registrations of lost connections whose clients have registered in another registry.
func (r *Registry) Supersede(ctx context.Context, svc naming.ServiceKey, moved []*naming.Registration) error {
	ended := consistency.Publication{Service: svc, Gone: moved, Cause: consistency.CauseRegisteredElsewhere}
	return r.router.PublishEphemeral(ctx, ended)
}
