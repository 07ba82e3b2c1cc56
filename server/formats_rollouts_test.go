package server

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// The fixture is that of scripts/make-rollout-fixture.sh.
func TestFormats_Rollouts_KeepTheirVersionsAndEvidence(t *testing.T) {
	f := &fixture{archive: filepath.Join("testdata", "rollouts.tar.gz")}
	operator := operatorOf(t, runNode(t, f.config(folderConfig(t, f.unpack(t, "data")))))
	read := func(id string) api.Config {
		config, err := operator.Consistent().ReadConfig(t.Context(), naming.ServiceKey{Name: id})
		require.NoError(t, err)
		return config
	}

	require.Equal(t, "new\n", read("finished").Content)
	require.NotEmpty(t, read("finished").Rollout)

	history, err := operator.All(t.Context(), endpoint.ListVersions, api.ConfigHistoryQuery{DataID: "withdrawn"})
	require.NoError(t, err)
	require.Equal(t, "the renderer at 127.0.0.1 has refused the file", history.Items[0].Note)

	_, err = operator.Call(t.Context(), endpoint.PromoteRelease, api.ConfigReleaseEnd{DataID: "harmful"}, nil)
	require.ErrorContains(t, err, "has refused the file")

	// Its recipient is gone, and its time is long over.
	for began := time.Now(); len(read("running").Releases) > 0; <-time.After(100 * time.Millisecond) {
		require.Less(t, time.Since(began), nodeWait)
	}
	require.Equal(t, "old\n", read("running").Content)
}
