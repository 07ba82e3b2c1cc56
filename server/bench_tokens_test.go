//go:build unix

package server_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/providertest"
	"rollcall/internal/wire"
	"rollcall/server"
)

// BenchmarkWorkloadToken queries a service with the JWT of a workload and with the token of a local user's login, in
// turns. Its ratios are the cost with the JWT divided by the cost with the login's token.
func BenchmarkWorkloadToken(b *testing.B) {
	node, jwt, own := startWithTokens(b)
	measure := func(b *testing.B, worker func(token string) op) {
		b.Helper()
		var withJWT, withOwn []op
		for range httpConns {
			withJWT, withOwn = append(withJWT, worker(jwt)), append(withOwn, worker(own))
		}
		took, other := inTurns(b, withJWT, withOwn)
		b.ReportMetric(took.wall.Seconds()/other.wall.Seconds(), "ratio")
		b.ReportMetric(took.cpu.Seconds()/other.cpu.Seconds(), "cpu-ratio")
	}
	b.Run("http", func(b *testing.B) {
		measure(b, func(token string) op {
			c, query := newHTTPClient(b, node.HTTPAddr()), withBearer(token, httpRequest(http.MethodGet, instancePath+"/list", "serviceName=ten"))
			return func() error { return c.do(query) }
		})
	})
	b.Run("grpc", func(b *testing.B) {
		measure(b, func(token string) op {
			query, err := wire.Codec{}.Marshal(&wire.Payload{
				Type: wire.TypeServiceQuery, Headers: []wire.Header{{Name: "accessToken", Value: token}},
				Body: [][]byte{[]byte(`{"namespace":"public","serviceName":"ten","groupName":"DEFAULT_GROUP","module":"naming"}`)},
			})
			require.NoError(b, err)
			conn, request := openAll(b, node.GRPCAddr(), 1)[0].conn, query.Materialize()
			var answer []byte
			require.NoError(b, conn.Invoke(b.Context(), unaryMethod, request, &answer))
			require.Equal(b, 10, bytes.Count(answer, []byte(`"ip":`)), "%s", answer)
			head, _, _ := bytes.Cut(answer, []byte(`"hosts"`)) // the rest has the time
			return call(b, conn, head, request)
		})
	})
}

// startWithTokens starts a node with the service ten, and returns two tokens with the role reader. The JWT has the
// 1 KB of a Kubernetes token. Its algorithm does not matter, because a node verifies each token once.
func startWithTokens(b *testing.B) (node *server.Node, jwt, own string) {
	b.Helper()
	issuer := providertest.NewIssuer(b)
	var dataDir string
	node = startNode(b, func(cfg *server.Config) {
		cfg.Auth, cfg.Anonymous, cfg.ProvidersFile = "enforce", "write", providertest.File(b, issuer.Workloads("ci"))
		dataDir = cfg.DataDir
	})
	registerTen(b, node.HTTPAddr())
	c, operator := newHTTPClient(b, node.HTTPAddr()), server.OperatorToken(dataDir, node.HTTPAddr())
	const user = "username=anna&password=correct-horse-battery"
	require.NoError(b, c.do(withBearer(operator, httpRequest(http.MethodPost, "/rollcall/v1/users", user+"&roles=reader"))))
	require.NoError(b, c.do(httpRequest(http.MethodPost, "/nacos/v1/auth/users/login", user)))
	var login struct{ AccessToken string }
	require.NoError(b, json.Unmarshal(c.body, &login))

	binding := "http://" + node.HTTPAddr() + "/rollcall/v1/binding?role=reader&provider=ci&subject=job"
	bind, err := http.NewRequestWithContext(b.Context(), http.MethodPut, binding, nil)
	require.NoError(b, err)
	bind.Header.Set("Authorization", "Bearer "+operator)
	bind.Close = true
	response, err := http.DefaultClient.Do(bind)
	require.NoError(b, err)
	require.NoError(b, response.Body.Close())
	require.Equal(b, http.StatusNoContent, response.StatusCode)
	return node, issuer.Token(providertest.Claims{"padding": strings.Repeat("x", 560)}), login.AccessToken
}

func withBearer(token string, request []byte) []byte {
	return bytes.Replace(request, []byte("\r\n"), []byte("\r\nAuthorization: Bearer "+token+"\r\n"), 1)
}
