package client_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// many is the number of registrations and subscriptions of a crowd.
const many = 50

// crowd is a client with many registrations and another one with a subscription to each. The
// grace period is longer than the test, so that every removal is an error, however long the
// providers need to reconnect.
type crowd struct {
	t         *testing.T
	providers *client.Client
	consumers *client.Client
	watchers  []*watcher
}

func name(n int) naming.ServiceKey { return svc(fmt.Sprintf("service-%d", n)) }

func newCrowd(t *testing.T, cfg client.Config) *crowd {
	t.Helper()
	cfg.GracePeriod = time.Hour
	c := &crowd{t: t, providers: dial(t, cfg), consumers: dial(t, cfg)}
	ctx := bounded(t)
	var wg sync.WaitGroup
	errs := make([]error, many)
	for n := range many {
		w := newWatcher(t)
		c.watchers = append(c.watchers, w)
		wg.Go(func() {
			if errs[n] = c.providers.Register(ctx, name(n), host(n)); errs[n] == nil {
				_, errs[n] = c.consumers.Subscribe(ctx, name(n), naming.Filter{}, w.take)
			}
		})
	}
	wg.Wait()
	require.NoError(t, errors.Join(errs...))
	return c
}

// recovers requires that the server gets all instances again.
func (c *crowd) recovers() {
	c.t.Helper()
	began := time.Now()
	var err error
	require.Eventually(c.t, func() bool { err = c.atServer(); return err == nil }, soon, 50*time.Millisecond, "%v", &err)
	c.t.Logf("recovered after %v", time.Since(began).Round(time.Millisecond))
}

// atServer queries the server of the providers with a client of its own.
func (c *crowd) atServer() error {
	address := c.providers.Server()
	if address == "" {
		return client.ErrNotConnected
	}
	cfg := configOf(c.t, address)
	cfg.ConnectWait = 100 * time.Millisecond // the server may have stopped
	fresh, err := client.New(c.t.Context(), cfg)
	if err != nil {
		return err
	}
	defer func() { require.NoError(c.t, fresh.Close()) }()
	for n := range many {
		list, err := fresh.Instances(c.t.Context(), name(n), naming.Filter{})
		if err != nil {
			return err
		}
		if len(list.Instances) != 1 {
			return fmt.Errorf("service %d has %v", n, addresses(list.Instances))
		}
	}
	return nil
}

// configOf returns settings for one address.
func configOf(t *testing.T, address string) client.Config {
	t.Helper()
	cfg := config(t)
	cfg.Servers = []string{address}
	return cfg
}

// works requires that subscribers still receive changes, and have seen no removal.
func (c *crowd) works() {
	c.t.Helper()
	for n := 0; n < many; n += many / 5 {
		extra := host(1000 + n)
		require.NoError(c.t, c.consumers.Register(bounded(c.t), name(n), extra))
		c.watchers[n].await(host(n), extra)
	}
	for _, w := range c.watchers {
		require.Zero(c.t, w.removals())
	}
}

func TestStory_DroppedConnections(t *testing.T) {
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		c := newCrowd(t, configIn(t, mode, node))
		for range 2 {
			node.Drop()
			c.recovers()
		}
		c.works()
	})
}

func TestStory_RestartedServer(t *testing.T) {
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		c := newCrowd(t, configIn(t, mode, node))
		for range 2 {
			node.Stop(t)
			require.Eventually(t, func() bool { return c.providers.Status() == client.Down }, soon, time.Millisecond)
			list, err := c.consumers.Instances(bounded(t), name(7), naming.Filter{})
			require.NoError(t, err)
			require.Len(t, list.Instances, 1, "the last list remains")
			node.Restart(t)
			c.recovers()
		}
		c.works()
	})
}

func TestStory_FrozenServer(t *testing.T) {
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		c := newCrowd(t, impatient(configIn(t, mode, node)))
		node.Freeze()
		require.Eventually(t, func() bool { return c.providers.Status() == client.Down && c.consumers.Status() == client.Down }, soon, time.Millisecond)
		node.Thaw()
		c.recovers()
		c.works()
	})
}

func TestStory_FailoverToAnotherServer(t *testing.T) {
	eachMode(t, func(t *testing.T, mode client.Mode) {
		one, two := clienttest.Start(t), clienttest.Start(t)
		cfg := impatient(configIn(t, mode, one, two))
		two.Stop(t) // the servers share no data, so both clients must use the same one
		c := newCrowd(t, cfg)
		two.Restart(t)
		one.Stop(t)
		c.recovers()
		require.Equal(t, two.Addr(), c.providers.Server())
		one.Restart(t)
		two.Freeze()
		c.recovers()
		require.Equal(t, one.Addr(), c.providers.Server())
		c.works()
		two.Thaw()
	})
}

func TestStory_MovedAtTheServersRequest(t *testing.T) {
	one, two := clienttest.Start(t), clienttest.Start(t)
	two.Stop(t)
	c := newCrowd(t, config(t, one, two))
	two.Restart(t)
	one.Move(two)
	require.Eventually(t, func() bool { return c.providers.Server() == two.Addr() && c.consumers.Server() == two.Addr() }, soon, time.Millisecond)
	c.recovers()
	require.Eventually(t, func() bool { return one.Connections() == 0 }, soon, time.Millisecond)
	two.Move(nil)
	require.Eventually(t, func() bool { return c.providers.Server() == one.Addr() && c.consumers.Server() == one.Addr() }, soon, time.Millisecond)
	c.recovers()
	one.Move(one) // to itself means to any other one
	require.Eventually(t, func() bool { return c.providers.Server() == two.Addr() }, soon, time.Millisecond)
	c.recovers()
	c.works()
}

func TestStory_MoveWithoutAnotherServer(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	c := dial(t, config(t, node))
	w := subscribed(t, c, svc("s"), naming.Filter{})
	node.Move(nil)
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	w.await(host(1))
	require.Equal(t, 1, node.Connections())
}

func TestClient_ReconnectsWhenTheConnectionIsUnknown(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	cfg.HealthInterval = 50 * time.Millisecond
	c := dial(t, cfg)
	w := subscribed(t, c, svc("s"), naming.Filter{})
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	w.await(host(1))
	node.Answer(wire.TypeHealthCheck, 1, 301)
	require.Eventually(t, func() bool { return node.Calls(wire.TypeServerCheck) == 2 }, soon, time.Millisecond)
	require.NoError(t, c.Register(bounded(t), svc("s"), host(2)))
	w.await(host(1), host(2))
	require.Zero(t, w.removals())
}

func TestClient_StormOfUnknownConnections(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	cfg.BackoffMin, cfg.BackoffMax = 20*time.Millisecond, 200*time.Millisecond
	c := dial(t, cfg)
	node.Answer(wire.TypeInstance, 1<<30, 301)
	began := time.Now()
	errCh := make(chan error, 1)
	go func() { errCh <- c.Register(bounded(t), svc("s"), host(1)) }()
	require.Eventually(t, func() bool { return node.Calls(wire.TypeServerCheck) > 10 }, soon, time.Millisecond)
	requirePauses(t, node, began, cfg)
	node.Answer("", 0, 0)
	require.NoError(t, <-errCh)
}

// requirePauses requires that the client pauses between its connections: few short pauses, and
// then on average a quarter of the longest one.
func requirePauses(t *testing.T, node *clienttest.Node, began time.Time, cfg client.Config) {
	t.Helper()
	connections := node.Calls(wire.TypeServerCheck)
	require.LessOrEqual(t, connections, 10+int(time.Since(began)/(cfg.BackoffMax/4)))
}

func TestClient_BusyAndStartingServers(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	cfg.ConnectTimeout = time.Hour // -401 ends a connection that is older
	c := dial(t, cfg)
	for _, code := range []int{300, 503, -401, 500} {
		node.Answer(wire.TypeInstance, 3, code)
		require.NoError(t, c.Register(bounded(t), svc(fmt.Sprintf("s%d", code)), host(1)), "%d is retried", code)
	}
	require.Equal(t, 1, node.Calls(wire.TypeServerCheck), "on the same connection")
}

func TestClient_InterruptedDeregistrationIsCompleted(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	c := dial(t, config(t, node))
	w := subscribed(t, dial(t, config(t, node)), svc("s"), naming.Filter{})
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	w.await(host(1))
	calls := node.Calls(wire.TypeInstance)
	node.Freeze()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	require.ErrorIs(t, c.Deregister(ctx, svc("s"), host(1)), context.DeadlineExceeded)
	node.Drop()
	node.Thaw()
	require.Eventually(t, func() bool { return node.Calls(wire.TypeInstance) > calls }, soon, time.Millisecond)
	w.await()
}

func TestClient_RequestsWithoutAServerAreSentLater(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	c := dial(t, config(t, node))
	w := subscribed(t, c, svc("s"), naming.Filter{})
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	w.await(host(1))
	node.Stop(t)
	short := func() context.Context {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		t.Cleanup(cancel)
		return ctx
	}
	require.Error(t, c.Register(short(), svc("s"), host(2)))
	require.Error(t, c.Deregister(short(), svc("s"), host(1)))
	_, err := c.Subscribe(short(), svc("t"), naming.Filter{}, func(client.Change) {})
	require.ErrorIs(t, err, client.ErrNotConnected)
	node.Restart(t)
	w.await(host(2))
}

func TestClient_DelayedPushes(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	c := dial(t, config(t, node))
	w := subscribed(t, c, svc("s"), naming.Filter{})
	node.DelayPushes(200 * time.Millisecond)
	for n := range 5 {
		require.NoError(t, c.Register(bounded(t), svc("s"), host(n)))
	}
	w.await(host(0), host(1), host(2), host(3), host(4))
}

func TestClient_HiddenInstance(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	c := dial(t, config(t, node))
	w := subscribed(t, c, svc("s"), naming.Filter{})
	require.NoError(t, c.RegisterBatch(bounded(t), svc("s"), []naming.Instance{host(1), host(2)}))
	w.await(host(1), host(2))
	one := host(1)
	node.Hide(t, svc("s"), one.Key())
	w.await(host(2))
	node.Show(t, svc("s"), one.Key())
	w.await(host(1), host(2))
}

func TestClient_RemovalsCountAfterTheGracePeriod(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	cfg.GracePeriod = 100 * time.Millisecond
	c, provider := dial(t, cfg), dial(t, cfg)
	w := subscribed(t, c, svc("s"), naming.Filter{})
	require.NoError(t, provider.RegisterBatch(bounded(t), svc("s"), []naming.Instance{host(1), host(2)}))
	w.await(host(1), host(2))
	node.Stop(t)
	require.NoError(t, provider.Close())
	node.Restart(t)
	require.NoError(t, c.Register(bounded(t), svc("s"), host(3)))
	w.await(host(3))
	require.Equal(t, 2, w.removals())
}
