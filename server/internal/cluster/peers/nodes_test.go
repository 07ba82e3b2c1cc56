package peers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

func TestNodeState_CountsAnInstanceOnceAfterItsClientHasMoved(t *testing.T) {
	holdings := []*peerpb.Holding{{Node: "n1", Instances: 150}, {Node: "n2", Instances: 36, Gone: "restarted"}}
	require.Equal(t, 150, nodeState(&peerpb.StateReply{Holdings: holdings, Instances: new(int64(150))}).Instances)
	require.Zero(t, nodeState(&peerpb.StateReply{Holdings: holdings, Instances: new(int64(0))}).Instances)
	require.Equal(t, 150, nodeState(&peerpb.StateReply{Holdings: holdings[:1]}).Instances, "a node of release 0.7.0")
}
