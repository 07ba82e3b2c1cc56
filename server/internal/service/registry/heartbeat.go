package registry

import (
	"context"

	"rollcall/naming"
)

// Beat takes a heartbeat of ip:port in a service. With full set, an instance that is not
// registered is registered from it; without, the answer is "not known".
func (r *Registry) Beat(
	ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Registration,
) (naming.BeatAnswer, error) {
	return r.beat(ctx, svc, ip, port, full, false)
}

// BeatForwarded is Beat for a heartbeat that another node has passed on.
func (r *Registry) BeatForwarded(
	ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Registration,
) (naming.BeatAnswer, error) {
	return r.beat(ctx, svc, ip, port, full, true)
}

func (r *Registry) beat(
	ctx context.Context, svc naming.ServiceKey, ip string, port int, full *naming.Registration, forwarded bool,
) (naming.BeatAnswer, error) {
	if err := naming.CheckKey(svc); err != nil {
		return naming.BeatAnswer{}, err
	}
	if full != nil {
		if err := r.check(svc, full); err != nil {
			return naming.BeatAnswer{}, err
		}
	}
	publisher := naming.Address(ip, port)
	if owner := r.cluster.Owner(publisher); owner != nil && !forwarded {
		// This node answers only for a healthy instance: a registration may be on its way
		// to it.
		if i := r.clients.Published(svc, publisher); i != nil && i.Healthy {
			r.clients.Forwarded(svc, publisher)
			owner.Renew(svc, publisher)
			return r.known(svc, i), nil
		}
		ctx = r.stamped(ctx) // it may register
		if answer, done, err := owner.Beat(ctx, svc, ip, port, full); done {
			return answer, err
		}
	}
	known, err := r.clients.Heartbeat(svc, publisher, 0)
	if err != nil {
		return naming.BeatAnswer{}, err
	}
	if known == nil && full != nil {
		if err := r.RegisterForwarded(ctx, svc, full); err != nil {
			return naming.BeatAnswer{}, err
		}
		known = full
	}
	if known == nil {
		return naming.BeatAnswer{Interval: r.beatInterval()}, nil
	}
	return r.known(svc, known), nil
}

// known returns the answer to a heartbeat of a registered instance.
func (r *Registry) known(svc naming.ServiceKey, i *naming.Registration) naming.BeatAnswer {
	return naming.BeatAnswer{Known: true, Interval: r.clients.Effective(svc, i).BeatInterval(r.beatInterval())}
}
