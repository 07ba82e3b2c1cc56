package raftstore

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

func (c *cluster) awaitRemoved(want ...string) {
	c.t.Helper()
	for _, n := range c.running() {
		c.eventually(func() bool {
			return slices.Equal(n.Removed(), want) && len(n.Records(naming.ServiceKey{}, collectionRemoved)) == len(want)
		}, n.name)
	}
}

func (c *cluster) backup() []byte {
	c.t.Helper()
	var out bytes.Buffer
	_, err := c.leader().Save(&out)
	require.NoError(c.t, err)
	return out.Bytes()
}

// restore returns after all nodes have applied the backup.
func (c *cluster) restore(backup []byte) {
	c.t.Helper()
	var err error
	c.eventually(func() bool { // a leader on a busy machine can lose its role in the middle
		err = c.leaderDo(func(lead *node) error {
			_, _, err := lead.Restore(c.t.Context(), bytes.NewReader(backup))
			return err
		})
		return !errors.Is(err, consistency.ErrUnknownOutcome)
	}, "restore")
	require.NoError(c.t, err)
	for _, n := range c.running() {
		c.eventually(func() bool { return n.WaitConsistent(c.t.Context()) == nil }, n.name)
	}
}

func TestRemoved_NodeIsListedUntilItIsBackOrRemoved(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		all := []string{"n1", "n2", "n3", "n4"}
		c := startCluster(t, 4, nil)
		c.awaitConfigured("n1 n2 n3 n4")
		before := c.backup()
		c.kill("n4")
		c.awaitRemoved("n4")
		after := c.backup()
		c.restore(before)
		c.awaitRemoved("n4")
		for _, name := range all[:3] {
			c.kill(name)
		}
		for _, name := range all[:3] {
			c.start(name, 0)
		}
		c.awaitReady()
		for _, n := range c.running() {
			require.Equal(t, all, n.Members())
		}

		c.wipe("n4")
		c.start("n4", 0)
		c.awaitConfigured("n1 n2 n3 n4")
		c.awaitRemoved()

		for _, by := range []string{"n4", c.node("n4").ID()} { // a node that leaves gives its id
			c.kill("n4")
			c.awaitRemoved("n4")
			require.NoError(t, c.leaderDo(func(lead *node) error { return lead.Remove(t.Context(), by) }))
			c.restore(after)
			c.awaitRemoved()
			for _, n := range c.running() {
				c.eventually(func() bool { return slices.Equal(n.Members(), all[:3]) })
			}
			c.start("n4", 0)
			c.awaitConfigured("n1 n2 n3 n4")
		}
	})
}

// A follower uses the new configuration before it has applied the record.
func TestRemoved_SlowFollowerStillListsTheNode(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 4, patient)
	c.awaitConfigured("n1 n2 n3 n4")
	lead := c.leader()
	followers := slices.DeleteFunc(c.running(), func(n *node) bool { return n == lead })
	slow, gone := followers[0], followers[1]
	slow.fsm.mu.Lock()
	defer slow.fsm.mu.Unlock()
	c.kill(gone.name)
	c.eventually(func() bool { _, ok := slow.view().away[gone.ID()]; return !ok && len(slow.servers()) == 3 })
	require.Empty(t, slow.Removed())
	require.Contains(t, slow.Members(), gone.name)
}

func TestDataLost_OnlyIfNoLeaderHasTheData(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		requireLost := func(want bool) {
			t.Helper()
			c.awaitReady()
			for _, n := range c.running() {
				c.eventually(func() bool { return n.WaitConsistent(t.Context()) == nil }, n.name)
				require.Equal(t, want, n.DataLost(), n.name)
				require.Equal(t, want, n.AwaitsRestore(), n.name)
			}
		}
		requireLost(false)

		c.kill("n3")
		c.wipe("n3")
		require.NoError(t, MarkLost(c.node("n3").dir))
		c.start("n3", 0)
		c.awaitConfigured("n1 n2 n3")
		requireLost(false)
		require.Empty(t, c.leader().Records(naming.ServiceKey{}, collectionRemoved), "n3 is back")

		for _, name := range c.names() {
			c.kill(name)
		}
		for _, name := range c.names() {
			c.wipe(name)
		}
		require.NoError(t, MarkLost(c.node("n2").dir)) // the others have new disks
		c.startAll(3)
		requireLost(true)

		c.restore(c.backup()) // of the empty cluster
		requireLost(false)
	})
}
