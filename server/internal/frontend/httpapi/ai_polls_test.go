package httpapi

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestServerQuery_IsAPollAtTheIntervalOfItsProgram(t *testing.T) {
	t.Parallel()
	n := start(t)
	created := n.do(t, "POST /nacos/v3/admin/ai/mcp", nil, url.Values{
		"serverSpecification":   {`{"name":"w","version":"1","protocol":"mcp-sse"}`},
		"endpointSpecification": {`{"type":"REF","data":{"namespaceId":"public","groupName":"g","serviceName":"s"}}`},
	})
	require.Equal(t, http.StatusOK, created.status, created.body)
	want := map[string]time.Duration{
		"python-httpx/0.28.1": time.Minute, "Java/25": 30 * time.Second, "curl/8": 10 * time.Second,
	}
	for agent := range want {
		n.do(t, "GET /nacos/v3/admin/ai/mcp?mcpName=w", http.Header{"User-Agent": {agent}}, nil)
	}
	n.do(t, "GET /v0.1/servers", http.Header{"User-Agent": {"an editor"}}, nil)
	got := make(map[string]time.Duration)
	polls, _ := n.engine.Polls(naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"})
	for _, p := range polls {
		got[p.Agent] = p.Next.Sub(p.At)
	}
	require.Equal(t, want, got)
}
