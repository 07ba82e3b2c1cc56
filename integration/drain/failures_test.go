package drain

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/internal/protocol/applied"
)

// gracePeriod is how long a lost client is pending.
const gracePeriod = 3 * time.Minute

const callerIP = "127.0.0.77"

// waitScene is one change with a wait at N1, and one client at N3 that has to confirm it.
type waitScene struct {
	*Stage
	t       *testing.T
	listens bool // the client listens to a configuration, and does not subscribe
	setup   Fields
	token   string
	client  *Conn // confirms nothing by itself
}

// begin gives the client the old state.
func (s *waitScene) begin() {
	t := s.t
	if s.listens {
		s.N1.RequireTool(t, "appconfig", "set", sceneName, s.file(0))
	} else {
		s.Publish(s.N1, 1)
		s.Publish(s.N1, 2)
		s.AwaitLists(s.Nodes, 1, 2)
	}
	s.N1.RequireTool(t, "role", "allow", "shop", "r", "public:*:*")
	s.token = s.N1.AddApplication(t, "shop", "shop")
	Pause(t, time.Second)
}

func (s *waitScene) file(version int) string {
	path := filepath.Join(s.t.TempDir(), sceneName)
	require.NoError(s.t, os.WriteFile(path, []byte(VersionedContent(version)), 0o600))
	return path
}

// connect subscribes or listens at a node, with a version of the content.
func (s *waitScene) connect(n *Node, version int, options ...GRPCOption) *Conn {
	c := Connect(s.t, n.GRPCAddr(), append(options, WithClientIP(callerIP), WithLogin(s.token), WithSetup(s.setup))...)
	if s.listens {
		new(claimScene).listen(s.t, c, version)
	} else {
		c.Subscribe(s.t, s.Service, "")
	}
	return c
}

// change runs the command with its default timeout.
func (s *waitScene) change() claim {
	if s.listens {
		return runClaim(s.t, s.N1, "appconfig", "set", sceneName, s.file(1), "--wait")
	}
	return runClaim(s.t, s.N1, "instance", "drain", s.Service.Name, stageAddress(1), noCaches)
}

// clientFailure is what happens to the client of a waitScene.
type clientFailure struct {
	silent  bool   // it answers no health check either
	setup   Fields // of its connections
	happen  func(*waitScene)
	returns bool // to another node, where it confirms
	// The wait succeeds within these times after the failure. If both are 0, it fails.
	earliest, latest time.Duration
}

func clientFailures() map[string]clientFailure {
	own := Fields{"labels": Fields{"source": "sdk", applied.SelfLabel: "one"}}
	renderer := own.With(Fields{"abilityTable": Fields{applied.Deferred: true}})
	partition := func(s *waitScene) { s.Network.CutTest(s.t, s.N3) }
	stop := func(s *waitScene) { s.client.Close() }
	const noticed = 30 * time.Second // by the node
	return map[string]clientFailure{
		"frozen": {
			silent: true, happen: func(*waitScene) {}, earliest: gracePeriod, latest: gracePeriod + noticed,
		},
		"partitioned":           {happen: partition, earliest: gracePeriod, latest: gracePeriod + noticed},
		"partitioned, and back": {happen: partition, returns: true, earliest: returnTime, latest: returnTime + 5*time.Second},
		"stopped":               {happen: stop, earliest: 5 * time.Second, latest: 8 * time.Second},
		"stopped renderer":      {setup: renderer, happen: stop, earliest: gracePeriod, latest: gracePeriod + 5*time.Second},
		"restarted renderer": {
			setup: renderer, returns: true, earliest: returnTime, latest: returnTime + 5*time.Second,
			happen: func(s *waitScene) {
				stop(s)
				s.setup = renderer.With(Fields{"labels": Fields{"source": "sdk", applied.SelfLabel: "two"}})
			},
		},
		"moved with a half-open connection": {
			happen: func(s *waitScene) { s.moveSilently() }, latest: noticed,
		},
		"moved with an identity": {
			setup: own, happen: func(s *waitScene) { s.moveSilently() }, latest: 8 * time.Second,
		},
		"denied": {happen: func(s *waitScene) { s.N1.RequireTool(s.t, "role", "revoke", "shop", "r", "public:*:*") }},
		"node restarted": {
			returns: true, earliest: returnTime, latest: returnTime + 20*time.Second,
			happen: func(s *waitScene) {
				s.N3.Kill(s.t)
				s.N3.Restart(s.t)
			},
		},
	}
}

// returnTime is when a client that returns does so. An SDK needs no longer after the restart of its node.
const returnTime = 12 * time.Second

// moveSilently connects the client to another node, while its first one hears nothing of that.
func (s *waitScene) moveSilently() {
	s.Network.CutTest(s.t, s.N3)
	Pause(s.t, 3*time.Second)
	s.connect(s.N2, 1)
}

func TestWait_EndsOnlyWithEvidence(t *testing.T) {
	t.Parallel()
	for name, failure := range clientFailures() {
		for _, audience := range []string{"subscriber", "listener"} {
			for _, when := range []string{"before", "during"} {
				t.Run(name+"/"+audience+"/"+when, func(t *testing.T) {
					if when == "before" {
						Long(t)
					}
					SimulateStage(t, func(t *testing.T, stage *Stage) {
						s := &waitScene{Stage: stage, t: t, listens: audience == "listener", setup: failure.setup}
						s.play(failure, when == "before")
					})
				})
			}
		}
	}
}

// play lets the failure happen just before the change, or during its wait.
func (s *waitScene) play(f clientFailure, before bool) {
	t := s.t
	s.begin()
	manner := WithoutAck()
	if f.silent {
		manner = Silent()
	}
	s.client = s.connect(s.N3, 0, manner)
	var result claim
	var waiting sync.WaitGroup
	if !before {
		waiting.Go(func() { result = s.change() })
		Pause(t, 2*time.Second)
	}
	failed := time.Now()
	f.happen(s)
	if before {
		waiting.Go(func() { result = s.change() })
	}
	if f.returns {
		Pause(t, returnTime-time.Since(failed))
		s.connect(s.N2, 1)
	}
	waiting.Wait()
	if f.latest == 0 {
		require.Equal(t, 1, result.code, result.text)
		require.Contains(t, result.output, callerIP)
		return
	}
	require.Zero(t, result.code, result.text)
	require.WithinRange(t, result.ended, failed.Add(f.earliest), failed.Add(f.latest), result.text)
}
