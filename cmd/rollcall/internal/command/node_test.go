package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNode_StandaloneListAndState(t *testing.T) {
	address := startServer(t)
	out, err := run(t, "node", "list", "-o", "wide", "--server", address)
	require.NoError(t, err)
	require.Regexp(t, `leader +true +\d+ +\d+ +0 +ok`, out)
	require.True(t, strings.HasSuffix(out, "\nok: the cluster has a quorum, and all nodes are ready\n"), out)
	out, err = run(t, "node", "state", "--server", address)
	require.NoError(t, err)
	require.Regexp(t, `(?m)^role +leader$`, out)
	require.Regexp(t, `(?m)^persistent data +ok$`, out)
	_, err = run(t, "node", "state", "n9", "--server", address)
	require.ErrorContains(t, err, "knows no node [n9]")
	_, err = run(t, "node", "remove", "n9", "--server", address)
	require.ErrorContains(t, err, "raft has no node n9")
}
