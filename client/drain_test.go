package client_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// drainer returns a client with host(1) in the service s. It fails the test if Drain waits for DrainWait.
func drainer(t *testing.T, cfg client.Config) *client.Client {
	t.Helper()
	if cfg.DrainWait == 0 {
		cfg.DrainWait = time.Hour
	}
	c := dial(t, cfg)
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	return c
}

// drainFails repeats a short Drain until its error has a text. No Drain may succeed.
func drainFails(t *testing.T, c *client.Client, text string) (err error) {
	t.Helper()
	for limit := 100 * time.Millisecond; limit < soon && (err == nil || !strings.Contains(err.Error(), text)); limit *= 2 {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		err = c.Drain(ctx)
		cancel()
		require.Error(t, err)
	}
	require.ErrorContains(t, err, text)
	return err
}

func held(t *testing.T, c *client.Client, s naming.ServiceKey) []string {
	t.Helper()
	list, err := c.Instances(bounded(t), s, naming.Filter{})
	require.NoError(t, err)
	return addresses(list.Instances)
}

func TestDrain_ReturnsWhenNoCallerHasTheInstances(t *testing.T) {
	t.Parallel()
	eachMode(t, func(t *testing.T, mode client.Mode) {
		node := clienttest.Start(t)
		provider, caller := drainer(t, configIn(t, mode, node)), dial(t, config(t, node))
		stays, v6 := persistentHost(t), naming.NewInstance("fd00::1", 80)
		require.NoError(t, provider.RegisterBatch(bounded(t), svc("two"), []naming.Instance{host(2), v6}))
		require.NoError(t, provider.Register(bounded(t), svc("unused"), host(1)))
		require.NoError(t, provider.Register(bounded(t), svc("persistent"), stays))
		subscribed(t, caller, svc("s"), naming.Filter{}).await(host(1))
		subscribed(t, caller, svc("two"), naming.Filter{}).await(host(2), v6)
		subscribed(t, provider, svc("s"), naming.Filter{}).await(host(1))
		others := subscribed(t, provider, svc("other"), naming.Filter{})

		node.DelayPushes(200 * time.Millisecond)
		require.NoError(t, provider.Drain(bounded(t)))
		require.Empty(t, held(t, caller, svc("s")))
		require.Empty(t, held(t, caller, svc("two")))
		require.Empty(t, held(t, provider, svc("s")))
		require.Equal(t, []string{stays.Key().Address()}, held(t, caller, svc("persistent")))

		require.NoError(t, caller.Register(bounded(t), svc("other"), host(4)))
		others.await(host(4))
		require.NoError(t, caller.Register(bounded(t), svc("s"), host(1)))
		require.NoError(t, provider.Drain(bounded(t)), "the address belongs to another client now")
	})
}

func TestDrain_NamesTheCallersThatAreLeft(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	provider := drainer(t, cfg)
	cfg.App = "reports"
	subscribed(t, dial(t, cfg), svc("s"), naming.Filter{}).await(host(1))
	node.DelayPushes(time.Hour)
	for range 2 { // a repeated call waits for the same instances
		err := drainFails(t, provider, `DEFAULT_GROUP@@s: subscribers have not acknowledged (1); callers: ["127.0.0.1 reports`)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	}
}

func TestDrain_OwnListThatKeepsTheInstance(t *testing.T) {
	t.Parallel()
	cfg := config(t, clienttest.Start(t))
	cfg.EmptyProtection = true
	provider := drainer(t, cfg)
	subscribed(t, provider, svc("s"), naming.Filter{}).await(host(1))
	require.ErrorIs(t, drainFails(t, provider, "this client"), context.DeadlineExceeded)
}

func TestDrain_WaitsForAPollingClient(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	cfg := config(t, node)
	provider := drainer(t, cfg)
	cfg.App = "cron"
	require.NotEmpty(t, held(t, dial(t, cfg), svc("s")))
	err := drainFails(t, provider, "polling clients may keep the old list")
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.ErrorContains(t, err, `["127.0.0.1 cron`)
}

func TestDrain_Failures(t *testing.T) {
	t.Parallel()
	t.Run("not connected", func(t *testing.T) {
		eachMode(t, func(t *testing.T, mode client.Mode) {
			node := clienttest.Start(t)
			provider := drainer(t, impatient(configIn(t, mode, node)))
			node.Stop(t)
			require.Eventually(t, func() bool { return provider.Status() == client.Down }, soon, time.Millisecond)
			require.ErrorIs(t, drainFails(t, provider, "not connected"), client.ErrNotConnected)
		})
	})
	t.Run("connection lost", func(t *testing.T) {
		node := clienttest.Start(t)
		provider := drainer(t, config(t, node))
		subscribed(t, dial(t, config(t, node)), svc("s"), naming.Filter{}).await(host(1))
		node.DelayPushes(time.Hour)
		ctx, ended := bounded(t), make(chan error, 1)
		go func() { ended <- provider.Drain(ctx) }()
		require.Eventually(t, func() bool { return node.Calls(wire.TypeInstance) >= 2 }, soon, time.Millisecond)
		// The caller returns only after the provider has noticed the loss. Otherwise the drain can rightly complete first.
		node.Answer(wire.TypeSubscribeService, 1_000_000, http.StatusServiceUnavailable)
		node.Drop()
		require.Eventually(t, func() bool { return provider.Register(ctx, svc("other"), host(2)) == nil }, soon, time.Millisecond)
		node.Answer(wire.TypeSubscribeService, 0, 0)
		node.DelayPushes(0) // a caller that is back at once must not hold the drain until its deadline
		require.ErrorIs(t, <-ended, client.ErrNotConnected)
	})
	t.Run("deregistration refused", func(t *testing.T) {
		node := clienttest.Start(t)
		provider := drainer(t, config(t, node))
		node.Answer(wire.TypeInstance, 1000, http.StatusForbidden)
		var refusal *client.ServerError
		require.ErrorAs(t, provider.Drain(bounded(t)), &refusal)
		node.Answer(wire.TypeInstance, 0, 0)
		require.NoError(t, provider.Drain(bounded(t)))
	})
	t.Run("closed", func(t *testing.T) {
		provider := drainer(t, config(t, clienttest.Start(t)))
		require.NoError(t, provider.Close())
		require.ErrorIs(t, provider.Drain(bounded(t)), client.ErrClosed)
	})
	t.Run("negative DrainWait", func(t *testing.T) {
		cfg := client.DefaultConfig()
		cfg.DrainWait = 0
		require.NoError(t, cfg.Validate())
		cfg.DrainWait = -time.Second
		require.ErrorContains(t, cfg.Validate(), "DrainWait is -1s")
	})
}

// withHolders returns the settings for a server that accepts all calls of 1.x, and has holders for all others.
func withHolders(t *testing.T, holders http.HandlerFunc) client.Config {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("/nacos/", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("{}")) })
	mux.Handle("/", holders)
	web := httptest.NewServer(mux)
	t.Cleanup(web.Close)
	cfg := configIn(t, client.ModeHTTP)
	cfg.Servers = []string{web.URL}
	return cfg
}

func TestDrain_IncompleteAnswers(t *testing.T) {
	t.Parallel()
	var h api.Holders
	h.Obstacles = []api.Obstacle{{Text: "no answer from node n2"}, {Text: "other services", Lasting: true}, {Text: "still listed by node n3"}}
	cfg := withHolders(t, func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(h) })
	require.ErrorIs(t, drainFails(t, drainer(t, cfg), "no answer from node n2; still listed by node n3"), context.DeadlineExceeded)

	cfg = withHolders(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	cfg.DrainWait = time.Nanosecond
	require.ErrorIs(t, drainFails(t, drainer(t, cfg), "503"), context.DeadlineExceeded)
}

func TestDrain_ServerThatDoesNotTell_WaitsForDrainWait(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusNotFound, http.StatusUnauthorized, http.StatusForbidden} {
		cfg := withHolders(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
		byDefault := dial(t, cfg)
		require.NoError(t, byDefault.Register(bounded(t), svc("s"), host(1)))
		require.ErrorIs(t, drainFails(t, byDefault, "DrainWait (12s)"), context.DeadlineExceeded)

		cfg.DrainWait = 200 * time.Millisecond
		provider, began := drainer(t, cfg), time.Now()
		require.NoError(t, provider.Drain(bounded(t)))
		require.GreaterOrEqual(t, time.Since(began), cfg.DrainWait)
	}
}

func TestDrain_BehindAProxyWithTLSAndAContextPath(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	for path, root := range map[string]string{"/registry": "", "/infra/nacos": "/infra", "/": ""} {
		var asked atomic.Bool
		web := httptest.NewTLSServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: node.Addr()})
			if r.In.URL.Path == root+"/rollcall/v1/holders/wait" {
				asked.Store(true)
				r.Out.URL.Path = "/rollcall/v1/holders/wait"
			} else if _, call, ok := strings.Cut(r.In.URL.Path, "/v1/"); ok {
				r.Out.URL.Path = "/nacos/v1/" + call
			}
		}, Transport: &http.Transport{DisableKeepAlives: true}})
		t.Cleanup(web.Close)
		cfg := configIn(t, client.ModeHTTP)
		cfg.Servers, cfg.TLS = []string{web.URL + path}, &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		cfg.TLS.RootCAs.AddCert(web.Certificate())
		require.NoError(t, drainer(t, cfg).Drain(bounded(t)), path)
		require.True(t, asked.Load(), path)
	}
}

func TestDrain_NamesALostCaller(t *testing.T) {
	t.Parallel()
	caller := api.Subscriber{Caller: api.Caller{Client: "1", IP: "127.0.0.1", App: "reports"}, Disconnected: true}
	provider := drainer(t, withHolders(t, func(w http.ResponseWriter, _ *http.Request) {
		holders := api.Holders{Holding: 1, Pending: []api.Subscriber{caller}}
		holders.Obstacles = []api.Obstacle{{Text: "subscribers lost their connection"}}
		_ = json.NewEncoder(w).Encode(api.HoldersProgress{Holders: holders})
	}))
	err := drainFails(t, provider, `subscribers lost their connection; callers: ["127.0.0.1 reports`)
	require.ErrorIs(t, err, context.DeadlineExceeded)
}

func TestDrain_WarnsOfAnEmptyList(t *testing.T) {
	t.Parallel()
	cfg := config(t, clienttest.Start(t))
	caller := dial(t, cfg)
	log := recordLog(&cfg)
	provider := drainer(t, cfg)
	subscribed(t, caller, svc("s"), naming.Filter{}).await(host(1))
	require.NoError(t, provider.Drain(bounded(t)))
	require.Equal(t, 1, log.count("callers that ignore an empty list"))
}

// Without brackets, fd00::1:80 is an address of its own, which nobody holds.
func TestDrain_WaitsForCallersOfAnIPv6Address(t *testing.T) {
	t.Parallel()
	for _, ip := range []string{"fd00::1", "[fd00::2]"} {
		node := clienttest.Start(t)
		provider, i := dial(t, config(t, node)), naming.NewInstance(ip, 80)
		require.NoError(t, provider.Register(bounded(t), svc("s"), i))
		subscribed(t, dial(t, config(t, node)), svc("s"), naming.Filter{}).await(i)
		node.DelayPushes(time.Hour)
		require.ErrorIs(t, drainFails(t, provider, "subscribers have not acknowledged (1)"), context.DeadlineExceeded)
	}
}

func TestDrain_ReportsTheLossOfItsOwnConnection(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.Addr()})
	caller := dial(t, config(t, node))
	var questions atomic.Int32
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if questions.Add(1) == 2 { // the first answer has named the caller
			_ = caller.Close() // so that it does not return
			node.Drop()
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(web.Close)
	cfg := configOf(t, web.URL)
	cfg.GRPCOffset += node.Port() - web.Listener.Addr().(*net.TCPAddr).Port
	provider := drainer(t, cfg)
	subscribed(t, caller, svc("s"), naming.Filter{}).await(host(1))
	node.DelayPushes(time.Hour)
	require.ErrorIs(t, provider.Drain(bounded(t)), client.ErrNotConnected)
}

func TestUndrain_ReturnsWhenTheCallersHaveTheInstances(t *testing.T) {
	t.Parallel()
	node := clienttest.Start(t)
	provider := dial(t, config(t, node))
	require.ErrorContains(t, provider.Undrain(bounded(t), 0), "register one first")

	subscribed(t, dial(t, config(t, node)), svc("s"), naming.Filter{}).await()
	node.DelayPushes(time.Hour)
	require.NoError(t, provider.Register(bounded(t), svc("s"), host(1)))
	short, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	require.ErrorIs(t, provider.Undrain(short, 0), context.DeadlineExceeded)

	other := clienttest.Start(t)
	provider = drainer(t, config(t, other))
	subscribed(t, dial(t, config(t, other)), svc("s"), naming.Filter{}).await(host(1))
	began := time.Now()
	require.NoError(t, provider.Undrain(bounded(t), time.Second))
	require.GreaterOrEqual(t, time.Since(began), time.Second)
}
