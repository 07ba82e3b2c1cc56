package appconfig

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem/problemtest"
)

const shopFile = "shop.txt"

func TestRollout_BadValueReachesOneOfTwelve(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		apps := s.deploy("shop", 12, shopFile)
		for value, evidence := range map[string]string{
			crashValue: `disconnected|stopped listening|has ended`, sickValue: `fails its health check .*500`,
		} {
			require.Regexp(t, `(?s)step 1: 1 of 12 addresses.*withdrawn: .*(`+evidence+`)`,
				s.require(1, "set", shopFile, s.file(value), "--rollout"))
			require.Len(t, s.reached(value), 1)
			require.Regexp(t, evidence, s.require(0, "history", shopFile, "--all"))
			require.Regexp(t, evidence, problemtest.Await(t, s.N3.Status(t), "rollout-withdrawn").Text)
			s.awaitValue(apps, shopFile, firstValue)
			Pause(t, time.Minute)
			AwaitAddresses(t, s.N1, "shop", 12)
		}

		began := time.Now()
		require.Regexp(t, `(?s)step 1: 1 of 12 .*step 2: 3 of 12 .*3 recipients stayed unharmed: 3 with a passed check, 0 .*`+
			`confirmed by 12 of 12`, s.require(0, "set", shopFile, s.file("good"), "--rollout", "--description", "new"))
		require.Greater(t, time.Since(began), 2*api.DefaultRolloutMinHealthy)
		require.Len(t, s.reached("good"), 12)
		require.Contains(t, s.require(0, "list", "-o", "json"), `"new"`)
		problemtest.AwaitEnd(t, s.N3.Status(t), "rollout-withdrawn")
	})
}

func TestRollout_FilesOfAnApplySucceedOrStopTogether(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		orders := s.deploy("orders", 4, "orders.txt", "common.txt")
		pay := s.deploy("pay", 4, "pay.txt", "common.txt")
		bad := s.directory("orders.txt", "o2", "common.txt", "c2", "pay.txt", sickValue)
		require.Contains(t, s.require(1, "apply", bad, "--rollout"), "step 1: 2 of 8 addresses")
		require.Len(t, s.reached("c2"), 2)
		s.awaitValue(orders, "orders.txt", firstValue)
		s.awaitValue(s.apps, "common.txt", firstValue)
		s.requireNoRelease()

		require.Contains(t, s.require(1, "apply", bad), "was withdrawn before")
		require.Len(t, s.reached(sickValue), 1)

		Pause(t, time.Minute)
		good := s.directory("orders.txt", "o2", "common.txt", "c2", "pay.txt", "p2")
		require.Contains(t, s.require(1, "apply", good), "was withdrawn before", "any of the files may have been the cause")
		require.Contains(t, s.require(0, "apply", good, "--rollout", "--min-healthy=5s"), "appconfig undo")
		s.awaitValue(pay, "pay.txt", "p2")
		s.awaitValue(s.apps, "common.txt", "c2")

		s.require(0, "set", "pay.txt", s.file("by hand"))
		require.Contains(t, s.require(1, "apply", good), "somebody has changed", "the promotion counts as an apply")
	})
}

func TestRollout_RendererRefusesTheFile(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		PublishConfig(t, s.N1, shopFile, firstValue)
		renderer := listenToConfig(t, s.N1, "", shopFile, firstValue)
		Pause(t, 20*time.Second)
		id := s.mustBegin(shopFile, "refused")
		Pause(t, time.Second)
		renderer.Call(t, "RollcallRenderRequest", Fields{"failed": true}).OK(t)
		require.Contains(t, s.awaitEnd(id).Text, "has refused the file")
	})
}

func TestRollout_DrainedRecipientIsReplaced(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		s.deploy("shop", 4, shopFile)
		id := s.mustBegin(shopFile, "good")
		canary := s.awaitCanary(id)
		Pause(t, 20*time.Second)
		s.N1.RequireTool(t, "instance", "drain", canary.address())
		canary.stop()
		replaced := time.Now()

		r := s.awaitEnd(id)
		require.Equal(t, api.RolloutFinished, r.State, r.Text)
		require.Len(t, r.Recipients, 2)
		require.True(t, r.Recipients[0].Excused)
		require.Greater(t, r.Ended.Sub(replaced), api.DefaultRolloutMinHealthy, "the time of the step begins again")
	})
}

func TestRollout_PeopleEndIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		command      []string
		state, value string // of the other file
	}{
		"stop":        {[]string{"gray", "stop", "a.txt"}, api.RolloutWithdrawn, firstValue},
		"promote":     {[]string{"gray", "promote", "a.txt"}, api.RolloutFinished, "b2"},
		"publication": {[]string{"set", "a.txt", "--keep-content", "--description=x"}, api.RolloutWithdrawn, firstValue},
		"removal":     {[]string{"remove", "a.txt", "--yes"}, api.RolloutWithdrawn, firstValue},
	} {
		t.Run(name, func(t *testing.T) {
			simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
				s.deploy("shop", 2, "a.txt", "b.txt")
				id := s.mustBegin("a.txt", "a2", "b.txt", "b2")
				s.awaitCanary(id)
				require.Contains(t, s.require(1, "gray", "set", "a.txt", s.file("a2"), "--percent=100"), "is being rolled out")
				s.require(0, c.command...)
				require.Equal(t, c.state, s.awaitEnd(id).State)
				s.awaitValue(s.apps, "b.txt", c.value)
				s.requireNoRelease()
			})
		})
	}
}

func TestRollout_RefusalWritesNothing(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		require.Contains(t, s.require(0, "set", "alone.txt", s.file("x"), "--rollout"), "nothing was verified")
		require.Equal(t, "x", s.require(0, "get", "alone.txt"))

		apps := s.deploy("shop", 1, "a.txt", "b.txt")
		both := s.directory("a.txt", "a2", "b.txt", "b2")
		refused := func(reason string, flags ...string) {
			before := s.require(0, "history", "a.txt", "--all")
			require.Contains(t, s.require(1, append([]string{"apply", both, "--rollout"}, flags...)...), reason)
			require.Equal(t, before, s.require(0, "history", "a.txt", "--all"))
		}
		refused("a removal cannot be rolled out", "--prune", "--yes")
		s.require(0, "gray", "set", "b.txt", s.file("x"), "--address", "127.0.8.8")
		refused("another gray release by address")
		s.require(0, "gray", "stop", "b.txt")
		s.N1.RequireTool(t, "instance", "drain", apps[0].address(), "--force")
		refused("drained or failing")
		s.N3.Kill(t)
		s.AwaitLeader(t)
		refused("listeners may be missing")
	})
}

func TestRollout_HostsThatReportOneAddressAreNoCanary(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		s.deploy("web", 2, "common.txt")
		s.reported = "127.0.7.1"
		s.deploy("shop", 3, shopFile, "common.txt")
		for _, file := range []string{shopFile, "common.txt"} {
			require.Contains(t, s.require(1, "set", file, s.file(crashValue), "--rollout"),
				"several hosts report the address 127.0.7.1")
		}
		require.Empty(t, s.reached(crashValue))
	})
}

func TestRollout_WaitsForAnApplicationThatHasJustStarted(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		PublishConfig(t, s.N1, shopFile, firstValue)
		Pause(t, 20*time.Second)
		goSDK := WithSetup(Fields{"clientVersion": "Nacos-Go-Client:v2.2.7", "labels": Fields{"module": "config"}})
		name := Fields{"tenant": "", "group": ConfigGroup, "dataId": shopFile}
		app := &configListener{Connect(t, s.N1.GRPCAddr(), goSDK, WithClientIP("127.0.9.1")), name, firstValue}

		var id, output string
		var command sync.WaitGroup
		command.Go(func() { id, output = s.begin(s.N2, shopFile, crashValue) })
		Pause(t, 5*time.Second) // that SDK sends its first listeners so late
		app.listen(t)
		command.Wait()

		require.NotEmpty(t, id, output)
		require.Equal(t, firstValue, s.require(0, "get", shopFile))
	})
}

func TestRollout_BeginsAmongConnectionsThatNeverListen(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		s.deploy("shop", 1, shopFile)
		rustSDK := WithSetup(Fields{"clientVersion": "Nacos-Rust-Client:0.8.3", "labels": Fields{"module": "config"}})
		Connect(t, s.N1.GRPCAddr(), rustSDK)

		var id, output string
		var command sync.WaitGroup
		command.Go(func() { id, output = s.begin(s.N2, shopFile, "good") })
		for range 15 {
			Pause(t, time.Second)
			Connect(t, s.N1.GRPCAddr(), rustSDK)
		}
		command.Wait()

		require.NotEmpty(t, id, output)
	})
}

func TestRollout_EndsIfNobodyConfirms(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		PublishConfig(t, s.N1, shopFile, firstValue)
		listenToConfig(t, s.N1, "", shopFile, firstValue)
		Pause(t, 20*time.Second)
		require.Regexp(t, `ten minutes: .* must confirm`, s.require(1, "set", shopFile, s.file("x"), "--rollout"))
		s.requireNoRelease()
	})
}

func TestGray_PromotionIsRefusedAfterHarm(t *testing.T) {
	t.Parallel()
	for _, value := range []string{crashValue, sickValue} {
		t.Run(value, func(t *testing.T) {
			simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
				apps := s.deploy("shop", 3, shopFile)
				release := func(content string) {
					s.require(0, "gray", "set", shopFile, s.file(content), "--address", apps[0].ip)
				}
				release(value)
				problemtest.Await(t, s.N1.Status(t), "release-harmful")
				require.Contains(t, s.require(0, "gray", "list"), "has harmed a recipient")
				require.Contains(t, s.require(1, "gray", "promote", shopFile), "--force")
				s.require(0, "gray", "promote", shopFile, "--force", "--dry-run")

				release("good")
				problemtest.AwaitEnd(t, s.N1.Status(t), "release-harmful")
				apps[1].stop() // it is no recipient
				Pause(t, time.Minute)
				s.require(0, "gray", "promote", shopFile)
			})
		})
	}
}

func TestGray_PromotionRightAfterACrashIsRefused(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		apps := s.deploy("shop", 3, shopFile)
		for n, node := range s.Nodes { // the leader, and its followers
			s.require(0, "gray", "set", shopFile, s.file(fmt.Sprint("value ", n)), "--address", apps[n].ip, "--wait")
			apps[n].stop()
			Pause(t, 50*time.Millisecond)
			output, code := s.run(node, "gray", "promote", shopFile)
			require.Equal(t, 1, code, output)
			require.Contains(t, output, "has harmed a recipient")
			s.require(0, "gray", "stop", shopFile)
		}
	})
}

func TestGray_PromotionProbesTheRecipients(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		apps := s.deploy("shop", 3, shopFile)
		s.N1.RequireTool(t, "checks", "set", "shop", "--interval", "10m")
		s.require(0, "gray", "set", shopFile, s.file(sickValue), "--address", apps[0].ip, "--wait")

		s.require(0, "set", "other.txt", s.file("one"))
		s.require(0, "gray", "set", "other.txt", s.file("two"), "--tag", "blue")
		s.require(0, "gray", "promote", "other.txt")
		require.NotContains(t, s.require(0, "gray", "list"), "has harmed", "it probes only its own recipients")

		require.Regexp(t, `fails its health check .*500`, s.require(1, "gray", "promote", shopFile))
	})
}

// rolloutRuns returns the number of runs of a repeated test.
func rolloutRuns(usual, full int) int {
	if FullSize() {
		return full
	}
	return usual
}

func TestRollout_GoodValuesSurviveRestartsOfNodes(t *testing.T) {
	simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
		s.deploy("shop", 8, shopFile)
		random := rand.New(rand.NewPCG(1, 0))
		for n := range rolloutRuns(3, 100) {
			var id string
			Eventually(t, 2*time.Minute, func() (err error) {
				var output string
				if id, output = s.begin(s.N1, shopFile, fmt.Sprint("good ", n)); id == "" {
					Pause(t, time.Second)
					return fmt.Errorf("refused: %s", output)
				}
				return nil
			})
			Pause(t, time.Duration(random.IntN(60_000))*time.Millisecond)
			node := s.Nodes[random.IntN(len(s.Nodes))]
			if n%2 == 0 {
				node.Kill(t)
			} else {
				node.Stop(t)
			}
			Pause(t, time.Duration(random.IntN(20))*time.Second)
			require.NoError(t, node.Start())
			r := s.awaitEnd(id)
			require.Equal(t, api.RolloutFinished, r.State, "rollout %d: %s", n, r.Text)
		}
	})
}

// No command follows these rollouts. One fault and one action of a second user meet each at a random moment.
func TestRollout_HoldsUnderFaults(t *testing.T) {
	t.Parallel()
	for seed := range uint64(rolloutRuns(3, 60)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			simulateRollouts(t, func(t *testing.T, s *rolloutScene) {
				rollOutUnderFaults(t, s, rand.New(rand.NewPCG(seed, 0)))
			})
		})
	}
}

func rollOutUnderFaults(t *testing.T, s *rolloutScene, random *rand.Rand) {
	t.Helper()
	s.deploy("shop", 8, "a.txt", "b.txt")
	value := []string{"good", "good", crashValue, sickValue}[random.IntN(4)]
	wait := func() { Pause(t, time.Duration(random.ExpFloat64()*15_000)*time.Millisecond) }
	leader, follower := s.LeaderAndFollower()
	id := s.mustBegin("a.txt", "a2", "b.txt", value)

	wait()
	repair := func() { s.Network.Heal(t) }
	switch fault := random.IntN(3); fault {
	case 0:
		leader.Kill(t)
		repair = func() { require.NoError(t, leader.Start()) }
	default:
		s.Network.Isolate(t, []*Node{leader, follower}[fault-1], s.Nodes...)
	}
	wait()
	action := [][]string{
		{"list"}, {"set", "b.txt", s.file("theirs")}, {"gray", "stop", "a.txt"}, {"gray", "promote", "a.txt"},
	}
	chosen := random.IntN(len(action))
	_, code := s.run(follower, action[chosen]...)
	wait()
	repair()

	r := s.awaitEnd(id)
	t.Logf("%s, then %v with exit code %d: %s: %s", value, action[chosen], code, r.State, r.Text)
	s.requireNoRelease()
	Pause(t, 10*time.Second)
	a := s.require(0, "get", "a.txt")
	b := s.require(0, "get", "b.txt")
	published := chosen == 1
	stopped := chosen == 2 && code == 0
	promoted := chosen == 3
	switch {
	case published && code == 0:
		require.Equal(t, "theirs", b, "the rollout discards no change")
	case published && b == "theirs": // its outcome was unknown
	case r.State == api.RolloutFinished:
		require.Equal(t, []string{"a2", value}, []string{a, b})
		require.False(t, stopped)
		require.True(t, value == "good" || promoted, "it has advanced without evidence")
	default:
		require.Equal(t, []string{firstValue, firstValue}, []string{a, b})
		require.False(t, promoted && code == 0)
	}
	if slices.Contains([]string{crashValue, sickValue}, value) && b != value {
		require.LessOrEqual(t, len(s.reached(value)), 2, "the canary, and one in its place if it is lost with its node")
	}
}
