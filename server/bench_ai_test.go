//go:build unix

package server_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

// BenchmarkMCP lists MCP servers in one page, and queries one with ten tools and three endpoints. The cost of a list
// grows with the number of servers, and that of a query must not.
func BenchmarkMCP(b *testing.B) {
	for _, servers := range []int{200, 2000} {
		b.Run(fmt.Sprintf("servers=%d", servers), func(b *testing.B) {
			node := startNode(b, nil)
			sessions := openAll(b, node.GRPCAddr(), 3)
			releaseServers(b, sessions[0], servers)
			for n, s := range sessions {
				body := fmt.Sprintf(`{"mcpName":"server-0","address":"127.0.0.%d","port":8080,"type":"registerEndpoint"}`, n+2)
				require.NoError(b, succeeds(b, s, encode(b, wire.TypeServerEndpoint, body), `"success":true`, 1)())
			}
			web := newHTTPClient(b, node.HTTPAddr())
			get := func(path, query, text string, times int) op {
				request := httpRequest(http.MethodGet, "/nacos/v3/admin/ai/"+path, query)
				return func() error {
					if err := web.do(request); err != nil {
						return err
					}
					return checkCount(web.body, text, times)
				}
			}
			measureCPU(b, "list", get("mcp/list", fmt.Sprintf("pageSize=%d", servers), `"latestPublishedVersion"`, servers))
			measureCPU(b, "query/http", get("mcp", "mcpName=server-0", `"address"`, len(sessions)))
			query := encode(b, wire.TypeServerQuery, `{"mcpName":"server-0"}`)
			measureCPU(b, "query/grpc", succeeds(b, sessions[0], query, `"address"`, len(sessions)))
		})
	}
}

// releaseServers releases the servers server-0, server-1 and so on.
func releaseServers(b *testing.B, s *session, servers int) {
	b.Helper()
	tools := make([]string, 10)
	for n := range tools {
		tools[n] = fmt.Sprintf(`{"name":"tool%d","description":"Returns the weather forecast of a city for some days.",`+
			`"inputSchema":{"type":"object","properties":{"city":{"type":"string","description":"Name of the city"},`+
			`"days":{"type":"integer","description":"Number of days"}},"required":["city"]}}`, n)
	}
	require.NoError(b, each(servers, func(n int) error {
		body := fmt.Sprintf(`{"serverSpecification":{"name":"server-%d","protocol":"mcp-streamable",`+
			`"description":"Weather forecasts for the cities of the world.","versionDetail":{"version":"1.0.0"},`+
			`"remoteServerConfig":{"exportPath":"/mcp"}},"toolSpecification":{"tools":[%s]}}`, n, strings.Join(tools, ","))
		return succeeds(b, s, encode(b, wire.TypeServerRelease, body), `"success":true`, 1)()
	}))
}

// succeeds returns an op that sends a request over gRPC, and counts a text in its answer.
func succeeds(b *testing.B, s *session, request []byte, text string, times int) op {
	b.Helper()
	var answer []byte
	return func() error {
		if err := s.conn.Invoke(b.Context(), unaryMethod, request, &answer); err != nil {
			return err
		}
		return checkCount(answer, text, times)
	}
}

func checkCount(answer []byte, text string, times int) error {
	if found := bytes.Count(answer, []byte(text)); found != times {
		return fmt.Errorf("%s occurs %d times, not %d, in %.300q", text, found, times, answer)
	}
	return nil
}

// measureCPU reports the CPU time of an op, including that of its client.
func measureCPU(b *testing.B, name string, call op) {
	b.Helper()
	b.Run(name, func(b *testing.B) {
		require.NoError(b, call()) // fills the caches
		b.ReportAllocs()
		b.ResetTimer()
		took := drive(b, []op{call}, b.N)
		b.ReportMetric(float64(took.cpu.Microseconds())/float64(b.N), "cpu-µs/op")
	})
}
