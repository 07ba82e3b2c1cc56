package raftstore

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestWitness_SaysTheTruthOrNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	says := func() checkpoint {
		seen, err := readWitness(dir)
		require.NoError(t, err)
		return seen
	}
	require.Zero(t, says())
	w, err := openWitness(dir, checkpoint{3, "server"})
	require.NoError(t, err)
	require.Equal(t, checkpoint{3, "server"}, says())
	for _, index := range []uint64{1 << 50, 77} {
		w.record(index)
		require.Equal(t, checkpoint{index, "server"}, says())
	}
	require.NoError(t, w.close())

	path := filepath.Join(dir, commitFile)
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	for n := range whole {
		altered := bytes.Clone(whole)
		altered[n] ^= 1
		for _, b := range [][]byte{altered, whole[:n]} {
			require.NoError(t, os.WriteFile(path, b, 0o600))
			require.Contains(t, []uint64{0, 77}, says().index, "%q", b)
			require.Contains(t, []raft.ServerID{"", "server"}, says().server, "%q", b)
		}
	}

	require.NoError(t, os.WriteFile(path, []byte(checkedLine("77")), 0o600))
	require.Equal(t, checkpoint{index: 77}, says(), "release 7ef36c7 writes one short line")
}
