package probe

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"

	"rollcall/naming"
)

// serving handles each connection to a loopback port, and returns the address.
func serving(t *testing.T, handle func(*net.TCPConn)) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			handle(conn.(*net.TCPConn))
			_ = conn.Close()
		}
	}()
	return l.Addr().String()
}

func skipRequest(c net.Conn) {
	for lines := bufio.NewScanner(c); lines.Scan(); {
		if lines.Text() == "" {
			return
		}
	}
}

func TestProbe_ClosesInOrder(t *testing.T) {
	for name, c := range map[string]struct{ kind, sends string }{
		"silent":    {naming.CheckTCP, ""},
		"banner":    {naming.CheckTCP, "220 ready\r\n"},
		"response":  {naming.CheckHTTP, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"},
		"long body": {naming.CheckHTTP, "HTTP/1.1 200 OK\r\nContent-Length: 300000\r\n\r\n" + strings.Repeat("x", 300_000)},
	} {
		t.Run(name, func(t *testing.T) {
			ends := make(chan error, 3)
			address := serving(t, func(conn *net.TCPConn) {
				_, err := io.WriteString(conn, c.sends)
				if err == nil {
					_, err = io.Copy(io.Discard, conn)
				}
				ends <- err
			})
			require.Equal(t, Result{Class: Passed}, probed(t, address, naming.Checker{Type: c.kind}))
			for range cap(ends) {
				require.NoError(t, <-ends)
			}
		})
	}
}

func TestProbe_HTTPBodyThatBreaksOffDoesNotPass(t *testing.T) {
	for response, reset := range map[string]bool{
		"Content-Length: 10\r\n\r\nok":                                 false,
		"Content-Length: 9000\r\n\r\n" + strings.Repeat("x", 8000):     false,
		"Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n":                false,
		"Transfer-Encoding: chunked\r\n\r\nhidden-word is no size\r\n": false,
		"\r\nok": true,
	} {
		address := serving(t, func(c *net.TCPConn) {
			skipRequest(c)
			_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n"+response)
			if reset {
				_ = c.SetLinger(0)
			}
		})
		r := probed(t, address, naming.Checker{Type: naming.CheckHTTP})
		require.Equal(t, Degraded, r.Class, naming.Clip(response))
		require.NotContains(t, r.Text, "hidden-word")
	}
}

// fakeResolver knows the name known.test, fails for broken.test, and denies all others.
func fakeResolver(t *testing.T) *net.Resolver {
	t.Helper()
	server, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = server.Close() })
	go func() {
		b := make([]byte, 1500)
		for n, from, err := server.ReadFrom(b); err == nil; n, from, err = server.ReadFrom(b) {
			var m dnsmessage.Message
			if m.Unpack(b[:n]) != nil {
				continue
			}
			m.Response, m.RecursionAvailable = true, true
			switch q := m.Questions[0]; {
			case q.Name.String() == "broken.test.":
				m.RCode = dnsmessage.RCodeServerFailure
			case q.Name.String() != "known.test." && q.Name.String() != "xn--bcher-kva.test.":
				m.RCode = dnsmessage.RCodeNameError
			case q.Type == dnsmessage.TypeA:
				m.Answers = []dnsmessage.Resource{{
					Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}},
				}}
			}
			answer, _ := m.Pack()
			_, _ = server.WriteTo(answer, from)
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", server.LocalAddr().String())
	}}
}

func TestProbe_Hosts(t *testing.T) {
	p := New(anywhere, 1)
	defer p.Close()
	p.resolver = fakeResolver(t)
	port := netip.MustParseAddrPort(serving(t, func(*net.TCPConn) {})).Port()
	probe := func(ip string) Result {
		return p.Probe(Endpoint{HostOf(ip), port, SettingsOf(naming.Checker{Type: naming.CheckTCP, Timeout: time.Minute})})
	}
	for _, ip := range []string{"127.0.0.1", "[127.0.0.1]", "::ffff:127.0.0.1", "[::FFFF:7f00:1]", "known.test", "KNOWN.test.", "bücher.test"} {
		require.Equal(t, Result{Class: Passed}, probe(ip), ip)
	}
	require.Equal(t, Result{Class: Misconfigured, Text: "the name gone.test does not exist", Denied: DeniedName}, probe("gone.test"))
	broken := probe("broken.test")
	require.Equal(t, Misconfigured, broken.Class)
	require.Zero(t, broken.Denied)
}

// greetWithoutTLS sends protocol 10, a version, the connection's id, the salt, and the capability
// CLIENT_PROTOCOL_41 alone.
func greetWithoutTLS(c net.Conn) {
	const greeting = "\x0a" + "8.0\x00" + "\x01\x00\x00\x00" + "12345678\x00" + "\x00\x02"
	_, _ = c.Write(append([]byte{byte(len(greeting)), 0, 0, 0}, greeting...))
}

func TestProbe_MySQLWithoutTLSCompletesTheHandshake(t *testing.T) {
	logins := make(chan string, 1)
	address := serving(t, func(c *net.TCPConn) {
		greetWithoutTLS(c)
		login := make([]byte, 1024)
		n, _ := c.Read(login)
		logins <- string(login[:n])
	})
	r := probing(t)(address, naming.Checker{Type: naming.CheckMySQL, User: "anna", Password: "word", TLS: true}, time.Minute)
	require.Equal(t, Result{Class: Misconfigured, Text: "the server does not offer TLS"}, r)
	require.Contains(t, <-logins, "rollcall-needs-tls\x00\x00", "another user, and no password")
}
