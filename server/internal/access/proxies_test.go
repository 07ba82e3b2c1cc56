package access

import (
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"rollcall/internal/text/address"

	"github.com/pires/go-proxyproto"
	"github.com/stretchr/testify/require"
)

func networks(t *testing.T, text string) Proxies {
	t.Helper()
	p, err := address.ParsePrefixes(text)
	require.NoError(t, err)
	return p
}

func TestProxies_ClientOfRequest(t *testing.T) {
	p := networks(t, "127.0.0.1,10.9.0.0/16")
	for name, c := range map[string]struct {
		forwarded, realIP []string
		want              string
	}{
		"one":              {[]string{"10.0.0.7"}, nil, "10.0.0.7:0"},
		"client's claim":   {[]string{"127.0.0.1, 10.0.0.8,10.0.0.7"}, nil, "10.0.0.7:0"},
		"chain":            {[]string{"10.0.0.8, 10.0.0.7, 10.9.1.1"}, nil, "10.0.0.7:0"},
		"lines":            {[]string{"10.0.0.8", "10.0.0.7, 10.9.1.1", "::ffff:10.9.1.2"}, nil, "10.0.0.7:0"},
		"only proxies":     {[]string{"10.9.1.1, 10.9.1.2"}, nil, "10.9.1.1:0"},
		"port":             {[]string{"10.0.0.7:55"}, nil, "10.0.0.7:55"},
		"IPv6":             {[]string{"fd00::7"}, nil, "[fd00::7]:0"},
		"brackets":         {[]string{"[fd00::7]"}, nil, "[fd00::7]:0"},
		"zone and port":    {[]string{"[fe80::7%any text]:55"}, nil, "[fe80::7]:55"},
		"empty elements":   {[]string{"10.0.0.7, ,"}, nil, "10.0.0.7:0"},
		"garbage left":     {[]string{"<x>, 10.0.0.7"}, nil, "10.0.0.7:0"},
		"garbage right":    {[]string{"10.0.0.7, unknown"}, nil, unknownClient},
		"garbage in chain": {[]string{"10.0.0.7, [x, 10.9.1.1"}, nil, unknownClient},
		"empty":            {[]string{""}, []string{"10.0.0.7"}, unknownClient},
		"real IP":          {nil, []string{"10.0.0.7"}, "10.0.0.7:0"},
		"both":             {[]string{"10.0.0.7"}, []string{"10.0.0.8"}, "10.0.0.7:0"},
	} {
		h := http.Header{"X-Forwarded-For": c.forwarded, "X-Real-Ip": c.realIP}
		from, via := p.ClientOfRequest(loopback, h)
		require.Equal(t, []any{c.want, Forwarded}, []any{from, via}, name)
		from, via = p.ClientOfRequest(elsewhere, h)
		require.Equal(t, []any{elsewhere, Direct}, []any{from, via}, name)
	}
	from, via := p.ClientOfRequest(loopback, nil)
	require.Equal(t, []any{loopback, FromProxy}, []any{from, via})
}

// received returns the server's end of a connection on which the client has sent a text.
func received(t *testing.T, text string) net.Conn {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = l.Close() }()
	client, err := new(net.Dialer).DialContext(t.Context(), "tcp", l.Addr().String())
	require.NoError(t, err)
	server, err := l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	_, err = io.WriteString(client, text)
	require.NoError(t, err)
	return server
}

func TestProxies_ClientOfConn(t *testing.T) {
	const preface, v1 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "PROXY TCP4 10.0.0.7 10.0.0.1 5 9848\r\n"
	header := proxyproto.HeaderProxyFromAddrs(2, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 7), Port: 5}, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 9848})
	require.NoError(t, header.SetTLVs([]proxyproto.TLV{{Type: proxyproto.PP2_TYPE_AUTHORITY, Value: []byte("registry\n")}}))
	v2, err := header.Format()
	require.NoError(t, err)
	p := networks(t, "127.0.0.1")
	for head, want := range map[string]Via{v1: Forwarded, string(v2): Forwarded, "PROXY UNKNOWN\r\n": FromProxy, "": FromProxy} {
		for _, payload := range []string{preface, "\x16\x03\x01"} {
			c := received(t, head+payload)
			from, via, rest, err := p.ClientOfConn(c)
			require.NoError(t, err, "%q", head)
			require.Equal(t, want, via, "%q", head)
			require.Equal(t, map[Via]string{Forwarded: elsewhere, FromProxy: c.RemoteAddr().String()}[want], from)
			if head != "" {
				require.Same(t, c, rest, "gRPC needs no buffer for a plain socket")
			}
			got := make([]byte, len(payload))
			_, err = io.ReadFull(rest, got)
			require.NoError(t, err)
			require.Equal(t, payload, string(got))
		}
	}

	c := received(t, v1)
	from, via, _, err := networks(t, "127.0.0.2").ClientOfConn(c)
	require.NoError(t, err)
	require.Equal(t, []any{c.RemoteAddr().String(), Direct}, []any{from, via})

	_, _, _, err = p.ClientOfConn(received(t, "PROXY TCP4 nonsense\r\n"))
	require.Error(t, err)

	c = received(t, "PRO")
	require.NoError(t, c.SetDeadline(time.Now().Add(10*time.Millisecond)))
	_, _, _, err = p.ClientOfConn(c)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)
}

func TestGuard_ProxiesAreNotThisMachine(t *testing.T) {
	for _, mode := range []string{AnonymousAuto, AnonymousWrite} {
		g := guarded(t, func(c *Config) { c.Anonymous, c.AnonymousFrom = mode, networks(t, "127.0.0.0/8,10.0.0.0/8") })
		for _, via := range []Via{FromProxy, Forwarded} {
			local := Credentials{From: loopback, Via: via}
			require.NotEmpty(t, g.with(t, local))
			require.False(t, g.MayCreateAdmin(g.identify(t.Context(), local)))
			require.Empty(t, g.with(t, Credentials{From: elsewhere, Via: via}))
		}
		require.NotEmpty(t, g.with(t, Credentials{From: unknownClient, Via: Forwarded}))
		require.Empty(t, g.with(t, Credentials{Token: "operator", From: loopback, Via: FromProxy}), "the command line beside a proxy")
		require.NotEmpty(t, g.with(t, Credentials{Token: "operator", From: loopback, Via: Forwarded}))
		require.NotEmpty(t, g.with(t, Credentials{Token: "operator", From: elsewhere, Via: Forwarded}))
	}
	require.Contains(t, guarded(t).with(t, Credentials{From: loopback, Via: FromProxy}), "--trusted-proxies")
}
