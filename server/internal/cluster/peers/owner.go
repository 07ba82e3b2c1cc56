package peers

import (
	"context"
	"errors"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"rollcall/consistency"
	"rollcall/distro"
	"rollcall/naming"
	"rollcall/naming/namingpb"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// owner is another node that keeps the heartbeat timer of an HTTP client. It implements
// registry.Owner.
type owner struct {
	*Cluster
	node string
}

// ownerTimeout bounds a call to an owner. If it does not answer, this node serves the
// request, and the owner learns of the change by replication.
const ownerTimeout = time.Second

// changeReply is the answer of an owner to a change.
type changeReply interface {
	proto.Message
	GetChange() *peerpb.ChangeReply
}

// call makes a call to the owner and waits until this node shows the change. done is false if it may not: the caller
// then makes the change here too, which is harmless because both have the same stamp.
func (o owner) call(ctx context.Context, method string, request proto.Message, reply changeReply) (done bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	err = o.caller.Call(ctx, o.node, method, request, reply)
	if invalid := (*naming.InvalidError)(nil); errors.As(err, &invalid) {
		return true, err
	}
	if err != nil {
		return false, err
	}
	m := reply.GetChange()
	if member, _ := o.members.Get(o.node); member.Boot != m.GetBoot() { // it has just restarted
		return false, nil
	}
	mark := distro.Mark{Origin: distro.Origin{Node: m.GetNode(), Boot: m.GetBoot()}, Length: m.GetLength()}
	return o.ephemeral.Await(ctx, mark) == nil, nil
}

// stampOf returns the stamp of a request that is forwarded.
func stampOf(ctx context.Context) uint64 { return uint64(consistency.ArrivalOf(ctx).Stamp) }

// withStamp returns the context in which the owner serves such a request.
func withStamp(ctx context.Context, stamp uint64) context.Context {
	return consistency.WithArrival(ctx, consistency.Arrival{Stamp: naming.Stamp(stamp)})
}

// Register implements registry.Owner.
func (o owner) Register(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) (done bool, err error) {
	request := &peerpb.RegisterRequest{Service: namingpb.FromKey(svc), Instance: namingpb.FromInstance(i), Stamp: stampOf(ctx)}
	return o.call(ctx, "Register", request, new(peerpb.OwnedReply))
}

// Deregister implements registry.Owner.
func (o owner) Deregister(ctx context.Context, svc naming.ServiceKey, k naming.InstanceKey, cause consistency.Cause) (done bool, err error) {
	return o.call(ctx, "Deregister", &peerpb.DeregisterRequest{
		Service: namingpb.FromKey(svc), Ip: k.IP, Port: int32(k.Port), Cluster: k.Cluster,
		Cause: uint32(cause), Actor: consistency.ActorOf(ctx), Stamp: stampOf(ctx),
	}, new(peerpb.OwnedReply))
}

// Beat implements registry.Owner.
func (o owner) Beat(
	ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Registration,
) (answer naming.BeatAnswer, done bool, err error) {
	request := &peerpb.BeatRequest{Service: namingpb.FromKey(svc), Ip: ip, Port: int32(port), Stamp: stampOf(ctx)}
	if full != nil {
		request.Instance = namingpb.FromInstance(full)
	}
	reply := new(peerpb.BeatReply)
	if done, err = o.call(ctx, "Beat", request, reply); err != nil {
		return naming.BeatAnswer{}, done, err
	}
	return naming.BeatAnswer{Known: reply.GetKnown(), Interval: time.Duration(reply.GetIntervalMs()) * time.Millisecond}, true, nil
}

// Renew implements registry.Owner.
func (o owner) Renew(svc naming.ServiceKey, publisher string) {
	o.renewals.add(renewalKey{svc, publisher})
}

// Address implements registry.Owner.
func (o owner) Address() string {
	m, ok := o.members.Get(o.node)
	if !ok {
		m = o.members.Self()
	}
	return hostPort(m.IP, m.HTTPPort)
}

// renewals forwards heartbeats that this node has answered to the owners of their clients,
// many in one message.
type renewals struct {
	cluster *Cluster
	wakeCh  chan struct{} // signals that something is pending
	ctx     context.Context
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	mu      sync.Mutex
	pending map[renewalKey]time.Time // when the heartbeat came
	busy    map[string]bool          // owners with a message under way
}

type renewalKey struct {
	service   naming.ServiceKey
	publisher string
}

const (
	renewInterval = ownerTimeout / 10
	maxRenewals   = 5000 // in one message
)

func (r *renewals) init(c *Cluster) {
	r.cluster, r.wakeCh = c, make(chan struct{}, 1)
	r.pending, r.busy = make(map[renewalKey]time.Time), make(map[string]bool)
	r.ctx, r.cancel = context.WithCancel(context.Background())
}

// add notes a heartbeat that came now. It does not block.
func (r *renewals) add(k renewalKey) {
	r.mu.Lock()
	r.pending[k] = time.Now()
	r.mu.Unlock()
	r.wake()
}

func (r *renewals) wake() {
	select {
	case r.wakeCh <- struct{}{}:
	default:
	}
}

// run sends the heartbeats of each renewInterval until Close.
func (r *renewals) run() {
	var sends sync.WaitGroup
	defer sends.Wait()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.wakeCh:
		}
		select {
		case <-r.ctx.Done():
			return
		case <-time.After(renewInterval):
		}
		for node, keys := range r.take() {
			sends.Go(func() { r.send(node, keys) })
		}
	}
}

// take returns the heartbeats to send, by owner. If a message to an owner is under way,
// its next heartbeats wait. Those of clients that this node owns by now are dropped: the next
// one counts here.
func (r *renewals) take() map[string]map[renewalKey]time.Time {
	out := make(map[string]map[renewalKey]time.Time)
	r.mu.Lock()
	defer r.mu.Unlock()
	for k, at := range r.pending {
		node, self := r.cluster.ephemeral.Owner(k.publisher)
		if !self {
			if r.busy[node] || len(out[node]) >= maxRenewals {
				continue
			}
			if out[node] == nil {
				out[node] = make(map[renewalKey]time.Time)
			}
			out[node][k] = at
		}
		delete(r.pending, k)
	}
	for node := range out {
		r.busy[node] = true
	}
	return out
}

// send sends one message. After an error its heartbeats are pending again.
func (r *renewals) send(node string, keys map[renewalKey]time.Time) {
	ctx, cancel := context.WithTimeout(r.ctx, ownerTimeout)
	defer cancel()
	request := &peerpb.RenewRequest{Renewals: make([]*peerpb.Renewal, 0, len(keys))}
	for k, at := range keys {
		request.Renewals = append(request.Renewals, &peerpb.Renewal{
			Service: namingpb.FromKey(k.service), Publisher: k.publisher, AgoMs: time.Since(at).Milliseconds(),
		})
	}
	err := r.cluster.caller.Call(ctx, node, "Renew", request, new(peerpb.RenewReply))
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.busy, node)
	if err != nil {
		for k, at := range keys {
			if _, newer := r.pending[k]; !newer {
				r.pending[k] = at
			}
		}
	}
	if len(r.pending) > 0 {
		r.wake()
	}
}
