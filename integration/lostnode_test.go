package integration

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// openPort is the port of an application, which counts its connections.
type openPort struct {
	net.Listener
	number   int
	accepted atomic.Int64
}

func listenAsApplication(tb testing.TB, ip string) *openPort {
	tb.Helper()
	l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", net.JoinHostPort(ip, "0"))
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = l.Close() })
	p := &openPort{Listener: l, number: l.Addr().(*net.TCPAddr).Port}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			p.accepted.Add(1)
			_ = conn.Close()
		}
	}()
	return p
}

func TestLostNode_DeadInstancesLeaveTraffic_AndLivingOnesStay(t *testing.T) {
	t.Parallel()
	network := StartNetwork(t)
	c, s, ip := StartCluster(t, 3, network.On(), WithArgs("--move-rate=0")), newService(t), network.address(testHost)
	lost, survivors := c.Nodes[2], c.Nodes[:2]
	living, dead, deadHTTP := listenAsApplication(t, ip), listenAsApplication(t, ip), listenAsApplication(t, ip)
	const neverReached = 1
	for _, port := range []int{living.number, dead.number, neverReached} {
		Connect(t, lost.GRPCAddr()).Register(t, s, Instance(ip, port)).OK(t)
	}
	register(t, survivors[0], s.at(ip, deadHTTP.number))
	eventually(t, 2*time.Minute, func() error {
		survivors[0].Do(t, http.MethodPut, v1Instance+"/beat", s.at(ip, deadHTTP.number))
		if least := min(living.accepted.Load(), dead.accepted.Load(), deadHTTP.accepted.Load()); least < 3 {
			return fmt.Errorf("only %d nodes have connected", least)
		}
		return nil
	})
	require.EqualValues(t, 3, living.accepted.Load(), "each node connects once")

	lost.Pause(t)
	defer lost.Resume(t)
	require.NoError(t, dead.Close())
	require.NoError(t, deadHTTP.Close())
	for _, n := range survivors {
		eventually(t, time.Minute, func() error { // the timers alone take three minutes
			var list shortInfo
			n.Do(t, http.MethodGet, v1List, s.Params()).JSON(t, &list)
			var healthy []int
			for _, h := range list.Hosts {
				if h.Healthy {
					healthy = append(healthy, h.Port)
				}
			}
			require.Subset(t, healthy, []int{living.number, neverReached})
			if slices.Contains(healthy, dead.number) || slices.Contains(healthy, deadHTTP.number) {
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
