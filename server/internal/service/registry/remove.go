package registry

import (
	"context"
	"strconv"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// Remove deregisters an instance of either kind, unless a gRPC connection has it. Unlike
// DeregisterAddress it fails if that has no effect.
func (r *Registry) Remove(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) error {
	if err := naming.CheckKey(svc); err != nil {
		return err
	}
	if i, _ := r.holder(svc, k); i != nil && i.Ephemeral { // it needs no leader
		return r.remove(ctx, r.router.Direct(), svc, k)
	}
	return r.router.Decide(ctx, consistency.ServiceScope(svc), func(tx *consistency.Tx) error {
		return r.remove(ctx, tx, svc, k)
	})
}

func (r *Registry) remove(ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey) error {
	i, connected := r.holder(svc, k)
	switch {
	case i == nil:
		return &naming.InvalidError{
			Fault: naming.FaultInstanceUnknown, Field: "ip",
			Text: "instance not found: " + k.Address() + " in cluster " + k.Cluster + " of service " + svc.Grouped() + "; see rollcall instance list",
		}
	case connected:
		return r.connectedError(svc, i)
	case i.Ephemeral:
		return r.RemoveEphemeral(ctx, svc, k.Address(), k)
	}
	return r.RemovePersistent(ctx, tx, svc, k)
}

// RemoveEphemeral deregisters the instance of one publisher for an operator. For a gRPC connection, call it
// on the node of that connection.
func (r *Registry) RemoveEphemeral(
	ctx context.Context, svc naming.ServiceKey, publisher string, k naming.InstanceKey,
) (err error) {
	if publisher == k.Address() {
		err = r.deregisterAddress(ctx, svc, k, consistency.CauseOperator)
	} else {
		p := consistency.Publication{Service: svc, Publisher: publisher, Cause: consistency.CauseOperator, Actor: consistency.ActorOf(ctx)}
		err = r.deregister(ctx, p, k)
	}
	if err != nil {
		return err
	}
	r.logRemoval(ctx, svc, k)
	return nil
}

// RemovePersistent deregisters a persistent instance for an operator.
func (r *Registry) RemovePersistent(
	ctx context.Context, tx *consistency.Tx, svc naming.ServiceKey, k naming.InstanceKey,
) error {
	if err := r.deregisterPersistent(ctx, tx, svc, k, consistency.CauseOperator); err != nil {
		return err
	}
	r.logRemoval(ctx, svc, k)
	return nil
}

func (r *Registry) logRemoval(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey) {
	r.log.Info("instance removed", "namespace", svc.Namespace, "group", svc.Group, "service", svc.Name,
		"instance", k.Address(), "cause", consistency.CauseOperator, "actor", consistency.ActorOf(ctx))
}

// holder returns the instance with a key, nil if there is none, and whether a gRPC connection
// has registered it. A key without a cluster stands for any cluster.
func (r *Registry) holder(svc naming.ServiceKey, k naming.InstanceKey) (i *naming.Registration, connected bool) {
	for _, d := range r.router.AtAddress(svc, k.IP, k.Port) {
		if k.Cluster == "" || d.Instance.Cluster == k.Cluster {
			i, connected = d.Instance, connected || d.Publisher != d.Instance.Key().Address()
		}
	}
	return i, connected
}

// connectedError explains how to take an instance of a gRPC connection out of traffic, since it cannot be
// deregistered by others. Its detail is the address of this node.
func (r *Registry) connectedError(svc naming.ServiceKey, i *naming.Registration) error {
	err := instanceError(naming.FaultOther, naming.RuleReserved, "ip", svc, i.Key(),
		"has "+i.Key().Address()+" from a gRPC client, and only that client can deregister it: set enabled=false to take it out of traffic")
	err.Detail = r.cfg.Address
	return err
}

// logNoEffect logs why the deregistration of an address had no effect. It returns false if there is no
// instance. The paths of Nacos answer ok.
func (r *Registry) logNoEffect(svc naming.ServiceKey, k naming.InstanceKey) bool {
	i, connected := r.holder(svc, k)
	if i == nil {
		return false
	}
	why := "the instance has ephemeral=" + strconv.FormatBool(i.Ephemeral) + ", and the request must have it too"
	if connected {
		why = r.connectedError(svc, i).Error()
	}
	problem.Passing(r.log, "deregistration had no effect", "service", svc.String(), "instance", k.Address(), "err", why)
	return true
}
