package peers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

func TestDiffering(t *testing.T) {
	of := func(node string, holdings ...*peerpb.Holding) *peerpb.StateReply {
		return &peerpb.StateReply{Node: node, Holdings: holdings}
	}
	holds := func(node string, boot, length, digest uint64) *peerpb.Holding {
		return &peerpb.Holding{Node: node, Boot: boot, Instances: 7, Length: length, Digest: digest}
	}
	gone := holds("n2", 1, 4, 9)
	gone.Gone = "restarted"
	for name, c := range map[string]struct {
		states []*peerpb.StateReply
		want   map[string]int
	}{
		"equal": {[]*peerpb.StateReply{
			of("n1", holds("n1", 1, 3, 5), holds("n2", 2, 4, 6)), of("n2", holds("n1", 1, 3, 5), holds("n2", 2, 4, 6)),
		}, map[string]int{}},
		"the former run of a node has no original": {[]*peerpb.StateReply{
			of("n1", holds("n1", 1, 3, 5), holds("n2", 1, 4, 6)), of("n2", holds("n1", 1, 3, 5), gone),
		}, map[string]int{}},
		"another run": {[]*peerpb.StateReply{
			of("n1", holds("n1", 1, 3, 5), holds("n2", 1, 4, 7)), of("n2", holds("n1", 1, 3, 5), holds("n2", 2, 4, 6)),
		}, map[string]int{}},
		"late": {[]*peerpb.StateReply{
			of("n1", holds("n1", 1, 3, 5)), of("n2", holds("n1", 1, 2, 4)),
		}, map[string]int{}},
		"different": {[]*peerpb.StateReply{
			of("n1", holds("n1", 1, 3, 5)), of("n2", holds("n1", 1, 3, 4)), of("n3", holds("n1", 1, 3, 5)),
		}, map[string]int{"n2": 1}},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, c.want, differing(c.states)) })
	}
}
