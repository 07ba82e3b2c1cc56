package server

import (
	"crypto/rand"
	"encoding/base64"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/server/internal/config/appconfig"
)

func TestOverview_WarnsWhileProtectedVersionsExceedTheQuota(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.AppConfigLimit = 1
	n := runNode(t, cfg)
	for range 4 {
		noise := make([]byte, 300<<10)
		_, _ = rand.Read(noise) // never fails
		publishVersions(t, n, "large", appconfig.Write{}, base64.StdEncoding.EncodeToString(noise))
	}
	require.Len(t, versionsOf(t, n, "large"), 4)
	o := askAboutCallers[api.Overview](t, n, "overview")
	require.Len(t, o.Problems, 1)
	problemtest.Await(t, statusOf(t, n), api.ProblemHistoryQuota)
	require.True(t, o.Safe)

	require.NoError(t, n.configs.Remove(t.Context(), publicConfig("large"), appconfig.Write{}))
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemHistoryQuota)
	require.Empty(t, askAboutCallers[api.Overview](t, n, "overview").Problems)
}
