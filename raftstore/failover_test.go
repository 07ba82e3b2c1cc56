package raftstore

import (
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/simulation"
)

func TestIsChosen_NeedsAMajorityAndTheBestLog(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 5, patient)
		c.writeAll(c.leader(), 0, 1)
		c.same()
		lead, term := c.leader(), c.leader().raft.CurrentTerm()
		followers := slices.DeleteFunc(c.running(), func(n *node) bool { return n == lead })
		slices.SortFunc(followers, func(a, b *node) int { return strings.Compare(a.ID(), b.ID()) })
		chosen := func() (names []string) {
			for _, n := range followers {
				if n.lostTerm.Load() == term && n.isChosen(t.Context(), lead.id, term) {
					names = append(names, n.name)
				}
			}
			return names
		}

		followers[0].lostTerm.Store(term)
		followers[1].lostTerm.Store(term)
		followers[2].lostTerm.Store(term - 1)
		require.Empty(t, chosen(), "a firewall may refuse the connections of a minority")

		followers[2].lostTerm.Store(term)
		followers[3].lostTerm.Store(term)
		require.Equal(t, []string{followers[0].name}, chosen())

		lead.transport.Disconnect(followers[0].transport.LocalAddr())
		c.writeAll(lead, 1, 1)
		c.eventually(func() bool { return followers[1].raft.LastIndex() == lead.raft.LastIndex() })
		require.Equal(t, []string{followers[1].name}, chosen(), "the first one lacks an entry")
	})
}

func TestIsChosen_PassesOverAFullDisk(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c, disks := startFaulty(t)
		lead := c.leader()
		term := lead.raft.CurrentTerm()
		followers := slices.DeleteFunc(c.running(), func(n *node) bool { return n == lead })
		slices.SortFunc(followers, func(a, b *node) int { return strings.Compare(a.ID(), b.ID()) })
		disks[followers[0].name].set("space")
		c.eventually(func() bool { return followers[1].view().byID[followers[0].ID()].ReadOnly })
		for _, n := range followers {
			n.lostTerm.Store(term)
		}
		require.False(t, followers[0].isChosen(t.Context(), lead.id, term))
		require.True(t, followers[1].isChosen(t.Context(), lead.id, term))
	})
}

func TestChoose(t *testing.T) {
	t.Parallel()
	const lostTerm = 7
	voter := func(id raft.ServerID, term, index uint64) candidate {
		return candidate{id: id, Stats: Stats{Term: term, LastIndex: index, LostTerm: lostTerm}}
	}
	full := func(c candidate) candidate {
		c.readOnly = true
		return c
	}
	for name, tc := range map[string]struct {
		all    []candidate
		quorum int
		want   raft.ServerID
	}{
		"smallest id":          {[]candidate{voter("b", 7, 9), voter("a", 7, 9)}, 2, "a"},
		"term before index":    {[]candidate{voter("a", 6, 20), voter("b", 7, 9)}, 2, "b"},
		"full disk":            {[]candidate{full(voter("a", 7, 9)), voter("b", 7, 9)}, 2, "b"},
		"all disks are full":   {[]candidate{full(voter("a", 7, 9)), full(voter("b", 7, 9))}, 2, "a"},
		"only the full one":    {[]candidate{voter("a", 7, 8), full(voter("b", 7, 9))}, 2, "b"},
		"no quorum has agreed": {[]candidate{voter("a", 7, 9), {id: "b"}}, 2, ""},
		"a shorter log can win": {
			[]candidate{full(voter("a", 7, 9)), voter("b", 7, 7), voter("c", 7, 8), voter("d", 7, 8)}, 3, "c",
		},
	} {
		require.Equal(t, tc.want, choose(tc.all, tc.quorum, lostTerm), name)
	}
}

// A node that has only a snapshot from the leader votes by the snapshot's term.
func TestStats_CountASnapshotAsTheLastEntry(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, patient)
		behind := c.follower()
		c.cut(behind.name, true)
		old := c.leader()
		require.NoError(t, old.StepDown())
		c.eventually(func() bool { return c.leader() != old })
		lead := c.leader()
		for n := range keptSnapshots {
			c.writeAll(lead, 3*n, 3)
			takeSnapshot(t, lead.Store)
		}
		c.cut(behind.name, false)
		c.eventually(func() bool { return behind.Stats().LastIndex == lead.Stats().LastIndex })
		require.NotEqual(t, lead.raft.Stats()["last_log_term"], behind.raft.Stats()["last_log_term"])
		require.Equal(t, lead.Stats().Term, behind.Stats().Term)
	})
}
