package client_test

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// drainOf drains an instance of the service s.
func drainOf(t *testing.T, node *clienttest.Node, i naming.Instance, wait time.Duration) api.DrainResult {
	t.Helper()
	admin, err := admin.New(node.Addr(), "", "test")
	require.NoError(t, err)
	q := api.DrainQuery{Wait: wait.String(), Settle: "0s", Force: true}
	q.Service, q.Address = "s", i.Key().Address()
	result, err := admin.DrainInstances(bounded(t), q)
	require.NoError(t, err)
	return result
}

// requireKept checks that the only subscriber acknowledges a drain at once, and that the drain still waits for it.
func requireKept(t *testing.T, node *clienttest.Node, i naming.Instance) {
	t.Helper()
	for ctx := bounded(t); ; {
		require.NoError(t, ctx.Err())
		result := drainOf(t, node, i, 50*time.Millisecond)
		require.NotEmpty(t, result.Pending)
		if result.Pending[0].Current {
			return
		}
	}
}

func TestApplied_EmptyProtection(t *testing.T) {
	t.Parallel()
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		provider, cfg := drainer(t, config(t, node)), configIn(t, mode, node)
		cfg.EmptyProtection = true
		subscribed(t, dial(t, cfg), svc("s"), naming.Filter{}).await(host(1))
		requireKept(t, node, host(1))
		require.NoError(t, provider.Register(bounded(t), svc("s"), host(2)))
		require.True(t, drainOf(t, node, host(1), soon/2).Complete)
	})
}

func TestApplied_RunningCallback(t *testing.T) {
	t.Parallel()
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		drainer(t, config(t, node))
		entered, blocked := make(chan struct{}, 2), make(chan struct{})
		release := sync.OnceFunc(func() { close(blocked) })
		defer release()
		_, err := dial(t, configIn(t, mode, node)).Subscribe(bounded(t), svc("s"), naming.Filter{}, func(client.Change) {
			entered <- struct{}{}
			<-blocked
		})
		require.NoError(t, err)
		<-entered
		requireKept(t, node, host(1))
		release()
		require.True(t, drainOf(t, node, host(1), soon/2).Complete)
	})
}

func TestApplied_Failover_DelaysOnlyTheInstancesOfItsFile(t *testing.T) {
	t.Parallel()
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		require.NoError(t, drainer(t, config(t, node)).Register(bounded(t), svc("s"), host(2)))
		cfg := configIn(t, mode, node)
		cfg.CacheDir, cfg.HealthInterval = t.TempDir(), 10*time.Millisecond
		dir := filepath.Join(cfg.CacheDir, "naming", "public", "failover")
		on := filepath.Join(dir, "00-00---000-VIPSRV_FAILOVER_SWITCH-000---00-00")
		list := `{"name":"s","groupName":"DEFAULT_GROUP","hosts":[{"ip":"10.0.0.2","port":80}]}`
		require.NoError(t, os.MkdirAll(dir, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "DEFAULT_GROUP%40%40s"), []byte(list), 0o600))
		require.NoError(t, os.WriteFile(on, []byte("1"), 0o600))
		subscribed(t, dial(t, cfg), svc("s"), naming.Filter{}).await(host(1))
		require.Eventually(t, func() bool { return drainOf(t, node, host(2), 0).Acknowledged == 1 }, soon, 10*time.Millisecond)
		requireKept(t, node, host(1))
		require.NoError(t, os.Remove(on))
		require.True(t, drainOf(t, node, host(1), soon/2).Complete)
	})
}

func TestApplied_GracePeriod(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	provider, cfg := drainer(t, configIn(t, client.ModeHTTP, node)), config(t, node)
	cfg.GracePeriod = time.Hour
	w := subscribed(t, dial(t, cfg), svc("s"), naming.Filter{})
	node.Drop()
	require.NoError(t, provider.Register(bounded(t), svc("s"), host(2)))
	w.await(host(1), host(2))
	requireKept(t, node, host(1))
}
