package registry

import (
	"context"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// Deregister removes what a connection has in a service. Of a batch only the instance at the
// key's ip and port is removed; a single instance is removed whatever its address. An instance
// in another cluster than the key's stays, unless the key names none. It is no error if there
// is nothing to remove.
func (r *Registry) Deregister(ctx context.Context, svc naming.ServiceKey, connection string, k naming.InstanceKey) error {
	return r.deregister(ctx, consistency.Publication{Service: svc, Publisher: connection, Cause: consistency.CauseClient}, true, k)
}

// DeregisterAddress is Deregister for an instance that belongs to its ip:port, in every spelling.
func (r *Registry) DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error {
	return r.deregisterAddress(ctx, svc, ephemeral, k, consistency.CauseClient)
}

func (r *Registry) deregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey, cause consistency.Cause) error {
	for _, ip := range naming.Spellings(r, svc, k.IP, k.Port) {
		k.IP = ip
		if err := r.deregisterAudited(ctx, svc, ephemeral, k, cause); err != nil {
			return err
		}
	}
	return nil
}

// deregisterSpelling deregisters one spelling of an address. Each has an owner of its own.
func (r *Registry) deregisterSpelling(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey, cause consistency.Cause) error {
	if owner := r.cluster.Owner(k.Address()); owner != nil && ephemeral {
		if err := naming.CheckKey(svc); err != nil {
			return err
		}
		done, err := owner.Deregister(ctx, svc, k, cause)
		if done {
			return err
		}
		r.log.Debug("owner did not answer, deregistering here", "instance", k.Address(), "err", err)
	}
	return r.DeregisterForwarded(ctx, svc, ephemeral, k, cause)
}

// DeregisterForwarded is DeregisterAddress for a request that another node has forwarded.
func (r *Registry) DeregisterForwarded(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey, cause consistency.Cause) error {
	p := consistency.Publication{Service: svc, Publisher: k.Address(), Heartbeats: ephemeral, Cause: cause, Actor: consistency.ActorOf(ctx)}
	return r.deregister(ctx, p, ephemeral, k)
}

func (r *Registry) deregister(ctx context.Context, p consistency.Publication, ephemeral bool, k naming.InstanceKey) error {
	svc := p.Service
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if !ephemeral {
		if err := r.AwaitConsistent(ctx); err != nil {
			return err
		}
	}
	var kept, gone []*naming.Instance
	published := r.router.Store(ephemeral).Published(svc, p.Publisher)
	for _, i := range published {
		sameAddress := i.IP == k.IP && i.Port == k.Port
		otherBatchMember := len(published) > 1 && !sameAddress
		otherCluster := k.Cluster != "" && i.Cluster != k.Cluster
		if otherBatchMember || otherCluster {
			kept = append(kept, i)
		} else {
			gone = append(gone, i)
		}
	}
	if len(published) == 0 && ephemeral && !p.Heartbeats {
		return r.deregisterOrphan(ctx, p, k)
	}
	if len(gone) == 0 {
		if p.Publisher != k.Address() { // a connection
			return nil
		}
		exists := r.logNoEffect(svc, k)
		if exists || len(published) > 0 || !ephemeral {
			return nil
		}
		// Another node may have taken the registration a moment ago.
		cluster := k.Cluster
		if cluster == "" {
			cluster = naming.DefaultCluster
		}
		p.Gone = []*naming.Instance{{Cluster: cluster, IP: k.IP, Port: k.Port}}
		return r.router.Publish(ctx, ephemeral, p)
	}
	if ephemeral {
		p.Gone = gone // an operation: another request may change the rest of a batch meanwhile
	} else {
		p.Instances = kept // there are no persistent batches
	}
	if err := r.router.Publish(ctx, ephemeral, p); err != nil {
		return err
	}
	r.clients.Deregistered(svc, p.Publisher)
	if !ephemeral {
		r.dropVerdicts(ctx, svc, gone)
	}
	if !r.cfg.KeepOverrides {
		r.dropOverrides(ctx, svc, gone, p.Cause)
	}
	return nil
}

// deregisterOrphan serves a client that has reconnected, and deregisters before it has registered again. The store ends
// the instance only if its former connection is lost.
func (r *Registry) deregisterOrphan(ctx context.Context, p consistency.Publication, k naming.InstanceKey) error {
	i, connected := r.holder(p.Service, k)
	if !connected {
		return nil
	}
	p.Gone = []*naming.Instance{i}
	// Only the node of the former connection may know yet that it is lost. A removal in its name has no effect
	// if it is still open.
	for _, d := range r.router.AtAddress(p.Service, i.IP, i.Port) {
		if d.Instance.Key() == i.Key() && r.mayPrecede(d, p.Publisher) {
			p.Publisher = d.Publisher
			break
		}
	}
	return r.router.Publish(ctx, true, p)
}

// mayPrecede reports whether an instance may have been registered by the client of a connection, at another node.
func (r *Registry) mayPrecede(d consistency.Datum, connection string) bool {
	atOtherNode := r.cfg.Node != "" && d.Version.Node != r.cfg.Node
	host := hostOf(connection)
	return atOtherNode && !d.Instance.IsCopy() && host != "" && hostOf(d.Publisher) == host
}

// hostOf returns the client's address in the ID of a connection, which is TIME_IP_PORT; empty for another publisher.
func hostOf(publisher string) string {
	if parts := strings.Split(publisher, "_"); len(parts) == 3 {
		return parts[1]
	}
	return ""
}

// dropOverrides removes the overrides of deregistered instances: a new process on the old
// address must not inherit them. If that cannot be written now, they expire. So does the
// override of a copy, whose instance may be moving here.
func (r *Registry) dropOverrides(ctx context.Context, svc naming.ServiceKey, gone []*naming.Instance, cause consistency.Cause) {
	if st, _ := r.router.Stat(svc); st.Overrides == 0 {
		return
	}
	for _, i := range gone {
		s, _ := r.router.ServiceAt(svc, i.Key())
		if i.IsCopy() || s.Overrides[i.Key()] == nil || s.Find(i.Key()) != nil { // another publisher still has it
			continue
		}
		if err := r.router.Update(ctx, consistency.Update{RecordKey: consistency.OverrideKey(svc, i.Key()), Delete: true, Cause: cause}); err != nil {
			problem.Passing(r.log, "override stays until it expires",
				"service", svc.String(), "instance", i.Key().Address(), "err", err)
		}
	}
}

// ConnectionLost says that the gRPC connection of a publisher has closed; see
// [presence.Tracker.ConnectionLost].
func (r *Registry) ConnectionLost(publisher string, services []naming.ServiceKey, moved bool) {
	r.clients.ConnectionLost(publisher, services, moved)
}

// Supersede ends the registrations of lost connections whose clients have registered in another registry.
func (r *Registry) Supersede(ctx context.Context, svc naming.ServiceKey, moved []*naming.Instance) error {
	ended := consistency.Publication{Service: svc, Gone: moved, Cause: consistency.CauseRegisteredElsewhere}
	return r.router.Store(true).Publish(ctx, ended)
}
