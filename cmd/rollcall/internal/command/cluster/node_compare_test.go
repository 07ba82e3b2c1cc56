package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestCompareNodes_TellsDifferenceFromChange(t *testing.T) {
	t.Parallel()
	sample := func(digests ...string) (nodes []api.NodeState) {
		for n, digest := range digests {
			nodes = append(nodes, api.NodeState{
				Name: string(rune('a' + n)), Self: n == 0, Alive: digest != "", Role: "follower",
				Replicas: []api.Replica{{Node: "a", Instances: 1, Digest: digest}},
			})
		}
		return nodes
	}
	result := compareNodes([][]api.NodeState{sample("2", "1", "1", "0", ""), sample("3", "3", "2", "0", "")})
	require.False(t, result.Agree)
	require.Equal(t, map[string]string{"a": copyEqual, "b": copyEqual, "c": copyChanging, "d": copyDiffers, "e": copyUnknown}, result.Items[0].Copies)
	require.True(t, compareNodes([][]api.NodeState{sample("2", "2")}).Agree)
}

// Each node drops the instances of an ended run at its own time.
func TestCompareNodes_InstancesOfAnEndedRunAreChanging(t *testing.T) {
	t.Parallel()
	present, ended := api.Replica{Node: "a", Instances: 1, Digest: "1"}, api.Replica{Node: "a", Instances: 2, Digest: "2", Gone: "left"}
	node := func(name string, replicas ...api.Replica) api.NodeState {
		return api.NodeState{Name: name, Self: name == "a", Alive: true, Role: "follower", Replicas: replicas}
	}
	for name, c := range map[string]struct {
		owner, other []api.Replica
		want         string
	}{
		"the other node still has them":  {[]api.Replica{present}, []api.Replica{ended, present}, copyChanging},
		"the owner still has them":       {[]api.Replica{ended, present}, []api.Replica{present}, copyChanging},
		"both have them":                 {[]api.Replica{ended, present}, []api.Replica{ended, present}, copyEqual},
		"they do not excuse a lack":      {[]api.Replica{present}, []api.Replica{ended}, copyDiffers},
		"a living run is taken for gone": {[]api.Replica{present}, []api.Replica{{Node: "a", Instances: 1, Digest: "0", Gone: "silent"}}, copyDiffers},
	} {
		nodes := []api.NodeState{node("a", c.owner...), node("b", c.other...)}
		require.Equal(t, c.want, compareNodes([][]api.NodeState{nodes, nodes}).Items[0].Copies["b"], name)
	}
}
