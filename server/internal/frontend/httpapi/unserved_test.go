package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
)

func TestUnserved_ClientAndOperatorLearnWhatIsMissing(t *testing.T) {
	for request, api := range map[string]string{
		"POST /nacos/v3/admin/ai/mcp/draft":   "the prompts, skills and drafts of Nacos",
		"GET /nacos/v3/client/ai/prompt":      "the prompts, skills and drafts of Nacos",
		"GET /v3/console/ai/skills/list":      "the prompts, skills and drafts of Nacos",
		"POST /eureka/apps/BILLING":           "the Eureka API",
		"GET /eureka//apps/delta":             "the Eureka API",
		"PUT /nacos/eureka/v2/apps/BILLING/1": "the Eureka API",
		"GET /apps/":                          "the Eureka API",
		"PUT /v1/agent/service/register":      "the Consul API",
		"GET /v1/query":                       "the Consul API",
		"GET /v1/kv/config/application/":      "the Consul API",
		"GET /nacos/v1/health/service/orders": "the Consul API",
	} {
		n := start(t)
		for range 2 {
			r := n.do(t, request, nil, nil)
			require.Equal(t, http.StatusGone, r.status, request)
			require.Contains(t, r.body, "does not serve "+api, request)
		}
		notices := problemtest.Find(n.status(), "api-unserved")
		require.Len(t, notices, 1, request)
		require.Contains(t, notices[0].Text, "client 127.0.0.1", request)
		require.Contains(t, notices[0].Text, "has tried to use "+api, request)
		require.Contains(t, notices[0].Text, request)
	}
}

func TestUnserved_OtherUnknownPathsRaiseNoNotice(t *testing.T) {
	n := start(t)
	for _, path := range []string{"/favicon.ico", "/nacos/v1/ns/health/nothing", "/nacos/v3/admin/aid", "/application", "/v1"} {
		require.Equal(t, http.StatusNotFound, n.do(t, "GET "+path, nil, nil).status, path)
	}
	require.Empty(t, n.status().Notices)
}
