package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/text/address"
)

// undrainStep is the wait of one request. Between two of them the client can move to another server.
const undrainStep = 2 * time.Second

// Undrain blocks until the registered instances of the client have proved to work: they pass their health checks, all
// subscribers have them in traffic, and that still holds after minHealthy. It ends the drains that an operator has set
// for their addresses. Call it after the registrations, before the process reports that it is ready.
//
// The error names what is missing at the end of ctx, or the evidence against an instance. Nacos answers with a
// [*ServerError].
func (c *Client) Undrain(ctx context.Context, minHealthy time.Duration) error {
	addresses := c.redo.registeredAddresses()
	if len(addresses) == 0 {
		return errors.New("undrain: the client has no ephemeral instance: register one first")
	}
	q := api.UndrainQuery{Wait: undrainStep.String(), MinHealthy: minHealthy.String()}
	q.Namespace = c.cfg.Namespace
	q.Address = strings.Join(addresses, ",")
	var missing error
	for pauses := (backoff{min: 10 * time.Millisecond, max: time.Second}); c.closing.Err() == nil; {
		r, err := c.askUndrain(ctx, q)
		switch {
		case err == nil && r.Complete:
			return nil
		case err == nil && r.Failed():
			return fmt.Errorf("undrain: %w", obstaclesOf(r))
		case err == nil:
			missing = obstaclesOf(r)
		case ctx.Err() != nil: // the previous answer says more
			missing = cmp.Or(missing, err)
		case final(err):
			return fmt.Errorf("undrain: %w", err)
		default:
			missing = err
		}
		if !pauses.wait(ctx) {
			return fmt.Errorf("undrain: %w: %w", missing, context.Cause(ctx))
		}
	}
	return fmt.Errorf("undrain: %w", ErrClosed)
}

// askUndrain makes one request, which can take longer than [Config.CallTimeout].
func (c *Client) askUndrain(ctx context.Context, q api.UndrainQuery) (r api.UndrainResult, err error) {
	conn := c.connector.current()
	if conn == nil {
		return r, ErrNotConnected
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(conn.state().ctx, cancel)() // a server that hangs loses the connection
	s := conn.state().server
	s.path = address.Server{Path: s.path}.Root()
	raw := rawCall{long: true}
	e := endpoint.UndrainInstances
	if err := c.call(ctx, s, e.Method, e.FullPath(), httpcall.Query(q), &raw); err != nil {
		return r, err
	}
	if err := json.Unmarshal(raw.Body, &r); err != nil {
		return r, fmt.Errorf("decode the answer to %s: %w", e, err)
	}
	return r, nil
}

func obstaclesOf(r api.UndrainResult) error {
	var texts []string
	for _, o := range r.Obstacles {
		texts = append(texts, o.Text)
	}
	return errors.New(strings.Join(texts, "; "))
}

// registeredAddresses returns the sorted addresses of the ephemeral instances.
func (r *redoService) registeredAddresses() (addresses []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, x := range r.items[kindRegistration] {
		for _, i := range x.instances {
			addresses = append(addresses, hostPort(&i))
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}
