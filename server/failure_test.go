package server

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNode_Failed_ReceivesTheErrorOfRaftOrTheSeed(t *testing.T) {
	t.Parallel()
	for failing := range 2 {
		sources, fatal := [2]chan error{make(chan error, 1), make(chan error, 1)}, errors.New("fatal")
		n := new(Node)
		n.watchFailures(sources[0], sources[1])
		require.NoError(t, n.parts[0].start())
		sources[failing] <- fatal
		require.Equal(t, fatal, <-n.Failed())
		require.NoError(t, n.Close())
	}
}
