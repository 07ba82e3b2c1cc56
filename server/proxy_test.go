package server

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/internal/system/socket"
	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

// behindProxy returns a node that trusts the test as its proxy, and serves 10.1.0.0/16 without a login.
func behindProxy(t *testing.T, adjust ...func(*Config)) *Node {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.Auth, cfg.TrustedProxies, cfg.AnonymousFrom = authEnforce, "127.0.0.1", "127.0.0.0/8,10.1.0.0/16"
	for _, a := range adjust {
		a(&cfg)
	}
	return runNode(t, cfg)
}

// forward returns the status and the body for a request with headers, given as names and values.
func forward(t *testing.T, n *Node, method, target string, headers ...string) string {
	t.Helper()
	return dialing{}.send(t, n.HTTPAddr(), method, target, headers...)
}

// dialing says how a test connects.
type dialing struct {
	from   string // a loopback address; empty: 127.0.0.1
	header string // precedes everything else
	tls    bool
}

// send is forward with the status 0 for a connection that fails.
func (d dialing) send(t *testing.T, address, method, target string, headers ...string) string {
	t.Helper()
	c, err := (&socket.Dialer{Dialer: net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(d.from)}}}).DialContext(t.Context(), "tcp", address)
	if errors.Is(err, syscall.EADDRNOTAVAIL) {
		t.Skip("SKIP: this system has no loopback address but 127.0.0.1: ", err)
	}
	require.NoError(t, err)
	defer func() { _ = c.Close() }()
	require.NoError(t, c.SetDeadline(time.Now().Add(nodeWait)))
	_, err = io.WriteString(c, d.header)
	require.NoError(t, err)
	if d.tls {
		c = tls.Client(c, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // the test's own node
	}
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+address+target, nil)
	require.NoError(t, err)
	for k := 0; k < len(headers); k += 2 {
		r.Header.Add(headers[k], headers[k+1])
	}
	r.Host = r.Header.Get("Host")
	_ = r.Write(c) // the read has the error
	resp, err := http.ReadResponse(bufio.NewReader(c), r)
	if err != nil {
		return "0 " + err.Error()
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return "0 " + err.Error()
	}
	return strconv.Itoa(resp.StatusCode) + " " + string(body)
}

// forwardCall sets up a gRPC connection that begins with a header, and returns the answer to a query.
func forwardCall(t *testing.T, n *Node, header string) (string, error) {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+n.GRPCAddr(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})), grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err == nil {
				_, err = io.WriteString(c, header)
			}
			return c, err
		}))
	require.NoError(t, err)
	defer func() { _ = conn.Close() }()
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, "/BiRequestStream/requestBiStream")
	if err != nil {
		return "", err
	}
	answer := new(wire.Payload)
	_ = stream.SendMsg(&wire.Payload{Type: wire.TypeConnectionSetup, Body: [][]byte{[]byte(`{"abilityTable":{}}`)}}) // RecvMsg has the error
	if err := stream.RecvMsg(answer); err != nil {
		return "", err
	}
	query := &wire.Payload{Type: wire.TypeServiceQuery, Body: [][]byte{[]byte(`{"serviceName":"s","groupName":"g"}`)}}
	err = conn.Invoke(t.Context(), "/Request/request", query, answer)
	return string(answer.JSON()), err
}

const (
	forwardedFor = "X-Forwarded-For"
	someList     = "/nacos/v1/ns/instance/list?serviceName=s"
)

func proxyHeader(ip string) string { return "PROXY TCP4 " + ip + " 127.0.0.1 5 9848\r\n" }

func TestTrustedProxies_RightsFollowTheClient(t *testing.T) {
	t.Parallel()
	n := behindProxy(t)
	for client, allowed := range map[string]bool{"10.1.0.7": true, "10.2.0.7": false, "127.0.0.1": false, "127.0.0.9": false, "": false} {
		var header string
		var headers []string
		if client != "" {
			header, headers = proxyHeader(client), []string{forwardedFor, "10.1.0.8", forwardedFor, client}
		}
		if client == "127.0.0.1" { // a trusted proxy may name the next hop
			headers = headers[2:]
		}
		require.Regexp(t, map[bool]string{true: "^200", false: "^403.*trusted-proxies"}[allowed], forward(t, n, "GET", someList, headers...), client)
		answer, err := forwardCall(t, n, header)
		require.NoError(t, err)
		require.Contains(t, answer, map[bool]string{true: `"resultCode":200`, false: "trusted-proxies"}[allowed], client)
	}
	require.Regexp(t, "^403", forward(t, n, "GET", someList, forwardedFor, "10.1.0.7", "Sec-Fetch-Site", "cross-site"))

	operator := operatorBearer(t, n)
	require.Regexp(t, "^200", forward(t, n, "GET", someList, "Authorization", operator))
	require.Regexp(t, "^403", forward(t, n, "GET", someList, "Authorization", operator, forwardedFor, "127.0.0.1"))
}

func TestTrustedProxies_OthersNameNobody(t *testing.T) {
	t.Parallel()
	n := behindProxy(t, func(c *Config) {
		c.TrustedProxies, c.Anonymous, c.AnonymousFrom = "127.0.0.2", access.AnonymousWrite, "10.1.0.0/16"
	})
	require.Regexp(t, "^403", forward(t, n, "GET", someList, forwardedFor, "10.1.0.7"))
	_, err := forwardCall(t, n, proxyHeader("10.1.0.7"))
	require.Error(t, err)
}

func TestTrustedProxies_RecordsNameTheClient(t *testing.T) {
	t.Parallel()
	n := behindProxy(t, func(c *Config) { c.Auth = authObserve })
	const config = "/nacos/v1/cs/configs?dataId=a&group=g"
	require.Equal(t, "200 true", forward(t, n, "POST", config+"&content=main", forwardedFor, "10.1.0.7"))
	require.Equal(t, "200 true", forward(t, n, "POST", config+"&content=beta", "betaIps", "10.1.0.8"))
	require.Equal(t, "200 beta", forward(t, n, "GET", config, "X-Real-IP", "10.1.0.8"))
	require.Equal(t, "200 main", forward(t, n, "GET", config, forwardedFor, "10.1.0.8, 10.1.0.9"))
	require.Contains(t, forward(t, n, "GET", config+"&show=all"), `"createIp":"10.1.0.7"`)
	require.Equal(t, "200 ok", forward(t, n, "POST", "/nacos/v1/ns/instance?serviceName=s&ip=127.0.0.1&port=80"))
	require.Regexp(t, "^200", forward(t, n, "GET", someList, forwardedFor, "10.1.0.6"))
	require.Contains(t, forward(t, n, "GET", "/rollcall/v1/holders?service=s&address=127.0.0.1:80"), "10.1.0.6")
}

func TestTrustedProxies_WrongPasswordsCountForOneClient(t *testing.T) {
	t.Parallel()
	n := behindProxy(t)
	guess := func(client string, k int) string {
		return forward(t, n, "GET", someList+"&"+url.Values{"username": {"anna"}, "password": {strconv.Itoa(k)}}.Encode(), forwardedFor, client)
	}
	var answer string
	for k := 0; k < 100 && !strings.Contains(answer, "Too many"); k++ {
		answer = guess("10.1.0.7", k)
	}
	require.Contains(t, answer, "Too many")
	require.NotContains(t, guess("10.1.0.8", -1), "Too many")
}

func TestTrustedProxies_TLSIsRequiredOfTheClient(t *testing.T) {
	t.Parallel()
	n := behindProxy(t, func(c *Config) { c.Auth, c.TLS = authObserve, access.TLSRequire })
	require.Regexp(t, "^200", forward(t, n, "GET", someList), "the command line")
	require.Regexp(t, "^200", forward(t, n, "GET", someList, forwardedFor, "10.1.0.7", "X-Forwarded-Proto", "https"))
	require.Contains(t, forward(t, n, "GET", someList, forwardedFor, "10.1.0.7", "X-Forwarded-Proto", "https, http"), "requires TLS")
	require.Contains(t, forward(t, n, "GET", someList, forwardedFor, "127.0.0.1"), "requires TLS")
	for _, header := range []string{"", proxyHeader("127.0.0.1")} {
		_, err := forwardCall(t, n, header)
		require.Error(t, err)
	}
}

func TestTrustedProxies_HeadersDisagree_NoAnonymousPermissions(t *testing.T) {
	t.Parallel()
	n := behindProxy(t)
	for realIP, want := range map[string]string{"10.1.0.7": "^200", "127.0.0.1": "^200", "10.9.9.7": "^403.*client-address-header", "x": "^403"} {
		require.Regexp(t, want, forward(t, n, "GET", someList, forwardedFor, "10.1.0.7:55", "X-Real-IP", realIP), realIP)
	}
}

func TestClientAddressHeader_OnlyThatOneApplies(t *testing.T) {
	t.Parallel()
	for name, values := range map[string]map[string]string{
		"x-real-ip": {"10.1.0.7": "^200", "10.9.9.7": "^403", "10.1.0.7, 10.9.9.7": "^403", "": "^403"},
		"Forwarded": {
			`for=10.9.9.7, proto=http; For="10.1.0.7:55", for=127.0.0.1`: "^200", `for=10.1.0.7, for=10.9.9.7`: "^403",
			`for=10.1.0.7, proto=http`: "^403", `for=10.9.9.7;host="a,for=10.1.0.7;x="`: "^403", `for=10.9.9.7;host="a,for=10.1.0.7;x=\"b"`: "^403",
		},
	} {
		n := behindProxy(t, func(c *Config) { c.ClientAddressHeader = name })
		require.Regexp(t, "^403", forward(t, n, "GET", someList, forwardedFor, "10.1.0.7"))
		for value, want := range values {
			require.Regexp(t, want, forward(t, n, "GET", someList, name, value, forwardedFor, "10.1.0.8"), value)
		}
	}
}

func TestProxyProtocol_OnTheHTTPPort(t *testing.T) {
	t.Parallel()
	const v2 = "\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c" + "\x0a\x01\x00\x07\x7f\x00\x00\x01\x00\x05\x22\x90" // from 10.1.0.7:5
	for _, mode := range []string{access.TLSOff, access.TLSOptional, access.TLSRequire} {
		n := behindProxy(t, func(c *Config) { c.TLS = mode })
		silent, err := new(net.Dialer).DialContext(t.Context(), "tcp", n.HTTPAddr())
		require.NoError(t, err)
		for header, want := range map[string]string{proxyHeader("10.1.0.7"): "^200", v2: "^200", proxyHeader("10.9.9.7"): "^403.*needs credentials"} {
			send := func(encrypted bool) string {
				return dialing{header: header, tls: encrypted}.send(t, n.HTTPAddr(), "GET", someList, forwardedFor, "10.1.0.8", "X-Forwarded-Proto", "https")
			}
			if mode != access.TLSOff {
				require.Regexp(t, want, send(true), "%s %q", mode, header)
			}
			if mode == access.TLSRequire {
				want = "^403.*requires TLS"
			}
			require.Regexp(t, want, send(false), "%s %q", mode, header)
		}
		require.Regexp(t, "^(0|400) ", dialing{header: "PROXY TCP4 nonsense\r\n"}.send(t, n.HTTPAddr(), "GET", "/livez"))
		require.NoError(t, silent.Close())
	}
}

func TestProxyProtocol_Required(t *testing.T) {
	t.Parallel()
	for mode, byHeader := range map[string]string{proxyRequire: "^403.*proxy-protocol", proxyRequireGRPC: "^200"} {
		n := behindProxy(t, func(c *Config) { c.ProxyProtocol, c.Console = mode, "127.0.0.1:0" })
		for _, header := range []string{"", "PROXY UNKNOWN\r\n"} {
			d := dialing{header: header}
			require.Regexp(t, byHeader, d.send(t, n.HTTPAddr(), "GET", someList, forwardedFor, "10.1.0.7"))
			require.Regexp(t, "^200", d.send(t, n.HTTPAddr(), "GET", "/readyz"), "a probe")
			require.Regexp(t, "^200", d.send(t, n.HTTPAddr(), "GET", "/metrics", "Authorization", operatorBearer(t, n)), "the command line")
			answer, err := forwardCall(t, n, header)
			require.NoError(t, err)
			require.Contains(t, answer, "--proxy-protocol")
		}
		atConsole := dialing{}.send(t, n.console.Addr().String(), "GET", "/rollcall/v1/services", forwardedFor, "10.1.0.7")
		require.Equal(t, mode == proxyRequire, strings.Contains(atConsole, "--proxy-protocol"), atConsole)
		require.Regexp(t, "^200", dialing{header: proxyHeader("10.1.0.7")}.send(t, n.HTTPAddr(), "GET", someList))
		answer, err := forwardCall(t, n, proxyHeader("10.1.0.7"))
		require.NoError(t, err)
		require.Contains(t, answer, `"resultCode":200`)
	}
}

func TestTrustedProxies_InvalidValue(t *testing.T) {
	t.Parallel()
	for want, c := range map[string]struct{ proxies, header, protocol string }{
		`trusted-proxies: "nginx" is no address range`:               {"nginx", "", ""},
		`client-address-header is "A,B": it must be the name`:        {"::1", "A,B", ""},
		`client-address-header is "A", but trusted-proxies is empty`: {"", "A", ""},
		`client-address-header is "A", but no header applies`:        {"::1", "A", proxyRequire},
		`proxy-protocol is "on": it must be`:                         {"::1", "", "on"},
		`proxy-protocol is "require", but trusted-proxies is empty`:  {"", "", proxyRequire},
	} {
		cfg := nodeConfig(t)
		cfg.TrustedProxies, cfg.ClientAddressHeader, cfg.ProxyProtocol = c.proxies, c.header, c.protocol
		require.ErrorContains(t, cfg.Validate(), want)
	}
}
