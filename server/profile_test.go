package server

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"
)

// Profiles cover the whole process. Beside the parallel tests, they would have the stacks of hundreds of nodes.
func TestNode_ServesProfilesWhereAsked(t *testing.T) {
	other, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	taken := DefaultConfig()
	taken.DataDir, taken.Bind, taken.Pprof = t.TempDir(), "127.0.0.1", other.Addr().String()
	taken.Port = 0
	n, err := New(taken, "test", problem.NewReporter(nil))
	require.ErrorContains(t, err, "listen for profiles")
	require.ErrorContains(t, err, "--pprof")
	require.Nil(t, n)

	get := func(page string) (body string, err error) {
		ctx, cancel := context.WithTimeout(t.Context(), nodeWait)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+taken.Pprof+"/debug/pprof/"+page, nil)
		require.NoError(t, err)
		r, err := http.DefaultClient.Do(req)
		if err != nil {
			return "", err
		}
		b, err := io.ReadAll(r.Body)
		return string(b), errors.Join(err, r.Body.Close())
	}
	require.NoError(t, other.Close())
	n = runNode(t, taken)
	for profile, holds := range map[string]string{"heap": "heap profile", "mutex": "sampling period=100"} {
		body, err := get(profile + "?debug=1")
		require.NoError(t, err)
		require.Contains(t, body, holds)
	}
	require.NoError(t, n.Close())
	_, err = get("")
	require.Error(t, err, "it is closed with the node")
}
