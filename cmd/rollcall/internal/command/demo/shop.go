package demo

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"rollcall/api"
	"rollcall/naming"
)

// The services of the shop. Each calls the next.
const (
	storefront = "storefront"
	orders     = "orders"
	inventory  = "inventory"
)

const (
	// replicas is the number of instances of each service. After three deregistrations Rollcall knows that an
	// application deregisters, and reports its crashes as a warning.
	replicas             = 3
	instanceRestartDelay = 2 * time.Second
	// configID is the configuration of orders. Its name is unusual for the reason of [nodeName].
	configID = "demo-orders.yaml"
)

// rollout has two addresses of the first instance of a service: before and after the rolling restart.
type rollout struct{ replaced, running string }

func instanceName(service string, n int) string { return fmt.Sprint(service, "-", n+1) }

// startShop publishes the configuration and deploys the services, which run until ctx ends.
func startShop(ctx context.Context, s *supervisor, nodes cluster) (map[string]rollout, error) {
	key := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: configID}
	if _, err := nodes.operator.ChangeConfig(ctx, key, api.ConfigChange{Content: new("timeout: 10s\n")}); err != nil {
		return nil, fmt.Errorf("publish %s: %w", configID, err)
	}
	services := []child{{Service: storefront, Callee: orders}, {Service: orders, Callee: inventory}, {Service: inventory}}
	done := make([]rollout, len(services))
	var deployments errgroup.Group
	for n, service := range services {
		service.Servers = nodes.servers
		deployments.Go(func() (err error) {
			done[n], err = deploy(ctx, s, service)
			return err
		})
	}
	err := deployments.Wait()
	return map[string]rollout{storefront: done[0], orders: done[1], inventory: done[2]}, err
}

// deploy starts the instances of a service, and then replaces one after another.
func deploy(ctx context.Context, s *supervisor, c child) (first rollout, err error) {
	var old []*process
	for n := range replicas {
		c.Name = instanceName(c.Service, n)
		if c.Service == orders { // a rollout selects addresses, so each stands for a machine of its own
			c.Host = fmt.Sprint("127.0.1.", n+1)
		}
		p, err := s.start(ctx, c)
		if err != nil {
			return first, err
		}
		old = append(old, p)
	}
	for n, previous := range old {
		next, err := replace(ctx, s, previous)
		if err != nil {
			return first, err
		}
		if n == 0 {
			first = rollout{replaced: previous.address, running: next.address}
			reserve(ctx, previous.address)
		}
	}
	return first, nil
}

// reserve keeps a restarted instance from getting an address that a suggestion calls gone. If the port is taken
// already, the demo still works.
func reserve(ctx context.Context, address string) {
	if listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address); err == nil {
		context.AfterFunc(ctx, func() { _ = listener.Close() })
	}
}

// replace starts a supervised successor of an instance, and then shuts that instance down gracefully.
func replace(ctx context.Context, s *supervisor, previous *process) (*process, error) {
	if err := previous.awaitAddress(); err != nil {
		return nil, err
	}
	next, err := s.start(ctx, previous.child)
	if err != nil {
		return nil, err
	}
	if err := next.awaitAddress(); err != nil {
		return nil, err
	}
	if err := previous.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return nil, fmt.Errorf("stop %s: %w", previous.Name, err)
	}
	<-previous.exited
	return next, s.keep(ctx, next, instanceRestartDelay)
}
