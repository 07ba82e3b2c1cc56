package checks

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestLostNode_DeadInstancesLeaveTraffic_AndLivingOnesStay(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On(), WithArgs("--move-rate=0"))
	s := NewService(t)
	ip := network.Address(TestHost)
	lost, survivors := c.Nodes[2], c.Nodes[:2]
	living := ListenAsApplication(t, ip)
	dead := ListenAsApplication(t, ip)
	deadHTTP := ListenAsApplication(t, ip)
	const neverReached = 1
	for _, port := range []int{living.Number, dead.Number, neverReached} {
		Connect(t, lost.GRPCAddr()).Register(t, s, Instance(ip, port)).OK(t)
	}
	Register(t, survivors[0], s.At(ip, deadHTTP.Number))
	Eventually(t, 2*time.Minute, func() error {
		survivors[0].Do(t, http.MethodPut, V1Instance+"/beat", s.At(ip, deadHTTP.Number))
		if least := min(living.Accepted.Load(), dead.Accepted.Load(), deadHTTP.Accepted.Load()); least < 3 {
			return fmt.Errorf("only %d nodes have connected", least)
		}
		return nil
	})
	require.EqualValues(t, 3, living.Accepted.Load(), "each node connects once")

	lost.Pause(t)
	defer lost.Resume(t)
	require.NoError(t, dead.Close())
	require.NoError(t, deadHTTP.Close())
	for _, n := range survivors {
		Eventually(t, time.Minute, func() error { // the timers alone take three minutes
			var list ShortInfo
			n.Do(t, http.MethodGet, V1List, s.Params()).JSON(t, &list)
			var healthy []int
			for _, h := range list.Hosts {
				if h.Healthy {
					healthy = append(healthy, h.Port)
				}
			}
			require.Subset(t, healthy, []int{living.Number, neverReached})
			if slices.Contains(healthy, dead.Number) || slices.Contains(healthy, deadHTTP.Number) {
				return fmt.Errorf("the ports %v are healthy", healthy)
			}
			return nil
		})
	}
	for _, args := range [][]string{{"explain", s.Name, dead.Addr().String()}, {"events", s.Name}} {
		out, errOut, _ := survivors[0].Tool(t, args...)
		require.Regexp(t, `no\s+longer\s+can`, out+errOut)
	}
}
