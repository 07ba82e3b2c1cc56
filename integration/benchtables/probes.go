//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
)

// probePlan returns overload scenes with instances that the nodes probe. They run only if -only selects them, because
// they need a network namespace in which the addresses of [probedIP] are local.
func probePlan() []measurement {
	of := func(name string, s scene) measurement {
		m := s.measurement(name)
		m.servers, m.run, m.probed = []string{rollcall}, s.runProbed, true
		m.figures = append(m.figures, figure{name + ": probes until the end of the scene", count})
		return m
	}
	return []measurement{
		of("probed start of 1,500, starved", scene{size: 1500, probed: true, starved: true}),
		of("probed blackout with 1,500", scene{size: 1500, probed: true, failure: blackout}),
	}
}

// probedIP replaces [memberIP], whose range is never probed.
func probedIP(service, member int) string { return fmt.Sprintf("10.18.%d.%d", service, member) }

// probing returns a Rollcall that serves and probes the addresses of [probedIP]. A node on loopback does neither.
func (s *server) probing() *server {
	changed := *s
	changed.settings = func(ports []int, k int) (args, env []string) {
		args, env = s.settings(ports, k)
		args[slices.Index(args, "--bind")+1] = "0.0.0.0"
		return append(args, "--advertise", "127.0.0.1", "--anonymous", "write", "--anonymous-from", "127.0.0.0/8,10.18.0.0/16"), env
	}
	return &changed
}

// runProbed runs the scene while the port of the instances is open. It fails unless the nodes probe them all eventually.
func (s scene) runProbed(ctx context.Context, c *cluster) ([]float64, error) {
	own, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(probedIP(0, 1), "0"))
	if err != nil {
		return nil, fmt.Errorf("%w; in a network namespace, run ip route add local 10.18.0.0/16 dev lo", err)
	}
	port, err := new(net.ListenConfig).Listen(ctx, "tcp", ":8080")
	if err := errors.Join(err, own.Close()); err != nil {
		return nil, err
	}
	defer func() { _ = port.Close() }()
	var probes atomic.Int64
	go func() {
		for conn, err := port.Accept(); err == nil; conn, err = port.Accept() {
			probes.Add(1)
			_ = conn.Close()
		}
	}()
	var inScene int64
	s.verify = func(ctx context.Context) error {
		inScene = probes.Load()
		return await(ctx, sceneLimit, func() error {
			if got, want := probes.Load(), int64(clusterSize*s.size); got < want {
				return fmt.Errorf("the instances have got %d of %d probes", got, want)
			}
			return nil
		})
	}
	values, err := s.run(ctx, c)
	return append(values, float64(inScene)), err
}
