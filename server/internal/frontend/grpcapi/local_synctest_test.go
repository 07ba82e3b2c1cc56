package grpcapi

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/test/bufconn"

	"rollcall/consistency/peernet"
	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

// calledListener reports that its connections come from a loopback address, and have called another address.
type calledListener struct {
	net.Listener
	called net.IP
}

type calledConn struct {
	addressed
	called net.IP
}

func (c calledConn) LocalAddr() net.Addr { return &net.TCPAddr{IP: c.called, Port: 9848} }

func (l calledListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return calledConn{addressed{c, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 6), Port: 5}}, l.called}, err
}

func TestCalls_LocalOnlyWithoutSidecarOrProxy(t *testing.T) {
	for name, c := range map[string]struct {
		called, header string
		tls            bool // is required
		want           int  // the error code; -1: the connection is closed
	}{
		"local":                 {"127.0.0.1", "x-other", true, 0},
		"sidecar":               {"10.9.0.5", "x-other", false, 403},
		"sidecar, TLS required": {"10.9.0.5", "x-other", true, -1},
		"proxy of HTTP/2":       {"127.0.0.1", "x-forwarded-for", false, 403},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cfg := Config{Idle: time.Minute, Detect: time.Minute, SetupWait: time.Second}
				if c.tls {
					var err error
					cfg.TLS, err = access.NewTLS(access.TLSConfig{Mode: access.TLSRequire}, new(access.Guard), nil)
					require.NoError(t, err)
				}
				l := &listener{Listener: bufconn.Listen(256 << 10)}
				n := serve(t, cfg, calledListener{l, net.ParseIP(c.called)})
				n.listener = l
				n.useGuard(access.New(access.Config{
					Anonymous: access.AnonymousWrite, AnonymousFrom: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
				}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
				client := n.dial(t, grpc.WithUnaryInterceptor(
					func(ctx context.Context, method string, in, out any, conn *grpc.ClientConn, call grpc.UnaryInvoker, o ...grpc.CallOption) error {
						return call(metadata.AppendToOutgoingContext(ctx, c.header, "10.0.0.7"), method, in, out, conn, o...)
					}))
				if c.want < 0 {
					require.Error(t, client.Invoke(t.Context(), "/Request/request", &wire.Payload{Type: wire.TypeServerCheck}, new(wire.Payload)))
					return
				}
				client.open(t)
				client.say(t, wire.TypeConnectionSetup, namingSetup)
				code, text := client.with(t, nil, wire.TypeServiceQuery, named("s")+"}")
				require.Equal(t, c.want, code, text)
			})
		})
	}
}
