package probe

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	healthserver "google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"rollcall/naming"
)

// counting counts the connections that it accepts. The first ones, up to ignore, get no answer.
type counting struct {
	net.Listener
	ignore   int64
	accepted atomic.Int64
}

func (l *counting) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil || l.accepted.Add(1) > l.ignore {
			return c, err
		}
		go func() {
			_, _ = io.Copy(io.Discard, c)
			_ = c.Close()
		}()
	}
}

func healthServer(t *testing.T) *grpc.Server {
	t.Helper()
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, healthserver.NewServer())
	t.Cleanup(server.Stop)
	return server
}

// serveHealth starts a gRPC health service.
func serveHealth(t *testing.T, ignore int64) *counting {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	c, server := &counting{Listener: l, ignore: ignore}, healthServer(t)
	go func() { _ = server.Serve(c) }()
	return c
}

func TestProbe_IdleConnectionsAreLimited(t *testing.T) {
	probe := probing(t)
	kept, closed := serveHealth(t, 0), serveHealth(t, 0)
	for range 3 {
		for _, l := range []*counting{kept, closed} {
			require.Equal(t, Result{Class: Passed}, probe(l.Addr().String(), naming.Checker{Type: naming.CheckGRPC}, time.Minute))
		}
	}
	require.EqualValues(t, 1, kept.accepted.Load())
	require.EqualValues(t, 3, closed.accepted.Load())
}

func TestProbe_GRPCPassesBeyondOneFlowControlWindow(t *testing.T) {
	probe, l := probing(t), serveHealth(t, 0)
	for range 10_000 { // an answer has 7 bytes
		require.Equal(t, Passed, probe(l.Addr().String(), naming.Checker{Type: naming.CheckGRPC}, time.Minute).Class)
	}
}

// A firewall may drop the packets of one connection. The instance still works.
func TestProbe_ConnectionWithoutAnswerIsNotReused(t *testing.T) {
	probe, l, checker := probing(t), serveHealth(t, 1), naming.Checker{Type: naming.CheckGRPC}
	for l.accepted.Load() == 0 {
		probe(l.Addr().String(), checker, 100*time.Millisecond)
	}
	require.Equal(t, Result{Class: Passed}, probe(l.Addr().String(), checker, 20*time.Second))
}

func TestProbe_TLSConnections(t *testing.T) {
	for kind, handler := range map[string]http.Handler{
		naming.CheckHTTP: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusEarlyHints) }),
		naming.CheckGRPC: healthServer(t),
	} {
		t.Run(kind, func(t *testing.T) {
			names := make(chan string, 10) // one for each handshake
			server := httptest.NewUnstartedServer(handler)
			server.EnableHTTP2 = kind == naming.CheckGRPC
			server.TLS = &tls.Config{VerifyConnection: func(s tls.ConnectionState) error { names <- s.ServerName; return nil }}
			server.StartTLS()
			defer server.Close()
			probe, address := probing(t), server.Listener.Addr().String()
			checker := naming.Checker{Type: kind, TLS: true, ServerName: "shop.example"}
			for range 3 {
				require.Equal(t, Result{Class: Passed}, probe(address, checker, time.Minute))
			}
			require.Len(t, names, 1, "the connection is reused")
			require.Equal(t, "shop.example", <-names)

			server.CloseClientConnections()
			require.Equal(t, Result{Class: Passed}, probe(address, checker, time.Minute), "a closed connection is replaced")

			checker.Verify = true
			require.Equal(t, Degraded, probe(address, checker, time.Minute).Class, "an unverified connection is not reused")
		})
	}
}

func TestProbe_ResultQuotesNoResponse(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if c, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = io.WriteString(c, "secret\r\n")
			_ = c.Close()
		}
	}))
	defer server.Close()
	r := probed(t, server.Listener.Addr().String(), naming.Checker{Type: naming.CheckHTTP})
	require.Equal(t, Degraded, r.Class)
	require.NotContains(t, r.Text, "secret")
}

func TestProbe_IPv6(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "[::1]:0")
	if err != nil {
		t.Skip("SKIP: this machine has no IPv6:", err)
	}
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	go func() { _ = server.Serve(l) }()
	defer func() { _ = server.Close() }()
	for _, kind := range []string{naming.CheckTCP, naming.CheckHTTP} {
		require.Equal(t, Result{Class: Passed}, probed(t, l.Addr().String(), naming.Checker{Type: kind}))
	}
}
