//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// replicationTime is the time limit for the instances that a scenario needs to reach all nodes.
const replicationTime = time.Minute

func (c *cluster) nodeOf(client int) *node { return c.nodes[client%len(c.nodes)] }

// fill registers the instances of all clients over gRPC, and waits until every node lists them.
func fill(ctx context.Context, c *cluster, s services) (clients, error) {
	all, err := connectAll(ctx, c.nodes)
	if err != nil {
		return nil, err
	}
	err = drive(ctx, s.perClient, func(k, n int) error { return s.register(all, k, n) })
	if err == nil {
		err = await(ctx, replicationTime, func() error { return s.verify(ctx, c, 1) })
	}
	if err != nil {
		all.close()
		return nil, err
	}
	return all, nil
}

// emptyMemory measures new processes.
func emptyMemory(_ context.Context, c *cluster) ([]float64, error) {
	_, megabytes, err := c.usage()
	return []float64{megabytes}, err
}

// memoryWith measures the nodes 3 s after each has returned all lists of a fleet.
func memoryWith(fleet func() services) scenario {
	return func(ctx context.Context, c *cluster) ([]float64, error) {
		all, err := fill(ctx, c, fleet())
		if err != nil {
			return nil, err
		}
		defer all.close()
		if err := pause(ctx, 3*time.Second); err != nil {
			return nil, err
		}
		return emptyMemory(ctx, c)
	}
}

func registerGRPC(fleet func() services) scenario {
	return func(ctx context.Context, c *cluster) ([]float64, error) {
		s := fleet()
		all, err := connectAll(ctx, c.nodes)
		if err != nil {
			return nil, err
		}
		defer all.close()
		return cpuPerCall(ctx, c, s.perClient,
			func(k, n int) error { return s.register(all, k, n) },
			func() error { return s.verify(ctx, c, 1) })
	}
}

func registerHTTP(ctx context.Context, c *cluster) ([]float64, error) {
	s := newServices(1000, 100)
	return cpuPerCall(ctx, c, s.perClient,
		func(k, n int) error { return c.nodeOf(k).register(ctx, instanceParams(s.of(k, n), clientIP(k))) },
		func() error { return s.verify(ctx, c, 1) })
}

func queryGRPC(ctx context.Context, c *cluster) ([]float64, error) {
	s := newServices(100, 5)
	all, err := fill(ctx, c, s)
	if err != nil {
		return nil, err
	}
	defer all.close()
	return cpuPerCall(ctx, c, 150, func(k, n int) error {
		instances, err := all[k].query(s.of(k, n))
		if err == nil && instances != s.size() {
			err = fmt.Errorf("a query returned %d instances instead of %d", instances, s.size())
		}
		return err
	}, func() error { return nil })
}

// heartbeat sends the short heartbeats that SDKs send after their first one.
func heartbeat(ctx context.Context, c *cluster) ([]float64, error) {
	s := newServices(100, 5)
	verify := func() error { return s.verify(ctx, c, 1) }
	err := drive(ctx, s.perClient, func(k, n int) error {
		return c.nodeOf(k).register(ctx, instanceParams(s.of(k, n), clientIP(k)))
	})
	if err == nil {
		err = await(ctx, replicationTime, verify)
	}
	if err != nil {
		return nil, err
	}
	return cpuPerCall(ctx, c, 100, func(k, n int) error {
		params := instanceParams(s.of(k, n), clientIP(k))
		params.Del("metadata")
		return c.nodeOf(k).expect(ctx, http.MethodPut, instancePath+"/beat", params, `"code":10200`)
	}, verify)
}

// writePersistent lets each client register one persistent instance again and again, each time with another weight.
// The instances have the address of a listener, because the servers check their health.
func writePersistent(ctx context.Context, c *cluster) ([]float64, error) {
	const writes = 25
	const concurrent = 32 // with more, Nacos runs out of connections for the requests that it forwards
	target, err := new(net.ListenConfig).Listen(ctx, "tcp", loopback(0))
	if err != nil {
		return nil, err
	}
	defer func() { _ = target.Close() }()
	go func() {
		for conn, err := target.Accept(); err == nil; conn, err = target.Accept() {
			_ = conn.Close()
		}
	}()
	ip, port, _ := net.SplitHostPort(target.Addr().String())
	s := newServices(connections, 1)
	params := func(k, n int) url.Values {
		return url.Values{
			"serviceName": {s.of(k, n)}, "ip": {ip}, "port": {port}, "ephemeral": {"false"}, "weight": {strconv.Itoa(n + 1)},
		}
	}
	inFlight := make(chan struct{}, concurrent)
	limited := func(method string, k, n int) error {
		inFlight <- struct{}{}
		defer func() { <-inFlight }()
		return c.nodeOf(k).expect(ctx, method, instancePath, params(k, n), "ok")
	}
	values, err := cpuPerCall(ctx, c, writes,
		func(k, n int) error { return limited(http.MethodPost, k, n) },
		func() error { return s.verify(ctx, c, writes) })
	if err != nil {
		return nil, err
	}
	// The checks must not go on during the next measurement.
	return values, drive(ctx, 1, func(k, n int) error { return limited(http.MethodDelete, k, n) })
}
