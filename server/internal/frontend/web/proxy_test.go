package web

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"rollcall/internal/testing/runtest"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem"
	"rollcall/server/internal/access"
)

// podListener reports that its connections have arrived at the address of a pod, as those of a sidecar do.
type podListener struct{ net.Listener }

type podConn struct{ net.Conn }

func (podConn) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(10, 9, 0, 5), Port: 8848} }

func (l podListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return podConn{c}, err
}

func TestServer_SidecarIsNotLocal(t *testing.T) {
	log := problem.NewReporter(nil)
	guard := access.New(access.Config{}, consistency.NewRouter(storetest.NewFake(), storetest.NewFake()), peernet.New("", problem.NewReporter(nil)), log, nil)
	tls, err := access.NewTLS(access.TLSConfig{Mode: access.TLSRequire}, guard, nil)
	require.NoError(t, err)
	for _, sidecar := range []bool{false, true} {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		require.NoError(t, err)
		if sidecar {
			l = podListener{l}
		}
		seen := make(chan []bool, 1)
		route := Route{Method: "GET", Path: "/slow", Permission: access.Open, Serve: func(_ http.ResponseWriter, r *http.Request) {
			seen <- []bool{Credentials(r, nil, false).Proxied, lacksTLS(r)}
		}}
		s := New(Config{ShutdownTimeout: wait, TLS: tls}, l, log, FrontEnd{Routes: []Route{route}})
		stop := serve(t, s)
		require.NoError(t, get(s))
		stop()
		require.Equal(t, []bool{sidecar, sidecar}, <-seen)
	}
}

// A client behind a TCP balancer has the limit of connections that any other has.
func TestServer_ProxyProtocol_ConnectionsCountForTheClient(t *testing.T) {
	const client = "10.1.0.7"
	if access.MaxFiles() > 1<<24 {
		t.Skip("SKIP: this system has no limit of open files")
	}
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := New(Config{ShutdownTimeout: wait, Proxies: access.Proxies{netip.MustParsePrefix("127.0.0.1/32")}}, l, problem.NewReporter(nil))
	serve(t, s)
	served := func() bool {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
		require.NoError(t, err)
		defer func() { _ = c.Close() }()
		_, err = io.WriteString(c, "PROXY TCP4 "+client+" 127.0.0.1 5 8848\r\nGET / HTTP/1.0\r\n\r\n")
		require.NoError(t, err)
		response, _ := io.ReadAll(c) // a refused connection may be reset
		return strings.Contains(string(response), "404")
	}
	for room := true; room; {
		room = s.callers.Add(client)
	}
	require.False(t, served())
	s.callers.Remove(client)
	require.True(t, served())
	require.Eventually(t, func() bool { return s.callers.Add(client) }, wait, time.Millisecond, "a closed connection counts no longer")
}

func serve(t *testing.T, s *Server) (stop func()) {
	t.Helper()
	return runtest.Serve(t, func(ctx context.Context) error { return s.Run(ctx, time.Now) })
}
