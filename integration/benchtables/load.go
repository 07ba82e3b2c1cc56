//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/internal/workload"
)

// connections is the number of clients of a load. Client k talks to node k modulo the number of nodes.
const connections = 200

// services is the services of a load, over which the clients spread their instances evenly.
type services struct {
	names     []string
	perClient int // instances, each in another service
	metadata  workload.Metadata
}

func newServices(n, perClient int) services {
	s := services{perClient: perClient, metadata: workload.Spring}
	prefix := uniqueName("bench")
	for k := range n {
		s.names = append(s.names, fmt.Sprint(prefix, "-", k))
	}
	return s
}

// springFleet returns 20,000 instances with two keys of metadata.
func springFleet() services { return newServices(1000, 100) }

// dubboFleet returns 50,000 instances with twenty keys.
func dubboFleet() services {
	s := newServices(2500, 250)
	s.metadata = workload.Dubbo
	return s
}

// register makes the nth call of client k, which is one process.
func (s services) register(all clients, k, n int) error {
	return all[k].change("registerInstance", s.of(k, n), clientIP(k), s.metadata(s.of(k, n), k))
}

// of returns the service of the nth call of client k. The calls go round the client's services.
func (s services) of(k, n int) string { return s.names[(k*s.perClient+n%s.perClient)%len(s.names)] }

// size returns the number of instances of each service.
func (s services) size() int { return connections * s.perClient / len(s.names) }

// verify returns an error unless every node lists all instances, with the weight.
func (s services) verify(ctx context.Context, c *cluster, weight float64) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(4 * len(c.nodes))
	for _, service := range s.names {
		for _, n := range c.nodes {
			g.Go(func() error { return n.lists(ctx, service, s.size(), weight) })
		}
	}
	return g.Wait()
}

// drive lets all clients make so many calls each, one after another. It stops at the first error.
func drive(ctx context.Context, calls int, call func(k, n int) error) error {
	g, stopped := errgroup.WithContext(ctx)
	for k := range connections {
		g.Go(func() error {
			for n := 0; n < calls && stopped.Err() == nil; n++ {
				if err := call(k, n); err != nil {
					return err
				}
			}
			return ctx.Err()
		})
	}
	return g.Wait()
}

type clients []client

func connectAll(ctx context.Context, nodes []*node) (clients, error) {
	all := make(clients, connections)
	err := drive(ctx, 1, func(k, _ int) (err error) {
		all[k], err = nodes[k%len(nodes)].connect()
		return err
	})
	if err != nil {
		all.close()
		return nil, err
	}
	return all, nil
}

func (all clients) close() {
	for _, c := range all {
		if c.Conn != nil {
			c.Close()
		}
	}
}

// cpuPerCall returns the microseconds that the nodes spend on each call of [drive], including the replication that
// follows the answers. The result counts only if verify succeeds at its first attempt.
func cpuPerCall(ctx context.Context, c *cluster, calls int, call func(k, n int) error, verify func() error) ([]float64, error) {
	before, err := awaitIdle(ctx, c, 1)
	if err != nil {
		return nil, err
	}
	if err := drive(ctx, calls, call); err != nil {
		return nil, err
	}
	after, err := awaitIdle(ctx, c, 2) // the peers delay their replication by up to a second
	if err != nil {
		return nil, err
	}
	if err := verify(); err != nil {
		return nil, fmt.Errorf("the nodes are idle, but: %w", err)
	}
	return []float64{float64((after - before).Microseconds()) / float64(calls*connections)}, nil
}

// awaitIdle waits for at least so many seconds, until the nodes have been nearly idle during the last one. It returns
// their CPU time.
func awaitIdle(ctx context.Context, c *cluster, seconds int) (time.Duration, error) {
	const idle, limit = 250 * time.Millisecond, 60
	last, _, err := c.usage()
	for second := 1; err == nil && second <= limit; second++ {
		if err := pause(ctx, time.Second); err != nil {
			return 0, err
		}
		var now time.Duration
		if now, _, err = c.usage(); err == nil && second >= seconds && now-last < idle {
			return now, nil
		}
		last = now
	}
	return 0, errors.Join(err, fmt.Errorf("the nodes did not become idle within %d s", limit))
}
