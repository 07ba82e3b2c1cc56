package server

import (
	"net/http"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

const webHost = "127.0.2.1"

// webProcess answers the health checks of the service web.
type webProcess struct {
	failing atomic.Bool
	probes  atomic.Int64
}

func serveWeb(t *testing.T) *webProcess {
	t.Helper()
	listener, err := socket.Listen(webHost + ":8080")
	require.NoError(t, err)
	p := new(webProcess)
	s := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		p.probes.Add(1)
		if p.failing.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})}
	go func() { _ = s.Serve(listener) }()
	t.Cleanup(func() { _ = s.Close() })
	return p
}

func provideWeb(t *testing.T, mode client.Mode, nodes ...*Node) *client.Client {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Mode, cfg.Servers, cfg.UDPPushes = mode, nil, false
	for _, n := range nodes {
		cfg.Servers = append(cfg.Servers, n.HTTPAddr())
	}
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	require.NoError(t, c.Register(t.Context(), publicService("web"), naming.NewInstance(webHost, 8080)))
	return c
}

// unprotect lets the lists of a service with a check show that its last instance fails.
func unprotect(t *testing.T, n *Node, query string) {
	t.Helper()
	status, _, body := auditCall(t, n, "PATCH /rollcall/v1/service?"+query, `{"noProtection":true}`,
		"Content-Type", "application/json", "Authorization", "Bearer "+OperatorToken(n.cfg.DataDir, n.HTTPAddr()))
	require.Equal(t, http.StatusOK, status, body)
}

// webIs reports whether all nodes list the instance with a health.
func webIs(healthy bool, nodes ...*Node) bool {
	for _, n := range nodes {
		hosts := n.registry.ServiceInfo(publicService("web"), naming.Filter{}).Hosts
		if len(hosts) != 1 || hosts[0].Healthy != healthy {
			return false
		}
	}
	return true
}

func TestEphemeralCheck_FailureBelongsToOneProcess(t *testing.T) {
	for name, mode := range map[string]client.Mode{"gRPC": client.ModeGRPC, "HTTP": client.ModeHTTP} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				nodes := startTrio(t, func(*Node) {})
				web, provider := serveWeb(t), provideWeb(t, mode, nodes...)
				wait(t, func() bool { return webIs(true, nodes...) })
				status, body := request(t, nodes[0], "PUT", "/nacos/v1/ns/cluster", url.Values{
					"serviceName": {"web"}, "clusterName": {"DEFAULT"}, "checkPort": {"80"}, "useInstancePort4Check": {"true"},
					"healthChecker": {`{"type":"HTTP"}`},
				})
				require.Equal(t, http.StatusOK, status, body)
				time.Sleep(10 * time.Second)
				require.Zero(t, web.probes.Load(), "Nacos tools send a checker with any setting of a cluster")

				setWebCheck(t, nodes[0], api.CheckChange{Path: new("/health")})
				unprotect(t, nodes[0], "service=web")
				wait(t, func() bool { return web.probes.Load() > 1 })
				web.failing.Store(true)
				time.Sleep(10 * time.Second)
				require.True(t, webIs(false, nodes...))
				problemtest.Await(t, statusOf(t, nodes[1]), api.ProblemUnhealthy)
				_, _, explained := auditCall(t, nodes[2], "GET /rollcall/v1/explain?service=web&address="+webHost+":8080", "")
				require.Contains(t, explained, "HTTP check failed: HTTP status 503")
				for range 400 { // heartbeats neither overrule the check, nor does the instance expire
					time.Sleep(100 * time.Millisecond)
					require.True(t, webIs(false, nodes...))
				}
				web.failing.Store(false)
				wait(t, func() bool { return webIs(true, nodes...) })
				web.failing.Store(true)
				wait(t, func() bool { return webIs(false, nodes...) })

				require.NoError(t, nodes[1].Close())
				require.NoError(t, nodes[2].Close())
				time.Sleep(10 * time.Second)
				require.True(t, webIs(false, nodes[0]), "the client has only moved")
				require.NoError(t, provider.Close())
				web.failing.Store(false)
				provideWeb(t, mode, nodes[0])
				time.Sleep(time.Second)
				require.NotEmpty(t, nodes[0].router.Records(publicService("web"), "verdicts"))
				require.True(t, webIs(true, nodes[0]), "without a quorum, the result of its predecessor is still stored")

				web.failing.Store(true)
				nodes[1], nodes[2] = runNode(t, nodes[1].cfg), runNode(t, nodes[2].cfg)
				wait(t, func() bool { return webIs(false, nodes...) })
				setWebCheck(t, nodes[0], api.CheckChange{Type: new(naming.CheckNone)})
				wait(t, func() bool { return webIs(true, nodes...) })
				wait(t, func() bool { return len(nodes[0].router.Records(publicService("web"), "verdicts")) == 0 })
			})
		})
	}
}

func TestEphemeralCheck_PassDoesNotReplaceHeartbeats_OrEndADrain(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		n, web := nodes[0], serveWeb(t)
		status, body := request(t, n, "POST", "/nacos/v1/ns/instance", url.Values{"serviceName": {"web"}, "ip": {webHost}, "port": {"8080"}})
		require.Equal(t, http.StatusOK, status, body)
		wait(t, func() bool { return webIs(true, n) })
		setWebCheck(t, n, api.CheckChange{Type: new(naming.CheckHTTP)})
		unprotect(t, n, "service=web")
		time.Sleep(20 * time.Second)
		require.Positive(t, web.probes.Load())
		require.True(t, webIs(false, n))
		wait(t, func() bool { return len(n.router.Records(publicService("web"), "verdicts")) == 0 })

		provideWeb(t, client.ModeGRPC, n)
		status, _, body = auditCall(t, n, "POST /rollcall/v1/instances/drain?service=web&address="+webHost+":8080", "")
		require.Equal(t, http.StatusOK, status, body)
		for _, failing := range []bool{true, false} {
			web.failing.Store(failing)
			time.Sleep(15 * time.Second)
			s, _ := n.router.Service(publicService("web"))
			require.Equal(t, !failing, s.Effective()[0].Healthy)
			require.False(t, s.Effective()[0].Enabled)
		}
	})
}
