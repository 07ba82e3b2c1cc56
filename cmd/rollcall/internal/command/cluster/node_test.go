package cluster_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestNode_StandaloneListAndGet(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	out := sh.OK("node", "list", "-o", "wide")
	require.Regexp(t, `leader +true +\d+ +\d+ +0 +ok`, out)
	require.True(t, strings.HasSuffix(out, "\nok: the cluster has a quorum, and all nodes are ready\n"), out)
	out = sh.OK("node", "get")
	require.Regexp(t, `(?m)^role +leader$`, out)
	require.Regexp(t, `(?m)^persistent data +ok$`, out)
	require.Regexp(t, `(?m)^role +leader$`, sh.OK("node", "get"))
	require.ErrorContains(t, sh.Run("node", "get", "n9").Err, "knows no node [n9]")
	require.ErrorContains(t, sh.Run("node", "remove", "n9").Err, "raft has no node n9")
}
