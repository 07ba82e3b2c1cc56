package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/address"
	"rollcall/naming"
)

// defaultDrainWait is explained at [Config.DrainWait].
const defaultDrainWait = 12 * time.Second

// Drain deregisters all ephemeral instances of the client, and blocks until no caller has them in its
// list. Subscriptions and persistent instances remain. If the server does not name the callers, as Nacos,
// Drain waits for [Config.DrainWait] instead.
//
// The error names callers that remain at the end of ctx, or left without acknowledging. Other errors
// are a [*ServerError] for a refused deregistration, [ErrClosed], and [ErrNotConnected] if the client was
// without its connection at some time. After an error, another call waits for the same instances.
func (c *Client) Drain(ctx context.Context) error {
	if c.closing.Err() != nil {
		return fmt.Errorf("drain: %w", ErrClosed)
	}
	conn, leaving := c.connector.current(), c.redo.leaving()
	var errs []error
	var waits []*drainWait
	for svc, addresses := range leaving {
		if err := c.RegisterBatch(ctx, svc, nil); err != nil {
			errs = append(errs, fmt.Errorf("drain %s: deregister: %w", svc.Grouped(), errors.Unwrap(err)))
			continue
		}
		waits = append(waits, &drainWait{client: c, svc: svc, addresses: addresses, began: time.Now(), pending: make(map[string]string)})
	}
	for pauses := (backoff{min: 10 * time.Millisecond, max: 250 * time.Millisecond}); ; {
		waits = slices.DeleteFunc(waits, func(w *drainWait) bool {
			done := w.done(ctx)
			if done && len(w.pending) > 0 {
				const text = "drain %s: callers left without acknowledging, and may still use their lists: %q"
				errs = append(errs, fmt.Errorf(text, w.svc.Grouped(), slices.Sorted(maps.Values(w.pending))))
			}
			return done
		})
		if len(waits) == 0 || !pauses.wait(ctx) || c.closing.Err() != nil {
			break
		}
	}
	for _, w := range waits {
		errs = append(errs, fmt.Errorf("drain %s: %w: %w", w.svc.Grouped(), w.held, cmp.Or(context.Cause(ctx), ErrClosed)))
	}
	if len(leaving) > 0 && (conn == nil || conn.state().ctx.Err() != nil) {
		errs = append(errs, fmt.Errorf("drain: %w for some time: callers that lost their connection too may have the instances", ErrNotConnected))
	}
	if len(errs) == 0 {
		c.redo.mu.Lock()
		defer c.redo.mu.Unlock()
		maps.DeleteFunc(c.redo.drained, func(svc naming.ServiceKey, _ []string) bool { return leaving[svc] != nil })
	}
	return errors.Join(errs...)
}

// leaving returns the addresses of the registered instances, and those of a Drain that has not succeeded.
func (r *redoService) leaving() map[naming.ServiceKey][]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for svc, x := range r.items[kindRegistration] {
		for _, i := range slices.Concat(x.instances, x.acceptedInstances) {
			if !slices.Contains(r.drained[svc], hostPort(&i)) {
				r.drained[svc] = append(r.drained[svc], hostPort(&i))
			}
		}
	}
	return maps.Clone(r.drained)
}

// drainWait waits for the callers of one service.
type drainWait struct {
	client    *Client
	svc       naming.ServiceKey
	addresses []string
	began     time.Time         // of the deregistration
	complete  time.Time         // since then no node and no subscriber has the addresses
	pending   map[string]string // names of subscribers by their id, until they are known to have acknowledged
	held      error             // why the wait goes on
}

// done asks the server once, and reports whether nobody has the addresses.
func (w *drainWait) done(ctx context.Context) bool {
	c := w.client
	name := api.ServiceName{Namespace: w.svc.Namespace, Group: w.svc.Group, Service: w.svc.Name}
	var h api.Holders
	err := c.getAPI(ctx, "holders", api.HoldersQuery{ServiceName: name, Address: strings.Join(w.addresses, ",")}, &h)
	if err == nil && h.Complete {
		err = w.confirm(ctx, name)
	}
	wait := cmp.Or(c.cfg.DrainWait, defaultDrainWait)
	switch {
	case err == nil:
		w.held = w.callers(h, wait)
	case ctx.Err() != nil && w.held != nil: // the previous answer says more
	case !final(err):
		w.held = err
	case time.Since(w.began) < wait:
		w.held = fmt.Errorf("the server does not name the callers, and DrainWait (%v) has not passed", wait)
	default:
		w.held = nil
	}
	drained := func(i *naming.Instance) bool { return slices.Contains(w.addresses, hostPort(i)) }
	if own := c.local(w.svc, false); w.held == nil && own != nil && slices.ContainsFunc(own.Instances, drained) {
		w.held = errors.New("the list of this client keeps an instance: see EmptyProtection, GracePeriod and the failover files")
	}
	if w.held == nil && h.NoneInTraffic && h.Acknowledged > 0 {
		c.log.Warn("drained the last instance; callers that ignore an empty list keep it", "service", w.svc.Grouped())
	}
	return w.held == nil
}

// confirm follows a complete answer. A pending subscriber has acknowledged if it is still subscribed; the
// server also stops counting one that it has dropped.
func (w *drainWait) confirm(ctx context.Context, name api.ServiceName) error {
	q := api.SubscribersQuery{ServiceName: name, Sort: api.SubscribersByAddress, Page: api.Page{Size: api.MaxPageSize}}
	for len(w.pending) > 0 {
		var page api.List[api.Subscriber]
		if err := w.client.getAPI(ctx, "subscribers", q, &page); err != nil {
			return err
		}
		for _, s := range page.Items {
			delete(w.pending, s.Client)
		}
		if q.After = page.Next; q.After == "" {
			break
		}
	}
	return nil
}

// getAPI queries a route of Rollcall's own API.
func (c *Client) getAPI(ctx context.Context, route string, query, into any) error {
	return c.request(ctx, func(ctx context.Context, conn connection) error {
		s := conn.state().server
		s.path = address.Server{Path: s.path}.Root()
		return c.call(ctx, s, http.MethodGet, "/rollcall/v1/"+route, queryOf(query), into)
	})
}

// callers returns an error that names the callers in an answer, nil if none has the addresses. Polling
// clients cannot acknowledge, and count until a list from before the deregistration has expired.
func (w *drainWait) callers(h api.Holders, expiry time.Duration) error {
	var names []string
	for _, s := range h.Pending {
		w.pending[s.Client] = callerName(s.Caller)
		names = append(names, callerName(s.Caller))
	}
	for _, p := range h.Pollers {
		names = append(names, callerName(p.Caller))
		expiry = p.NextPoll.Sub(p.LastPoll) * 6 / 5
	}
	if h.Complete && w.complete.IsZero() {
		w.complete = time.Now()
	}
	if h.Complete && (h.Polling == 0 && !h.PollingMore || time.Since(w.complete) >= expiry) {
		return nil
	}
	return fmt.Errorf("subscribers: %d, polling clients: %d %q, listing nodes %q, silent nodes %q", h.Holding, h.Polling, names, h.ListingNodes, h.SilentNodes)
}

func callerName(c api.Caller) string { return c.IP + " " + c.App + " " + c.Agent + " at " + c.Node }

// hostPort returns the address of an instance for net.Dial and for Rollcall's API: IPv6 in brackets.
func hostPort(i *naming.Instance) string {
	return net.JoinHostPort(naming.WithoutBrackets(i.IP), strconv.Itoa(i.Port))
}
