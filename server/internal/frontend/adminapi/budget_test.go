package adminapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/frontend/web"
)

func TestBusyPort_IsUnavailable(t *testing.T) {
	require.Equal(t, api.CodeUnavailable, translate(web.NewError(http.StatusServiceUnavailable, "busy")).Code)
}

func TestBackupLimit_FollowsTheMemory(t *testing.T) {
	limit, err := backupLimit(300 << 20)
	require.EqualValues(t, 100<<20, limit)
	require.ErrorContains(t, err, "give the nodes more memory")
	for _, memory := range []int64{0, 8 << 30} {
		limit, err = backupLimit(memory)
		require.EqualValues(t, maxSnapshot, limit)
		require.ErrorContains(t, err, "larger than 1073741824 bytes")
	}
}
