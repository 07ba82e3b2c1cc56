package raftstore

import (
	"slices"
	"strings"
	"testing"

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
