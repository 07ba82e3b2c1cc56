package raftstore

import (
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/simulation"
)

// withheldEntries sends only heartbeats to one server, as the library does while it pauses after failures.
type withheldEntries struct {
	*raft.InmemTransport
	from *atomic.Pointer[raft.ServerID]
}

func (w withheldEntries) AppendEntries(
	id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if from := w.from.Load(); from != nil && *from == id && !isHeartbeat(args) {
		return errUnreachable
	}
	return w.InmemTransport.AppendEntries(id, to, args, resp)
}

func TestDisk_RestartOnAFullDisk_NamesTheDiskBeforeAWriteFails(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		var from atomic.Pointer[raft.ServerID]
		c := startCluster(t, 3, func(cfg *Config) {
			patient(cfg)
			inMemory, _ := cfg.Transport.(*raft.InmemTransport)
			cfg.Transport = withheldEntries{inMemory, &from}
		})
		full := c.follower()
		c.kill(full.name)
		c.writeAll(c.leader(), 0, 1)
		from.Store(&full.id)
		var disk faulty
		disk.set("space")
		c.prepare = func(_ string, s *Store) { disk.replace(s) }
		full = c.start(full.name, 0)

		c.eventually(full.outdated.Load)
		require.NoError(t, full.logs.writeError())
		require.ErrorContains(t, full.Ready(), "disk has not taken the latest writes")
		from.Store(nil)
		c.awaitReady()
	})
}
