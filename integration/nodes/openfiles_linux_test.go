package nodes

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

func TestOpenFiles_ANodeReportsItsOwnLimit(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.Nodes[0].RequireTool(t, "status", "--wait")
	status := c.Nodes[0].Status(t)
	pid, err := c.Nodes[1].PID()
	require.NoError(t, err)
	var limit unix.Rlimit
	require.NoError(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &limit))
	require.NoError(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: limit.Max}, nil))
	require.Contains(t, problemtest.Await(t, status, "port-closed").Text, "the limit of 3 open files is reached on n2")
	problemtest.AwaitEnd(t, status, api.ProblemNodeUnreachable)
	require.NoError(t, unix.Prlimit(pid, unix.RLIMIT_NOFILE, &limit, nil))
	problemtest.AwaitEnd(t, status, "port-closed")
	require.Empty(t, problemtest.Find(status(), api.ProblemNodeSecret))
}
