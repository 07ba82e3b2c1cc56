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

// zoneFailure is a failure of the third node. The applications are in its zone, and know no other node.
type zoneFailure struct {
	process      func(*Node, testing.TB) // nil: it keeps running
	inward       bool                    // packets of its peers are lost
	outward      bool                    // packets to its peers are lost
	zone         bool                    // its peers no longer reach the applications
	firewalled   int                     // the first so many nodes have never reached them
	dies, marked bool                    // one application dies; the peers show it as unhealthy
}

func TestLostNode_MarksOnlyWhatANodeHasReachedAndNoLongerCan(t *testing.T) {
	Long(t)
	t.Parallel()
	for name, f := range map[string]zoneFailure{
		"machine vanishes":            {process: (*Node).Kill, inward: true, outward: true, dies: true, marked: true},
		"killed":                      {process: (*Node).Kill, dies: true, marked: true},
		"zone loses power":            {process: (*Node).Kill, inward: true, outward: true, zone: true},
		"partition":                   {inward: true, outward: true},
		"one-way partition":           {outward: true},
		"partition behind a firewall": {inward: true, outward: true, firewalled: 3},
		"partition of closed zones":   {inward: true, outward: true, firewalled: 2},
		"paused behind a firewall":    {process: pauseUntilTheEnd, firewalled: 3, dies: true},
		"zone is partitioned":         {inward: true, outward: true, zone: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f.play(t)
		})
	}
}

func pauseUntilTheEnd(n *Node, tb testing.TB) { //nolint:thelper // the signature of Node.Kill
	n.Pause(tb)
	tb.Cleanup(func() { n.Kill(tb) })
}

func (f zoneFailure) play(t *testing.T) {
	t.Helper()
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On(), WithArgs("--move-rate=0", "--grace=10m")) // no timer removes an instance
	s := NewService(t)
	ip := network.Address(TestHost)
	lost := c.Nodes[2]
	peers := c.Nodes[:2]
	first := ListenAsApplication(t, ip)
	second := ListenAsApplication(t, ip)
	block := func(n *Node, how string) {
		for _, p := range []*OpenPort{first, second} {
			network.Rule(t, n, fmt.Sprintf("-A OUTPUT -d %s -p tcp --dport %d -j %s", ip, p.Number, how))
		}
	}
	for _, n := range c.Nodes[:f.firewalled] {
		block(n, "REJECT")
	}
	both := []int{first.Number, second.Number}
	for _, port := range both {
		Connect(t, lost.GRPCAddr()).Register(t, s, Instance(ip, port)).OK(t)
	}
	awaitHealthyPorts(t, c.Nodes, s, both)
	require.Eventually(t, func() bool {
		return int(min(first.Accepted.Load(), second.Accepted.Load())) >= 3-f.firewalled
	}, 2*time.Minute, time.Second)

	for _, n := range peers {
		if f.inward {
			network.CutOneWay(t, n, lost)
		}
		if f.outward {
			network.CutOneWay(t, lost, n)
		}
		if f.zone {
			block(n, "DROP")
		}
	}
	if f.process != nil {
		f.process(lost, t)
	}
	if f.dies {
		require.NoError(t, second.Close())
	}
	want := both
	if f.zone {
		want = nil
	} else if f.marked {
		want = both[:1]
	}
	began := time.Now()
	awaitHealthyPorts(t, peers, s, want)
	t.Log("the peers were right after", time.Since(began))
	for ; time.Since(began) < 30*time.Second; Pause(t, time.Second) { // twice the time that a mark takes
		for _, n := range peers {
			require.ElementsMatch(t, want, healthyPortsAt(t, n, s))
		}
		if f.process == nil {
			require.ElementsMatch(t, both, healthyPortsAt(t, lost, s))
		}
	}
}

func awaitHealthyPorts(t *testing.T, nodes []*Node, s Service, want []int) {
	t.Helper()
	for _, n := range nodes {
		MustBecome(t, fmt.Sprint("the healthy ports are ", want), func() string {
			if got := healthyPortsAt(t, n, s); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
				return fmt.Sprint(got)
			}
			return ""
		})
	}
}

// healthyPortsAt returns none if the protection threshold presents unhealthy instances as healthy.
func healthyPortsAt(t *testing.T, n *Node, s Service) (ports []int) {
	t.Helper()
	var list struct {
		Hosts []struct {
			Port    int
			Healthy bool
		}
		ReachProtectionThreshold bool
	}
	n.Do(t, http.MethodGet, V1List, s.Params()).JSON(t, &list)
	for _, h := range list.Hosts {
		if h.Healthy && !list.ReachProtectionThreshold {
			ports = append(ports, h.Port)
		}
	}
	slices.Sort(ports)
	return ports
}
