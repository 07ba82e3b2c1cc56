package command

import (
	"bufio"
	"context"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/naming"
)

func TestEvents_ListAndFollow(t *testing.T) {
	address := startServer(t)
	admin, err := client.NewAdmin(address, "", "test")
	require.NoError(t, err)
	svc := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "orders"}
	require.NoError(t, admin.Register(t.Context(), svc, naming.NewInstance("::1", 80)))
	events := func(args ...string) (string, error) {
		return run(t, append([]string{"events", "--server", address}, args...)...)
	}
	for _, args := range [][]string{{}, {"orders"}, {"[::1]:80"}, {"orders", "::1"}, {"--since", "1d", "--kind", "registered"}} {
		out, err := events(args...)
		require.NoError(t, err)
		require.Regexp(t, `registered +orders +\[::1\]:80`, out)
	}
	for want, args := range map[string][]string{
		"did you mean orders": {"order"}, `kind is "gone"`: {"--kind", "gone"}, `since is "15"`: {"--since", "15"},
		"must be ip or ip:port": {"127.0.0.1:99999"}, "leave out --until": {"-f", "--until", "1m"},
	} {
		_, err := events(args...)
		require.ErrorContains(t, err, want)
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	r, w := io.Pipe()
	root := newRoot()
	root.SetOut(w)
	root.SetArgs([]string{"events", "orders", "--follow", "--jq", ".kind", "--server", address})
	go func() { w.CloseWithError(root.ExecuteContext(ctx)) }()
	lines := bufio.NewScanner(r)
	require.True(t, lines.Scan())
	require.Equal(t, "registered", lines.Text())
	require.NoError(t, admin.Deregister(t.Context(), svc, naming.InstanceKey{Cluster: naming.DefaultCluster, IP: "::1", Port: 80}))
	require.True(t, lines.Scan())
	require.Equal(t, "deregistered", lines.Text())
	cancel()
	require.False(t, lines.Scan())
}
