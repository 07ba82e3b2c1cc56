package httpapi

import (
	"errors"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestState_NeedsNoCredentials(t *testing.T) {
	t.Parallel()
	n, _ := guarded(t)
	for path, version := range map[string]string{
		"/nacos/v1/console/server/state": "2.5.1", "/v3/console/server/state": "3.0.3", "/nacos/v3/admin/core/state": "3.0.3",
	} {
		require.Contains(t, n.ok(t, "GET "+path).body, `"version":"`+version+`"`)
	}
	require.NotContains(t, n.ok(t, "GET /nacos/").body, "1.2.3", "the version of Rollcall itself needs credentials")
	require.Equal(t, "UP", n.ok(t, "GET /nacos/v1/cs/health").body)
	n.persistent.Fail(errors.New("loading"))
	require.Equal(t, http.StatusServiceUnavailable, n.do(t, "GET /nacos/v1/cs/health", nil, nil).status)
}

func TestGreeting_CountsWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	for resource, count := range map[string]string{"*:*:*": "4", "shop:open:*": "1", "*:*:config/*": "0"} {
		n, user := restricted(t, resource)
		require.Contains(t, n.do(t, "GET /nacos/v1/ns/health/server", user, nil).body, "total services: "+count+",", resource)
	}
}
