package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConsole_RemovesOnlyPersistentInstances(t *testing.T) {
	n := start(t)
	const at = "/ns/instance?ip=127.0.0.7&port=80&serviceName="
	n.ok(t, "POST /nacos/v3/admin"+at+"db&ephemeral=false")
	n.ok(t, "POST /nacos/v3/admin"+at+"web")
	for _, ephemeral := range []string{"db&ephemeral=true", "web&ephemeral=true", "web"} {
		r := n.do(t, "DELETE /v3/console"+at+ephemeral, nil, nil)
		require.Equal(t, http.StatusBadRequest, r.status, ephemeral)
		require.Contains(t, r.body, "DELETE /nacos/v3/admin/ns/instance")
	}
	n.ok(t, "DELETE /v3/console"+at+"db&clusterName=other")
	n.ok(t, "GET /nacos/v3/admin"+at+"db")
	for range 2 {
		n.ok(t, "DELETE /v3/console"+at+"db")
	}
	require.Equal(t, http.StatusNotFound, n.do(t, "GET /nacos/v3/admin"+at+"db", nil, nil).status)
	n.ok(t, "GET /nacos/v3/admin"+at+"web")
}

func TestSwitchesV3_HealthCheck_HasTheNameOfTheAnswerToo(t *testing.T) {
	n := start(t)
	const change = "/ns/ops/switches?entry=healthCheckEnabled&value=false"
	require.Equal(t, http.StatusBadRequest, n.do(t, "PUT /nacos/v2"+change, nil, nil).status)
	n.ok(t, "PUT /nacos/v3/admin"+change)
	require.False(t, n.registry.Switches().HealthCheckEnabled)
}

func TestLookupV3_UnknownType_RecommendsNoRefusedType(t *testing.T) {
	r := start(t).do(t, "PUT /nacos/v3/admin/core/cluster/lookup?type=dns", nil, nil)
	require.Equal(t, http.StatusBadRequest, r.status)
	require.Contains(t, r.body, "--join")
}

func TestPermission_ResourceWithoutAKind_IsToldBothKinds(t *testing.T) {
	n := start(t)
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "shop", "shop:*:*", "r"))
	r := n.do(t, "POST /nacos/v3/auth/permission?role=shop&action=r&resource=shop:G:db.yaml", nil, nil)
	require.Equal(t, http.StatusBadRequest, r.status)
	require.Regexp(t, "naming/SERVICE.*config/DATAID", r.body)
}
