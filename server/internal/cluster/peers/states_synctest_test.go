package peers

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// pass lets time pass and everything happen that is due.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// questions is the network of a node with the others n2 and n3.
type questions struct {
	*states
	mu     sync.Mutex
	asks   map[string][]time.Time
	silent map[string]bool
	state  *peerpb.StateReply // of every node, but for its name
	told   atomic.Int32       // calls of PeersChanged
}

func (q *questions) PeersChanged() { q.told.Add(1) }

// State has the voter n4, which gossip has lost.
func (q *questions) State() raftstore.State {
	return raftstore.State{Node: "n1", Servers: []raftstore.Server{{Name: "n1"}, {Name: "n2", Alive: true}, {Name: "n4", ID: "id4"}}}
}

func startStates(t *testing.T) *questions {
	t.Helper()
	q := &questions{asks: make(map[string][]time.Time), silent: make(map[string]bool), state: new(peerpb.StateReply)}
	members := nodes{"n2": {Name: "n2", IP: "10.0.0.2", PeerPort: 9849, Alive: true}, "n3": {Name: "n3", Alive: true}}
	q.states = newStates(members, callFunc(func(ctx context.Context, node, _ string, _, reply proto.Message) error {
		q.mu.Lock()
		q.asks[node] = append(q.asks[node], time.Now())
		silent := q.silent[node]
		proto.Merge(reply, q.state)
		q.mu.Unlock()
		if silent {
			<-ctx.Done()
			return errors.New("no answer")
		}
		reply.(*peerpb.StateReply).Node = node
		return nil
	}), q, problem.NewReporter(nil))
	t.Cleanup(q.wg.Wait)
	runtest.Start(t, q.run)
	synctest.Wait()
	return q
}

func (q *questions) count(node string) int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.asks[node])
}

func (q *questions) change(f func(*peerpb.StateReply)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f(q.state)
}

// age tells how old the last answer of a node is.
func (q *questions) age(node string) time.Duration {
	q.states.mu.Lock()
	defer q.states.mu.Unlock()
	return time.Since(q.byNode[node].at)
}

func (q *questions) silence(nodes map[string]bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.silent = maps.Clone(nodes)
}

func TestStates_AsksSeldomAndSoonWhenItMatters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := startStates(t)
		require.Equal(t, 1, q.count("n2"), "at once")
		pass(10 * pollInterval)
		require.InDelta(t, 11, q.count("n2"), 1)
		before := q.count("n3")
		changed := time.Now()
		for range 1000 { // the members change all the time
			q.Poll()
			pass(time.Millisecond)
		}
		require.False(t, changed.After(q.asks["n3"][before]))
		require.LessOrEqual(t, q.asks["n3"][before].Sub(changed), pollDelay)
		require.LessOrEqual(t, q.count("n3")-before, 12)
	})
}

func TestStates_ANodeThatDoesNotAnswerMakesTheOthersNotStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := startStates(t)
		q.silence(map[string]bool{"n2": true})
		silent := time.Now()
		for time.Since(silent) < 20*time.Second {
			pass(10 * ms)
			require.NotNil(t, q.Fresh("n3"), "after %s", time.Since(silent))
			require.LessOrEqual(t, q.age("n3"), pollInterval, "after %s", time.Since(silent))
		}
		require.Nil(t, q.Fresh("n2"))
		require.NotNil(t, q.Last("n2"), "what it said last")
		q.silence(nil)
		pass(pollInterval + pollInterval)
		require.NotNil(t, q.Fresh("n2"))
	})
}

func TestStates_OneLostAnswerIsNoSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := startStates(t)
		pass(pollInterval - 10*ms)
		q.silence(map[string]bool{"n2": true})
		pass(20 * ms)
		q.silence(nil)
		for range 500 {
			pass(10 * ms)
			require.NotNil(t, q.Fresh("n2"))
		}
	})
}

func TestStates_RaftIsToldOnlyOfWhatItNeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := startStates(t)
		require.EqualValues(t, 2, q.told.Load(), "the first answers of both nodes")
		q.change(func(s *peerpb.StateReply) { s.Term, s.LastIndex, s.Connections, s.Load = 2, 7, 100, 0.5 })
		pass(2 * pollInterval)
		require.EqualValues(t, 2, q.told.Load())
		q.change(func(s *peerpb.StateReply) { s.HasState = true })
		pass(2 * pollInterval)
		require.EqualValues(t, 4, q.told.Load())
	})
}

func TestStates_UnreachableForAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := startStates(t)
		q.silence(map[string]bool{"n2": true})
		pass(50 * time.Second)
		require.Empty(t, q.unreachable(), "a restart takes less")
		pass(20 * time.Second)
		require.Equal(t, map[string]string{
			"n2": "does not answer calls at its peer port 10.0.0.2:9849",
			"n4": "is not reached by gossip: it is down, or its gossip port is closed",
		}, q.unreachable())
		q.silence(nil)
		pass(2 * time.Second)
		require.NotContains(t, q.unreachable(), "n2")
	})
}

func TestLeads_OnlyWithTheInstancesOfAllNodes(t *testing.T) {
	ephemeral, err := distro.New(distro.Config{Node: "n1", Boot: 1}, problem.NewReporter(nil))
	require.NoError(t, err)
	c := newCluster(nodes{"n2": {Name: "n2"}}, nil, leader{}, ephemeral, problem.NewReporter(nil))
	require.Zero(t, c.Leads(), "n2 has not answered")
	holding := &peerpb.Holding{Node: "n2", Boot: 1}
	c.states.answered("n2", &peerpb.StateReply{Holdings: []*peerpb.Holding{holding, {Node: "dead", Boot: 1, Length: 5}}})
	require.EqualValues(t, 1, c.Leads(), "n2 has no clients")
	holding.Length = 1
	require.Zero(t, c.Leads())
}
