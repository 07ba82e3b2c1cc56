package server

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rollcall/server/access"
	"rollcall/server/wire"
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
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.HTTPAddr()+target, nil)
	require.NoError(t, err)
	for k := 0; k < len(headers); k += 2 {
		r.Header.Add(headers[k], headers[k+1])
	}
	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: nodeWait}).Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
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

	token, err := os.ReadFile(filepath.Join(n.cfg.DataDir, operatorTokenFile))
	require.NoError(t, err)
	require.Regexp(t, "^200", forward(t, n, "GET", someList, "Authorization", "Bearer "+string(token)))
	require.Regexp(t, "^403", forward(t, n, "GET", someList, "Authorization", "Bearer "+string(token), forwardedFor, "127.0.0.1"))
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

func TestTrustedProxies_InvalidValue(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.TrustedProxies = "nginx"
	require.ErrorContains(t, cfg.Validate(), `trusted-proxies: "nginx" is no address range`)
}
