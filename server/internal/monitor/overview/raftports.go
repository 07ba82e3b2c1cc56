package overview

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/panics"
)

const (
	handshakeTimeout = 3 * fanout.Timeout / 2 // TCP repeats a lost first packet after one second
	portTestTimeout  = 2 * fanout.Timeout
)

// Handshake opens a new connection to the Raft port of a node, and closes it.
type Handshake func(ctx context.Context, node api.NodeState) error

// reached maps the name of a peer to whether a node could connect to its Raft port. An untested port has no entry.
type reached map[string]bool

// portTest asks a node to test the Raft ports of some peers.
type portTest struct {
	Names []string
	// MaxAge is how long a success may be reused. Without it, the handshakes of the periodic reports would grow
	// with the cube of the number of nodes.
	MaxAge time.Duration
}

// portTester returns a function that tests the Raft ports of the named peers from this node.
func portTester(nodes Nodes, handshake Handshake) func(context.Context, portTest) (reached, error) {
	var running singleflight.Group // a node accepts only a limited number of handshakes at once
	var succeeded sync.Map         // time by name
	return func(ctx context.Context, asked portTest) (reached, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), handshakeTimeout) // other reports may share the result
		defer cancel()
		out := make(reached)
		var mu sync.Mutex
		var tests panics.WaitGroup
		for _, n := range nodes.Nodes() {
			if n.Self || n.RaftAddress == "" || !slices.Contains(asked.Names, n.Name) {
				continue
			}
			if at, ok := succeeded.Load(n.Name); ok && time.Since(at.(time.Time)) < asked.MaxAge {
				mu.Lock()
				out[n.Name] = true
				mu.Unlock()
				continue
			}
			tests.Go(func() {
				_, err, _ := running.Do(n.Name, func() (any, error) {
					succeeded.Delete(n.Name)
					err := handshake(ctx, n)
					if err == nil {
						succeeded.Store(n.Name, time.Now())
					}
					return nil, err
				})
				mu.Lock()
				defer mu.Unlock()
				out[n.Name] = err == nil
			})
		}
		tests.Wait()
		return out, nil
	}
}

// raftPorts is the result of a test between all voters that answer, by the node that has tested.
type raftPorts map[string]reached

// testRaftPorts makes the voters connect to each other. Followers do that by themselves only in an election.
func (r *Reporter) testRaftPorts(ctx context.Context, nodes []api.NodeState, maxAge time.Duration) raftPorts {
	var voters, others []string
	for _, n := range nodes {
		if votes(n) {
			voters = append(voters, n.Name)
		} else {
			others = append(others, n.Name)
		}
	}
	ports := make(raftPorts)
	answers, _ := r.ports.AskExcept(ctx, portTestTimeout, portTest{voters, maxAge}, others)
	for _, a := range answers {
		ports[a.Node] = a.Value
	}
	return ports
}

func votes(n api.NodeState) bool { return n.Voter && n.Answers() }

// gap is a connection between two voters that has failed or is untested.
type gap struct {
	from, to api.NodeState
	failed   bool
}

// gaps returns the failed and untested connections.
func (p raftPorts) gaps(nodes []api.NodeState) (out []gap) {
	for _, from := range nodes {
		for _, to := range nodes {
			works, tested := p[from.Name][to.Name]
			if works || from.Name == to.Name || !votes(from) || !votes(to) {
				continue
			}
			// A node without an answer may have just stopped. Its own connections are gaps.
			if p[to.Name] != nil || !tested {
				out = append(out, gap{from, to, tested})
			}
		}
	}
	return out
}

// markGaps marks a node as unreachable if a connection to it has failed, and as not ready if one from it is untested.
// It skips nodes that are starting or stopping: the cluster is not safe then anyway.
func markGaps(nodes []*member, gaps []gap) {
	callers, untested := make(map[string][]string), make(map[string][]string)
	for _, g := range gaps {
		switch {
		case !g.from.Ready || g.from.Draining || !g.to.Ready || g.to.Draining:
		case g.failed:
			callers[g.to.Name] = append(callers[g.to.Name], g.from.Name)
		default:
			untested[g.from.Name] = append(untested[g.from.Name], g.to.Name)
		}
	}
	for _, n := range nodes {
		if from := callers[n.Name]; len(from) > 0 && n.Unreachable == "" {
			n.markUnreachable(message.New("node.raft-port", "peers", from, "address", n.RaftAddress))
		}
		if to := untested[n.Name]; len(to) > 0 {
			n.markNotReady(message.New("node.untested", "peers", to))
		}
	}
}

// lostTolerance returns the smallest number of working voters that must be left out so that the rest have no gap. A gap
// in one direction can prevent an election, because the node that cannot connect may have the longest log.
func lostTolerance(gaps []gap) int {
	k := slices.IndexFunc(gaps, func(g gap) bool { return follows(g.from) && follows(g.to) })
	if k < 0 {
		return 0
	}
	// This is a minimum vertex cover: one of the two nodes of each gap must be left out, so try both.
	without := func(name string) int { return lostTolerance(withoutNodes(gaps, name)) }
	return 1 + min(without(gaps[k].from.Name), without(gaps[k].to.Name))
}

func withoutNodes(gaps []gap, names ...string) []gap {
	return slices.DeleteFunc(slices.Clone(gaps), func(g gap) bool {
		return slices.Contains(names, g.from.Name) || slices.Contains(names, g.to.Name)
	})
}
