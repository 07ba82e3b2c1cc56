package command_test

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/certtest"
	"rollcall/naming"
	"rollcall/server"
)

const lacksCertificate = "requires a client certificate"

// mutualNode requires client certificates, and has a certificate with only a DNS name.
type mutualNode struct {
	*clitest.Node
	ca, clientCA certtest.Certificate
	url          string
}

func startMutual(t *testing.T) (clitest.Shell, mutualNode) {
	t.Helper()
	ca, clientCA := certtest.NewCA(t), certtest.NewCA(t)
	own := ca.Issue(t, x509.Certificate{DNSNames: []string{"balancer.test", "localhost"}})
	sh, n := clitest.Start(t, func(cfg *server.Config) {
		cfg.TLSCert, cfg.TLSKey, cfg.TLSClientCA = own.Cert, own.Key, clientCA.Cert
		cfg.Node, cfg.Console = "localhost", "127.0.0.1:0"
	})
	url := strings.Replace(n.HTTPAddr(), "127.0.0.1", "https://localhost", 1)
	return sh.With("ROLLCALL_SERVER", url).With("ROLLCALL_CA", ca.Cert), mutualNode{n, ca, clientCA, url}
}

func presenting(c certtest.Certificate) string {
	return " --client-cert " + c.Cert + " --client-key " + c.Key
}

func TestClientCertificate_Commands(t *testing.T) {
	t.Parallel()
	sh, n := startMutual(t)
	good := n.clientCA.Issue(t, x509.Certificate{IsCA: true}).Issue(t, x509.Certificate{})
	sh.Expect("whoami"+presenting(good), 0, clitest.User)
	sh.With("ROLLCALL_CLIENT_CERT", good.Cert).With("ROLLCALL_CLIENT_KEY", good.Key).OK("user", "list")
	for _, line := range []string{"whoami", "status", "service list", "user list", "appconfig get a"} {
		for _, address := range []string{n.url, n.HTTPAddr()} {
			require.ErrorContains(t, sh.Run(strings.Fields(line+" --server "+address)...).Err, lacksCertificate, line)
		}
	}
	for cause, c := range map[string]certtest.Certificate{
		"unknown authority": n.ca.Issue(t, x509.Certificate{}),
		"expired":           n.clientCA.Issue(t, x509.Certificate{NotAfter: time.Now().Add(-time.Minute)}),
		"key usage": n.clientCA.Issue(t, x509.Certificate{
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		}),
		"client-key must have its private key": {Cert: good.Cert, Key: n.ca.Key},
	} {
		sh.Expect("user list"+presenting(c), 1, cause)
	}
	sh.Expect("user list --client-key "+good.Key, 2, "add --client-cert")
	sh.Expect("user list --server https://"+n.HTTPAddr(), 1, "by a name that its certificate has")
	sh.OK("healthcheck")
	sh.Expect("context add prod --server "+n.url+presenting(good), 0, "saved")
	sh.Expect("auth report", 0, "invalid client certificate")

	operator := clitest.New(t).With("ROLLCALL_DATA_DIR", n.DataDir)
	operator.OK("healthcheck")
	operator.Expect("auth report", 0, "no client certificate")
	require.Contains(t, operator.Run("status").Out, "no client certificate")
	operator.Expect("console --ca "+n.ca.Cert+" --server "+n.url, 0, "https://localhost:")
	require.Contains(t, n.ConsoleURL(), "https://localhost:")

	operator.Expect("config validate --tls-client-ca "+good.Key, 1, "has no certificate")
	withoutTLS := operator.Run("config", "validate", "--tls=off", "--tls-client-ca", good.Cert)
	require.ErrorContains(t, withoutTLS.Err, "need TLS")
}

func TestClientCertificate_IsNotNeededForProbesAndLogins(t *testing.T) {
	t.Parallel()
	_, n := startMutual(t)
	transport := &http.Transport{TLSClientConfig: n.ca.Trust(), DisableKeepAlives: true}
	for request, status := range map[string]int{
		"GET /livez": 200, "GET /readyz": 200, "GET /nacos/v1/console/health/readiness": 200,
		"POST /nacos/v1/auth/users/login?username=root&password=" + n.Token: 200,

		"GET /metrics": 403, "GET /nacos/v1/console/namespaces": 403, "GET /rollcall/v1/session": 403,
	} {
		for _, base := range []string{n.url, "http://" + n.HTTPAddr()} {
			method, path, _ := strings.Cut(request, " ")
			r, err := http.NewRequestWithContext(t.Context(), method, base+path, nil)
			require.NoError(t, err)
			r.Header.Set("Authorization", "Bearer "+n.Token)
			response, err := transport.RoundTrip(r)
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			require.Equal(t, status, response.StatusCode, base+path)
		}
	}
}

// cancelOnLog ends a context with a log line about a certificate as its cause.
type cancelOnLog context.CancelCauseFunc

func (cancel cancelOnLog) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "certificate") {
		cancel(errors.New(string(line)))
	}
	return len(line), nil
}

func TestClientCertificate_SDK(t *testing.T) {
	t.Parallel()
	_, n := startMutual(t)
	cfg := client.DefaultConfig()
	cfg.Token, cfg.CallTimeout, cfg.ConnectTimeout = n.Token, time.Minute, time.Minute
	cfg.Lookup = func(context.Context, string) ([]string, error) { return []string{"127.0.0.1"}, nil }
	port := func(address string) int { return int(netip.MustParseAddrPort(address).Port()) }
	cfg.GRPCOffset = port(n.GRPCAddr()) - port(n.HTTPAddr())
	register := func() error {
		ctx, cancel := context.WithCancelCause(t.Context())
		defer cancel(nil)
		if cfg.Mode == client.ModeHTTP { // it logs the refusal of its health check, and waits for another server
			cfg.Logger = slog.New(slog.NewTextHandler(cancelOnLog(cancel), &slog.HandlerOptions{Level: slog.LevelWarn}))
		}
		c, err := client.New(ctx, cfg)
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		defer func() { _ = c.Close() }()
		err = c.Register(ctx, naming.ServiceKey{Name: "orders"}, naming.NewInstance("127.0.0.1", 80))
		return cmp.Or(context.Cause(ctx), err)
	}
	for _, cfg.Mode = range []client.Mode{client.ModeGRPC, client.ModeHTTP} {
		cfg.Servers, cfg.TLS = []string{n.HTTPAddr()}, nil
		require.ErrorContains(t, register(), lacksCertificate)
		cfg.Servers, cfg.TLS = []string{n.url}, n.ca.Trust()
		require.ErrorContains(t, register(), lacksCertificate)
		cfg.TLS = n.ca.Trust(n.clientCA.Issue(t, x509.Certificate{}).Pair)
		require.NoError(t, register())
	}
}

func TestClientCertificate_CAIsReadAgain(t *testing.T) {
	t.Parallel()
	sh, n := startMutual(t)
	nextCA := certtest.NewCA(t)
	old, next := presenting(n.clientCA.Issue(t, x509.Certificate{})), presenting(nextCA.Issue(t, x509.Certificate{}))
	operator := n.Admin.WithToken(server.OperatorToken(n.DataDir, n.HTTPAddr()))
	status := func() api.Overview {
		overview, _ := operator.Call(t.Context(), endpoint.GetOverview, nil, nil)
		return overview
	}
	require.NoError(t, os.WriteFile(n.clientCA.Cert, nil, 0o600))
	n.Reload()
	require.Contains(t, problemtest.Await(t, status, "reload-failed").Text, "--tls-client-ca")
	sh.Expect("whoami"+old, 0, clitest.User)
	sh.Expect("whoami"+next, 1, "unknown authority")

	require.NoError(t, os.WriteFile(n.clientCA.Cert, []byte(nextCA.PEM), 0o600))
	problemtest.AwaitEnd(t, status, "reload-failed")
	sh.Expect("whoami"+old, 1, "unknown authority")
	sh.Expect("whoami"+next, 0, clitest.User)
}
