package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/server/internal/config/appconfig"
)

func TestMonitorRole_SeesThatConfigurationsChange_ButNoContentOrChecksum(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.Auth = DefaultConfig().Auth
	n := runNode(t, cfg)
	operator := adminOf(t, n)
	publishVersions(t, n, "db.yaml", appconfig.Write{}, "password: Kettle42")
	require.NoError(t, operator.AddUser(t.Context(), "prometheus", "", "", []string{account.RoleMonitor}, true))
	token, err := operator.AddSecret(t.Context(), "prometheus")
	require.NoError(t, err)
	get := func(target string) (int, string) {
		status, _, body := auditCall(t, n, "GET "+target, "", "Authorization", "Bearer "+token)
		return status, body
	}

	for _, target := range []string{
		"/nacos/v1/cs/configs?dataId=db.yaml&group=DEFAULT_GROUP",
		"/rollcall/v1/config?dataId=db.yaml",
		"/rollcall/v1/configs/export",
	} {
		status, _ := get(target)
		require.Equal(t, http.StatusForbidden, status, target)
	}
	for _, target := range []string{"/metrics", "/rollcall/v1/services"} {
		status, _ := get(target)
		require.Equal(t, http.StatusOK, status, target)
	}
	_, overview := get("/rollcall/v1/overview")
	require.Contains(t, overview, `"configurations":1`)

	wait(t, func() bool {
		return len(eventNames(t, operator.WithToken(token), api.EventQuery{DataID: api.AllConfigs})) > 0
	})
	_, events := get("/rollcall/v1/events")
	require.Contains(t, events, "db.yaml")
	require.NotContains(t, events, "md5")
}
