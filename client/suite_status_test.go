package client_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/naming"
)

func TestStatusSuite_Rollcall(t *testing.T) {
	t.Parallel()
	statusSuite{address: clienttest.Start(t).Addr()}.run(t)
}

func TestStatusSuite_Nacos(t *testing.T) {
	t.Parallel()
	address := os.Getenv(nacosEnv)
	if address == "" {
		t.Skipf("NOT RUN against Nacos: set %s to the host:port of a Nacos server on this machine", nacosEnv)
	}
	statusSuite{address: address}.run(t)
}

// statusSuite tests the status page, failover files, quiet lists and the settings of ModeHTTP with any server.
type statusSuite struct {
	address string
}

func (s statusSuite) run(t *testing.T) {
	t.Helper()
	for _, c := range []struct {
		name string
		mode client.Mode
		long bool
		test func(*testing.T, client.Config, naming.ServiceKey)
	}{
		{"page-grpc", client.ModeGRPC, false, s.page},
		{"page-http", client.ModeHTTP, false, s.page},
		{"failover", client.ModeGRPC, true, s.failover},
		{"quiet", client.ModeGRPC, true, s.quiet},
		{"udp", client.ModeHTTP, false, s.udp},
		{"balancer", client.ModeHTTP, true, s.balancer},
		{"heartbeats", client.ModeHTTP, true, s.heartbeats},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.long && testing.Short() {
				t.Skip("waits for real timers")
			}
			t.Parallel()
			cfg := configOf(t, s.address)
			cfg.Mode, cfg.Username, cfg.Password = c.mode, os.Getenv(nacosEnv+"_USER"), os.Getenv(nacosEnv+"_PASSWORD")
			c.test(t, cfg, naming.ServiceKey{Group: "rollcall-suite", Name: fmt.Sprintf("%s-%d", c.name, time.Now().UnixNano())})
		})
	}
}

func (s statusSuite) page(t *testing.T, cfg client.Config, key naming.ServiceKey) {
	t.Helper()
	log := recordLog(&cfg)
	c := dial(t, cfg)
	w := subscribed(t, c, key, naming.Filter{})
	require.NoError(t, c.Register(bounded(t), key, host(1)))
	w.await(host(1))
	log.await(t, `source=server instances=1 added=10.0.0.2:80 removed=""`)
	require.Eventually(t, func() bool { return statusOf(t, c).Subscriptions[0].State == "accepted" }, soon, time.Millisecond)
	got := statusOf(t, c)
	require.Equal(t, c.Server(), got.Server)
	require.Equal(t, "UP", got.Connection.State)
	require.WithinDuration(t, time.Now(), got.Connection.Since, 5*soon)
	require.False(t, got.Failover)
	require.Equal(t, "accepted", got.Registrations[0].State)
	require.Equal(t, "10.0.0.2", got.Registrations[0].Instances[0].IP)
	require.Equal(t, "server", got.Subscriptions[0].Source)
	require.NotNil(t, got.Subscriptions[0].AgeSeconds)
	require.Equal(t, "10.0.0.2", got.Subscriptions[0].Instances[0].IP)
	require.Contains(t, pageOf(t, c), key.Name)
	if cfg.Mode == client.ModeGRPC {
		require.NotEmpty(t, got.Connection.ID)
	}
	if _, err := c.Watch(bounded(t), key.Group, key.Name+"*", func(client.ServicesChange) {}); err != nil {
		require.ErrorIs(t, err, client.ErrUnsupported)
	} else {
		require.Eventually(t, func() bool { return len(statusOf(t, c).Watches[0].Services) == 1 }, soon, time.Millisecond)
		require.Contains(t, pageOf(t, c), "<li>"+key.Grouped())
	}
	require.NoError(t, c.Deregister(bounded(t), key, host(1)))
	log.await(t, `instances=0 added="" removed=10.0.0.2:80`)
	require.Equal(t, 2, log.count("list changed"))
}

func (s statusSuite) failover(t *testing.T, cfg client.Config, key naming.ServiceKey) {
	t.Helper()
	cfg.CacheDir = t.TempDir()
	c := dial(t, cfg)
	w := subscribed(t, c, key, naming.Filter{})
	require.NoError(t, c.Register(bounded(t), key, host(1)))
	folder := filepath.Join(cfg.CacheDir, "naming", "public", "failover")
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(folder, url.QueryEscape(key.Grouped())))
		return err == nil
	}, soon, 50*time.Millisecond)
	require.NoError(t, c.RegisterBatch(bounded(t), key, []naming.Instance{host(2)}))
	w.await(host(2))
	require.NoError(t, os.WriteFile(filepath.Join(folder, switchFile), []byte("1\n"), 0o644))
	w.await(host(1))
	require.Equal(t, "failover", statusOf(t, c).Subscriptions[0].Source)
}

func (s statusSuite) quiet(t *testing.T, cfg client.Config, key naming.ServiceKey) {
	t.Helper()
	c := dial(t, cfg)
	unchanged := key
	unchanged.Name += "-unchanged"
	other, w := subscribed(t, c, unchanged, naming.Filter{}), subscribed(t, c, key, naming.Filter{})
	require.NoError(t, c.Register(bounded(t), key, host(1)))
	w.await(host(1))
	require.NoError(t, client.LoseSubscription(bounded(t), c, key))
	require.NoError(t, c.Register(bounded(t), key, host(2)))
	has := func(n int) func() bool { return func() bool { return len(w.last().Service.Instances) == n } }
	require.Never(t, has(2), 30*time.Second, 50*time.Millisecond, "the server has no subscription")
	require.Eventually(t, has(2), soon, 50*time.Millisecond)
	require.NoError(t, c.Register(bounded(t), key, host(3)))
	require.Eventually(t, has(3), 30*time.Second, 50*time.Millisecond, "the server pushes again")
	require.Equal(t, 1, other.count())
}

// udp gets a change without a poll, at a set port and address.
func (s statusSuite) udp(t *testing.T, cfg client.Config, key naming.ServiceKey) {
	t.Helper()
	provider := dial(t, cfg)
	socket, port := listenUDP(t)
	require.NoError(t, socket.Close())
	announced := make(chan string, 1)
	cfg.Servers = []string{s.proxy(t, "127.0.0.1", func(q url.Values) {
		if q.Has("udpPort") && len(announced) == 0 {
			announced <- net.JoinHostPort(q.Get("clientIP"), q.Get("udpPort"))
		}
	})}
	cfg.UDPPort, cfg.UDPAddress, cfg.PollInterval = port, "127.0.0.5", time.Hour
	w := subscribed(t, dial(t, cfg), key, naming.Filter{})
	require.Equal(t, fmt.Sprint("127.0.0.5:", port), <-announced)
	require.NoError(t, provider.Register(bounded(t), key, host(1)))
	w.await(host(1))
}

// balancer reaches the server at another address than the one that it pushes from.
func (s statusSuite) balancer(t *testing.T, cfg client.Config, key naming.ServiceKey) {
	t.Helper()
	provider := dial(t, cfg)
	cfg.Servers = []string{s.proxy(t, "127.0.0.2", func(url.Values) {})}
	log := recordLog(&cfg)
	w := subscribed(t, dial(t, cfg), key, naming.Filter{})
	require.NoError(t, provider.Register(bounded(t), key, host(1)))
	w.await(host(1))
	log.await(t, "dropping datagrams")
	require.NoError(t, provider.Register(bounded(t), key, host(2)))
	w.await(host(1), host(2))
	require.Equal(t, 1, log.count("dropping datagrams"))
}

// heartbeats keeps instances healthy with one worker, for longer than the server's timeout of 15 s.
func (s statusSuite) heartbeats(t *testing.T, cfg client.Config, key naming.ServiceKey) {
	t.Helper()
	cfg.BeatWorkers = 1
	c, list := dial(t, cfg), []naming.Instance{host(1), host(2), host(3)}
	w := subscribed(t, c, key, naming.Filter{HealthyOnly: true})
	require.NoError(t, c.RegisterBatch(bounded(t), key, list))
	w.await(list...)
	require.Never(t, func() bool { return w.removals() > 0 }, 25*time.Second, 50*time.Millisecond)
}

// proxy returns the address of a proxy for the server, on a loopback address.
func (s statusSuite) proxy(t *testing.T, ip string, seen func(url.Values)) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", ip+":0")
	require.NoError(t, err)

	server := &httptest.Server{Listener: listener, Config: &http.Server{ReadHeaderTimeout: soon, Handler: &httputil.ReverseProxy{
		Transport: &http.Transport{DisableKeepAlives: true},
		Rewrite: func(r *httputil.ProxyRequest) {
			seen(r.In.URL.Query())
			r.SetURL(&url.URL{Scheme: "http", Host: s.address})
		},
	}}}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}
