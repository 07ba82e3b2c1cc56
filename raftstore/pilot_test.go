package raftstore

import (
	"testing"

	autopilot "github.com/hashicorp/raft-autopilot"
	"github.com/stretchr/testify/require"
)

func TestPilot_RemoveFailedServer_WaitsForNoWriteAndKeepsThreeServers(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	servers := []*autopilot.Server{{ID: "a", Name: "a", Address: "a/a/"}, {ID: "b", Name: "b", Address: "b/b/"}, {ID: "c", Name: "c", Address: "c/c/"}}
	for _, o := range servers {
		require.NoError(t, s.raft.AddNonvoter(o.ID, o.Address, 0, wait).Error())
	}
	p := newPilot(s)

	resumeCh := make(chan struct{})
	s.batcher.aloneCh <- func() { <-resumeCh } // a call that waits for its write times out, and removes nothing
	p.RemoveFailedServer(servers[0])
	p.RemoveFailedServer(servers[1])
	close(resumeCh)
	p.stop()
	require.Equal(t, []string{"a"}, s.Removed())

	p.RemoveFailedServer(servers[1]) // decided before the first removal was complete
	p.stop()
	require.Len(t, s.servers(), minVoters)
}
