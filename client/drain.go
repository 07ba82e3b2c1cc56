package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/text/address"
	"rollcall/naming"
)

// defaultDrainWait is explained at [Config.DrainWait].
const defaultDrainWait = 12 * time.Second

// Drain deregisters all ephemeral instances of the client, and blocks until no caller uses them. That includes
// their caches, which take 40 s for Java, and up to 3 min for a caller that was lost. Subscriptions and persistent
// instances remain. If the server does not name the callers, as Nacos, Drain waits for [Config.DrainWait] instead.
//
// The error names callers that remain at the end of ctx. Other errors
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
		waits = append(waits, &drainWait{client: c, svc: svc, addresses: addresses, began: time.Now()})
	}
	for pauses := (backoff{min: 10 * time.Millisecond, max: 250 * time.Millisecond}); ; {
		waits = slices.DeleteFunc(waits, func(w *drainWait) bool { return w.done(ctx) })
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
	began     time.Time // of the deregistration
	state     string    // of the wait on the server
	held      error     // why the wait goes on
}

var errOwnList = errors.New("the list of this client keeps an instance: see EmptyProtection, GracePeriod and the failover files")

// done asks the server once, and reports whether nobody is left to wait for.
func (w *drainWait) done(ctx context.Context) bool {
	c := w.client
	h, err := w.ask(ctx)
	wait := cmp.Or(c.cfg.DrainWait, defaultDrainWait)
	switch {
	case err == nil:
		w.held = callersOf(h)
	case ctx.Err() != nil && w.held != nil: // the previous answer says more
	case !final(err):
		w.held = err
	case time.Since(w.began) < wait:
		w.held = fmt.Errorf("the server does not name the callers, and DrainWait (%v) has not passed", wait)
	default:
		w.held = nil
	}
	drained := func(i *naming.Instance) bool { return slices.Contains(w.addresses, hostPort(i)) }
	if own := c.local(w.svc, false); own != nil && slices.ContainsFunc(own.Instances, drained) && !errors.Is(w.held, errOwnList) {
		w.held = errors.Join(w.held, errOwnList)
	}
	if w.held == nil && h.NoneInTraffic && h.Acknowledged > 0 {
		c.log.Warn("drained the last instance; callers that ignore an empty list keep it", "service", w.svc.Grouped())
	}
	return w.held == nil
}

// ask continues the wait on the server by one round.
func (w *drainWait) ask(ctx context.Context) (api.Holders, error) {
	name := api.ServiceNameOf(w.svc)
	query := api.HoldersQuery{ServiceName: name, Address: strings.Join(w.addresses, ",")}
	p, err := w.client.callOwnAPI(ctx, endpoint.WaitForHolders, query, api.Wait{Continue: w.state})
	if err != nil {
		return api.Holders{}, err
	}
	w.state = p.Continue
	return p.Holders, nil
}

// callOwnAPI calls an endpoint of Rollcall's own API at the connected server.
func (c *Client) callOwnAPI[Q, B, R any](
	ctx context.Context, e endpoint.Endpoint[Q, B, R], query Q, body B,
) (result R, err error) {
	var raw rawCall
	if raw.json, err = json.Marshal(body); err != nil {
		return result, fmt.Errorf("encode the request: %w", err)
	}
	err = c.request(ctx, func(ctx context.Context, conn connection) error {
		s := conn.state().server
		s.path = address.Server{Path: s.path}.Root()
		return c.call(ctx, s, e.Method, e.FullPath(), httpcall.Query(query), &raw)
	})
	if err != nil {
		return result, err
	}
	if err := json.Unmarshal(raw.Body, &result); err != nil {
		return result, fmt.Errorf("decode the answer to %s: %w", e, err)
	}
	return result, nil
}

// callersOf returns an error with the obstacles and the callers in an answer, nil if none is waited for.
func callersOf(h api.Holders) error {
	if h.Complete {
		return nil
	}
	var names, causes []string
	for _, s := range h.Pending {
		names = append(names, callerName(s.Caller))
	}
	for _, p := range h.Pollers {
		names = append(names, callerName(p.Caller))
	}
	for _, o := range h.Obstacles {
		if !o.Lasting {
			causes = append(causes, o.Text)
		}
	}
	return errors.New(strings.Join(append(causes, fmt.Sprintf("callers: %q", names)), "; "))
}

func callerName(c api.Caller) string { return c.IP + " " + c.App + " " + c.Agent + " at " + c.Node }

// hostPort returns the address of an instance for net.Dial and for Rollcall's API: IPv6 in brackets.
func hostPort(i *naming.Instance) string {
	return net.JoinHostPort(naming.WithoutBrackets(i.IP), strconv.Itoa(i.Port))
}
