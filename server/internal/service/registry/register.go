package registry

import (
	"context"
	"errors"
	"fmt"

	"rollcall/consistency"
	"rollcall/naming"
)

// Register makes an ephemeral instance everything that a connection has in a service.
func (r *Registry) Register(
	ctx context.Context, svc naming.ServiceKey, connection string, i *naming.Registration,
) error {
	p := consistency.Publication{Service: svc, Publisher: connection, Instances: []*naming.Registration{i}}
	return r.publish(ctx, p, true, false)
}

// RegisterBatch is Register for any number of instances.
func (r *Registry) RegisterBatch(
	ctx context.Context, svc naming.ServiceKey, connection string, instances []*naming.Registration,
) error {
	p := consistency.Publication{Service: svc, Publisher: connection, Instances: instances}
	if len(instances) == 0 { // nothing replaces them
		p.Cause = consistency.CauseClient
	}
	return r.publish(ctx, p, true, true)
}

// RegisterAddress registers an instance that belongs to no connection but to its ip:port. If it
// is ephemeral, it must send heartbeats from now on.
func (r *Registry) RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) error {
	if owner := r.cluster.Owner(i.Key().Address()); owner != nil && i.Ephemeral {
		if err := r.check(svc, i); err != nil {
			return err
		}
		ctx = r.stamped(ctx)
		done, err := owner.Register(ctx, svc, i)
		if done {
			return err
		}
		r.log.Debug("owner did not answer, registering here", "instance", i.Key().Address(), "err", err)
	}
	return r.RegisterForwarded(ctx, svc, i)
}

// RegisterForwarded is RegisterAddress for a request that another node has forwarded.
func (r *Registry) RegisterForwarded(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) error {
	p := consistency.Publication{
		Service: svc, Publisher: i.Key().Address(), Instances: []*naming.Registration{i}, Heartbeats: i.Ephemeral,
	}
	return r.publish(ctx, p, i.Ephemeral, false)
}

func (r *Registry) check(svc naming.ServiceKey, i *naming.Registration) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	return naming.CheckInstance(i, r.cfg.MetadataLimit)
}

func (r *Registry) publish(ctx context.Context, p consistency.Publication, ephemeral, batch bool) error {
	if err := naming.CheckKey(p.Service); err != nil {
		return err
	}
	published := make([]*naming.Registration, len(p.Instances))
	for n, i := range p.Instances {
		if err := naming.CheckInstance(i, r.cfg.MetadataLimit); err != nil {
			if batch {
				return elementError(n, err)
			}
			return err
		}
		published[n] = r.withGeneratedID(p.Service, i)
	}
	p.Instances = published
	if ephemeral {
		return r.registerEphemeral(ctx, p, batch)
	}
	return r.router.Decide(ctx, r.growthScope(p.Service), func(tx *consistency.Tx) error {
		return r.registerPersistent(ctx, tx, p)
	})
}

// registerEphemeral writes a valid publication. It judges by the data of this node, because it needs no leader.
func (r *Registry) registerEphemeral(ctx context.Context, p consistency.Publication, batch bool) error {
	st, kind := r.router.Stat(p.Service)
	if kind == naming.KindPersistent {
		return kindError(p.Service, "persistent", "ephemeral", batch)
	}
	p = withSharedTexts(p, st)
	if st.Settings != nil { // a service with a check has settings
		r.markChecked(p)
	}
	err := r.roomForInstances(p, st, r.router.Store(true).Published(p.Service, p.Publisher))
	if err != nil {
		return err
	}
	if p.Heartbeats {
		err = r.clients.Register(ctx, p)
	} else {
		err = r.router.PublishEphemeral(ctx, p)
	}
	if err != nil {
		return err
	}
	r.warnOfTimes(p.Service, p.Instances)
	return nil
}

// markChecked marks the instances whose cluster has a check. The store then keeps a new process out of traffic.
func (r *Registry) markChecked(p consistency.Publication) {
	for n, i := range p.Instances {
		if r.router.Checks(p.Service, i.Cluster) {
			p.Instances[n] = i.With(func(c *naming.Registration) { c.Starting = true })
		}
	}
}

// registerPersistent writes a valid publication.
func (r *Registry) registerPersistent(ctx context.Context, tx *consistency.Tx, p consistency.Publication) error {
	if r.awaitsRestore() { // callers would take it for the whole service, and the restore would drop it
		return errAwaitsRestore
	}
	st, kind := r.router.Stat(p.Service)
	if err := r.admitPersistent(ctx, tx, p.Service, kind); err != nil {
		return err
	}
	p = withSharedTexts(p, st)
	if err := r.roomForInstances(p, st, r.router.Store(false).Published(p.Service, p.Publisher)); err != nil {
		return err
	}
	if err := r.publishPersistent(ctx, tx, p); err != nil {
		return err
	}
	r.warnOfTimes(p.Service, p.Instances)
	r.probeAgain(ctx, tx, p.Service, p.Instances)
	return nil
}

// withSharedTexts makes a publication use the texts that its service keeps anyway.
func withSharedTexts(p consistency.Publication, st consistency.Stat) consistency.Publication {
	if st.Exists {
		p.Service = st.Key
	}
	shared := consistency.SharedMetadata{Last: st.Metadata}
	for n, i := range p.Instances {
		p.Instances[n] = shared.Of(i)
	}
	return p
}

// elementError names the element of a batch that was refused.
func elementError(n int, err error) error {
	var invalid *naming.InvalidError
	if !errors.As(err, &invalid) {
		return err
	}
	out := *invalid
	out.Element = fmt.Sprintf("instances[%d]", n)
	out.Text += " (" + out.Element + ")"
	return &out
}

// Publishes reports whether a connection has an instance in a service.
func (r *Registry) Publishes(connection string, svc naming.ServiceKey) bool {
	listed := len(r.router.Store(true).Published(svc, connection)) > 0 // this lookup does not wait for writers
	return listed || len(r.clients.Registered(svc, connection)) > 0
}
