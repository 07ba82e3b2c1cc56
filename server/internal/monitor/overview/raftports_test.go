package overview

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

type fixedNodes []api.NodeState

func (f fixedNodes) Nodes() []api.NodeState                 { return f }
func (f fixedNodes) Survey(context.Context) []api.NodeState { return f }

func TestRaftPorts_DecideSafetyAndTolerance(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		voters   int
		blocked  string
		change   func(fixedNodes, raftPorts)
		mayFail  int
		problems []string
	}{
		"open":             {3, "", nil, 1, nil},
		"one direction":    {3, "2>3", nil, 0, []string{"node-unreachable 3"}},
		"one pair of five": {5, "2>3 3>2", nil, 1, []string{"node-unreachable 2", "node-unreachable 3"}},
		"one port of five": {5, "2>1 3>1 4>1 5>1", nil, 1, []string{"node-unreachable 1"}},
		"three of five":    {5, "2>3 2>4 3>4", nil, 0, []string{"node-unreachable 3", "node-unreachable 4"}},
		"untested":         {3, "", func(_ fixedNodes, p raftPorts) { delete(p["2"], "3") }, 0, []string{"node-not-ready 2"}},
		"no answers":       {3, "", func(_ fixedNodes, p raftPorts) { clear(p) }, 0, []string{"node-not-ready 1", "node-not-ready 2", "node-not-ready 3"}},
		"just stopped":     {3, "1>3 2>3", func(_ fixedNodes, p raftPorts) { delete(p, "3") }, 0, []string{"node-not-ready 3"}},
		"stopping":         {3, "1>3 3>1", func(n fixedNodes, _ raftPorts) { n[2].Draining = true }, 0, []string{"node-not-ready 3"}},
		"starting":         {3, "1>3 3>1", func(n fixedNodes, _ raftPorts) { n[2].Ready = false }, 0, []string{"node-not-ready 3"}},
		"counted once":     {5, "1>3", func(n fixedNodes, _ raftPorts) { n[2].Stale = true }, 1, []string{"node-no-leader 3", "node-unreachable 3"}},
		"no voter":         {6, "2>6 6>2", func(n fixedNodes, _ raftPorts) { n[5].Voter = false }, 2, nil},
	} {
		var nodes fixedNodes
		ports := make(raftPorts)
		names := strings.Split("123456", "")[:c.voters]
		for _, from := range names {
			nodes = append(nodes, api.NodeState{Name: from, Alive: true, Ready: true, Voter: true})
			ports[from] = make(reached)
			for _, to := range names {
				ports[from][to] = !strings.Contains(c.blocked, from+">"+to)
			}
		}
		if c.change != nil {
			c.change(nodes, ports)
		}
		gaps := ports.gaps(nodes)
		markGaps(membersOf(nodes), gaps)
		o := overviewOf(nodes)
		var problems []string
		for _, p := range o.Problems {
			problems = append(problems, fmt.Sprintf("%s %s", p.Code, p.Node))
		}
		require.Equal(t, c.problems, problems, name)
		require.Equal(t, c.mayFail, max(o.MayFail-lostTolerance(gaps), 0), name)
	}
}

func TestPortTester_SharesRunningHandshakesAndKeepsNoResult(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var handshakes atomic.Int32
		nodes := fixedNodes{{Name: "dropped", RaftAddress: "a"}, {Name: "unknown"}, {Name: "no voter", RaftAddress: "b"}}
		test := portTester(nodes, func(ctx context.Context, _ api.NodeState) error {
			handshakes.Add(1)
			<-ctx.Done()
			return ctx.Err()
		})
		var reports sync.WaitGroup
		for range 100 {
			reports.Go(func() { _, _ = test(t.Context(), portTest{Names: []string{"dropped"}}) })
		}
		reports.Wait()
		got, err := test(t.Context(), portTest{Names: []string{"dropped", "unknown"}})
		require.NoError(t, err)
		require.Equal(t, reached{"dropped": false}, got)
		require.EqualValues(t, 2, handshakes.Load())
	})
}

func TestPortTester_ReusesOnlyASuccess_AndOnlyIfAsked(t *testing.T) {
	t.Parallel()
	var fault error
	nodes := fixedNodes{{Name: "n2", RaftAddress: "a"}}
	test := portTester(nodes, func(context.Context, api.NodeState) error { return fault })
	reaches := func(maxAge time.Duration) bool {
		out, err := test(t.Context(), portTest{[]string{"n2"}, maxAge})
		require.NoError(t, err)
		return out["n2"]
	}
	require.True(t, reaches(0))
	fault = context.DeadlineExceeded
	require.True(t, reaches(time.Hour))
	require.False(t, reaches(0))
	require.False(t, reaches(time.Hour))
}
