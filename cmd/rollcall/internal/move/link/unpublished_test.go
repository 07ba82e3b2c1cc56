package link_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/naming"
)

// withFixedAddresses returns a link whose other side has the persistent services draft and online.
func withFixedAddresses(t *testing.T) link.Config {
	t.Helper()
	sites, cfg := twoSites(t)
	fixed := naming.NewInstance("127.0.0.1", 1)
	fixed.Ephemeral = false
	for _, name := range []string{"draft", "online"} {
		require.NoError(t, sites[link.There].app.Register(t.Context(), named(name), fixed))
	}
	return cfg
}

func TestCheck_LeavesOutTheFixedAddressesOfUnpublishedServers(t *testing.T) {
	t.Parallel()
	cfg := withFixedAddresses(t)
	cfg.Unpublished = func(_ context.Context, k naming.ServiceKey) bool { return k.Name == "draft" }
	result, err := link.Check(t.Context(), cfg)
	require.NoError(t, err)
	require.Len(t, result.Differences, 1)
	require.Equal(t, "online", result.Differences[0].Service)
	require.Empty(t, result.LeftOut)
}

func TestRun_DoesNotReportTheFixedAddressesOfUnpublishedServers(t *testing.T) {
	t.Parallel()
	cfg := withFixedAddresses(t)
	cfg.NewTask = func(string) link.Task { return new(slowTask) }
	r := start(t, cfg)
	r.awaitLine(t, "linked 2 services")
	r.awaitLine(t, "left out: online")
	r.mu.Lock()
	defer r.mu.Unlock()
	require.NotContains(t, r.out, "draft")
}
