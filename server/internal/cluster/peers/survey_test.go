package peers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

func TestSurvey_ReplicaIsBehindOnlyIfItLacksEarlierEntries(t *testing.T) {
	round := func(original, replica uint64) survey {
		return survey{
			"n1": {Holdings: []*peerpb.Holding{{Node: "n1", Boot: 2, Length: original}}},
			"n2": {Holdings: []*peerpb.Holding{{Node: "n1", Boot: 1, Length: 99, Gone: "restarted"}, {Node: "n1", Boot: 2, Length: replica}}},
		}
	}
	require.Empty(t, behind(round(10, 8), round(20, 10)))
	require.Equal(t, map[string][]string{"n2": {"n1"}}, behind(round(10, 8), round(20, 9)))
}

func TestSurvey_FollowerIsAheadOnlyOfALaterLeader(t *testing.T) {
	round := func(leader, follower uint64) survey {
		return survey{"n1": {Role: "leader", LastIndex: leader}, "n2": {Role: "follower", LastIndex: follower}}
	}
	require.False(t, aheadOfLeader(round(10, 11), round(11, 12)))
	require.True(t, aheadOfLeader(round(10, 12), round(11, 12)))
}
