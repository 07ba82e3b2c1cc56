package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/address"
	"rollcall/naming"
)

// Drain deregisters all ephemeral instances of the client, and blocks until no caller has them in its
// list. Subscriptions and persistent instances remain. If the server does not name the callers, as Nacos,
// Drain waits for [Config.DrainWait] instead. At the end of ctx the error names the remaining callers.
// Other errors are a [*ServerError] for a refused deregistration, [ErrClosed], and [ErrNotConnected] if the
// client was without its connection at some time. After an error, another call waits for the same instances.
func (c *Client) Drain(ctx context.Context) (err error) {
	if c.closing.Err() != nil {
		return fmt.Errorf("drain: %w", ErrClosed)
	}
	conn, r, endedCh := c.connector.current(), c.redo, make(chan error)
	r.mu.Lock()
	for svc, x := range r.items[kindRegistration] {
		for _, i := range slices.Concat(x.instances, x.acceptedInstances) {
			r.drained[svc] = append(r.drained[svc], i.Key().Address())
		}
	}
	services := len(r.drained)
	for svc, addresses := range r.drained {
		go func() { endedCh <- c.drain(ctx, conn, svc, slices.Compact(slices.Sorted(slices.Values(addresses)))) }()
	}
	r.mu.Unlock()
	for range services {
		err = errors.Join(err, <-endedCh)
	}
	return err
}

// drain deregisters from one service and waits for its callers. first is the connection at the start, or nil.
func (c *Client) drain(ctx context.Context, first connection, svc naming.ServiceKey, addresses []string) (held error) {
	if err := c.redo.register(ctx, svc, func([]naming.Instance) []naming.Instance { return nil }); err != nil {
		return fmt.Errorf("drain %s: deregister: %w", svc.Grouped(), err)
	}
	q := api.HoldersQuery{ServiceName: api.ServiceName{Namespace: svc.Namespace, Group: svc.Group, Service: svc.Name}, Address: strings.Join(addresses, ",")}
	for began, complete := time.Now(), (time.Time{}); c.closing.Err() == nil; {
		h, names, wait := api.Holders{}, []string{}, cmp.Or(c.cfg.DrainWait, 12*time.Second)
		err := c.request(ctx, func(ctx context.Context, conn connection) error {
			s := conn.state().server
			s.path = address.Server{Path: s.path}.Root()
			return c.call(ctx, s, http.MethodGet, "/rollcall/v1/holders", queryOf(q), &h)
		})
		for _, s := range h.Pending {
			names = append(names, s.IP+" "+s.App+" "+s.Agent+" at "+s.Node)
		}
		for _, p := range h.Pollers { // they cannot acknowledge, and count until their lists expire
			names, wait = append(names, p.IP+" "+p.App+" "+p.Agent+" at "+p.Node), h.Pollers[0].NextPoll.Sub(h.Pollers[0].LastPoll)*6/5
		}
		if h.Complete && complete.IsZero() {
			complete = time.Now() // later polls get a list without the addresses
		}
		switch own := c.local(svc, false); {
		case err != nil && ctx.Err() != nil && held != nil: // the answer before says more
		case err != nil && !final(err):
			held = err
		case err != nil && time.Since(began) < wait:
			held = fmt.Errorf("the server does not name the callers, and DrainWait (%v) has not passed", wait)
		case err == nil && (!h.Complete || (h.Polling > 0 || h.PollingMore) && time.Since(complete) < wait):
			held = fmt.Errorf("subscribers: %d, polling clients: %d %q, listing nodes %q, silent nodes %q", h.Holding, h.Polling, names, h.ListingNodes, h.SilentNodes)
		case own != nil && slices.ContainsFunc(own.Instances, func(i *naming.Instance) bool { return slices.Contains(addresses, i.Key().Address()) }):
			held = errors.New("the list of this client keeps an instance: see EmptyProtection, GracePeriod and the failover files")
		case first == nil || first.state().ctx.Err() != nil:
			return fmt.Errorf("drain %s: %w for some time: callers that lost their connection too may have the instances", svc.Grouped(), ErrNotConnected)
		default:
			c.redo.mu.Lock()
			defer c.redo.mu.Unlock()
			delete(c.redo.drained, svc)
			return nil
		}
		select {
		case <-time.After(min(10*time.Millisecond+time.Since(began)/2, 250*time.Millisecond)):
		case <-ctx.Done():
			return fmt.Errorf("drain %s: %w: %w", svc.Grouped(), held, context.Cause(ctx))
		}
	}
	return fmt.Errorf("drain %s: %w", svc.Grouped(), ErrClosed)
}
