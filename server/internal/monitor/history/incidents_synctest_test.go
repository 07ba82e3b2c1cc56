package history

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
)

func TestTracker_ALossBeginsAfterAMinute_AndEndsWithTheArrivals(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		status := func() api.Overview {
			var all []api.Problem
			for _, found := range n1.Incidents() {
				all = append(all, message.Problem(found.Code, message.Plain("text"), nil))
			}
			return api.Overview{Summary: "answered", Problems: all}
		}
		f.deploy()
		f.crash(1, 2)
		pass(10 * time.Minute)
		require.Empty(t, incidents(n1), "half of the instances are left")
		f.crash(3)
		pass(lossDelay - 5*time.Second)
		require.Empty(t, incidents(n1))
		problemtest.Await(t, status, api.ProblemInstancesLost)
		require.Equal(t, []string{"instances-lost 3 of 1"}, incidents(n1))

		f.register(11) // a pod with a new address
		problemtest.AwaitEnd(t, status, api.ProblemInstancesLost)
		f.register(12, 13)
		f.crash(11, 12, 13)
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 3 of 1"}, incidents(n1), "one incident does not hide the next")
		f.crash(4)
		require.Empty(t, incidents(n1), "no-instances replaces it")
		f.register(4)
		require.Equal(t, []string{"instances-lost 3 of 1"}, incidents(n1))
		pass(departureLife)
		require.Empty(t, incidents(n1))
	})
}

func TestTracker_OnlyCrashesCountAsLost(t *testing.T) {
	ports := []int{1, 2, 3}
	change := func(f *fixture, edit func(*naming.Registration)) {
		for _, port := range ports {
			f.publish(orders(), fmt.Sprint(port), 0, at(port).With(edit))
		}
	}
	override := func(f *fixture, o naming.Override) {
		for _, port := range ports {
			require.NoError(f.t, f.router.Direct().Set(f.t.Context(), consistency.OverrideKey(orders(), at(port).Key()), nil, o))
		}
	}
	for name, c := range map[string]struct {
		before func(*fixture)
		cause  consistency.Cause
		lost   bool
	}{
		"closed":       {cause: consistency.CauseConnectionClosed, lost: true},
		"expired":      {cause: consistency.CauseHeartbeatExpired, lost: true},
		"deregistered": {cause: consistency.CauseClient},
		"removed":      {cause: consistency.CauseOperator},
		"node lost":    {cause: consistency.CauseNodeLost},
		"unhealthy": {lost: true, cause: consistency.CauseHeartbeatExpired, before: func(f *fixture) {
			change(f, func(i *naming.Registration) { i.Healthy = false })
		}},
		"disabled": {before: func(f *fixture) { change(f, func(i *naming.Registration) { i.Enabled = false }) }},
		"copies":   {before: func(f *fixture) { change(f, func(i *naming.Registration) { i.ID = naming.CopySuffix }) }},
		"drained":  {before: func(f *fixture) { override(f, naming.Override{Enabled: new(false), Drained: new(naming.Drained)}) }},
		"weight 0": {before: func(f *fixture) { override(f, naming.Override{Weight: new(0.0)}) }},
		"replayed": {before: func(f *fixture) { f.ephemeral.SetSource(consistency.SourceCatchUp) }},
	} {
		run(t, func(t *testing.T, f *fixture) {
			n1 := f.start("n1")
			f.deploy()
			if c.before != nil {
				c.before(f)
			}
			if c.cause == 0 {
				c.cause = consistency.CauseConnectionClosed
			}
			f.end(c.cause, ports...)
			pass(lossDelay)
			require.Equal(t, c.lost, len(incidents(n1)) > 0, name)
		})
	}
}

func TestTracker_AClientThatReconnectsClosesNoDeparture(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2, 3, 4)
		f.crash(1, 2, 3)
		f.publish(orders(), "4", consistency.CauseRegisteredElsewhere)
		f.publish(orders(), "second", 0, at(4))
		f.publish(orders(), "third", 0, at(4))
		f.publish(orders(), "second", consistency.CauseRegisteredElsewhere)
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 3 of 1, doubtful"}, incidents(n1))
	})
}

// The store can have removed the old entry already, while that change is still on its way to the queue.
func TestTracker_AReconnectionThatShowsLateClosesNoDeparture(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2, 3, 4)
		f.crash(1, 2, 3)
		apply := func(publisher string, port int, c consistency.Change) {
			c.Key = consistency.Key{Service: orders(), Publisher: publisher, Instance: at(port).Key()}
			n1.Watch(c)
			n1.Flush()
		}
		apply("second", 4, consistency.Change{After: at(4)})
		apply("4", 4, consistency.Change{Before: at(4), Cause: consistency.CauseRegisteredElsewhere})
		require.Equal(t, 3, n1.State(orders()).Missing)

		f.register(5)
		for _, publisher := range []string{"5", "next"} {
			apply(publisher, 5, consistency.Change{Before: at(5), Cause: consistency.CauseRegisteredElsewhere})
		}
		require.Equal(t, 2, n1.State(orders()).Missing, "a real replacement stays one when it reconnects")
	})
}

func TestTracker_AnArrivalClosesNoLaterDeparture(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2, 3, 4, 5)
		f.crash(1)
		f.publish(orders(), "6", 0, at(6))
		f.publish(orders(), "7", 0, at(7))
		f.crash(2, 3, 4, 5) // before the next review
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 4 of 2, doubtful"}, incidents(n1))
	})
}

func TestTracker_ThreeReturnsOfOneAddressAreACrashLoop(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2, 3)
		loop := func(times int, pause time.Duration) {
			for range times {
				pass(pause)
				f.crash(1)
				f.register(1)
			}
		}
		loop(5, 11*time.Minute)
		require.Empty(t, incidents(n1))
		pass(restartSpan)
		began := time.Now().Add(time.Minute)
		loop(2, time.Minute)
		require.Empty(t, incidents(n1))
		loop(1, time.Minute)
		require.Equal(t, []Incident{{
			Service: orders(), Code: api.ProblemInstancesRestarting, Since: began, Count: 1, InTraffic: 3, Address: "127.0.0.1:1",
		}}, n1.Incidents())
		loop(10, restartQuiet-time.Minute)
		require.Equal(t, began, n1.Incidents()[0].Since)
		pass(restartQuiet)
		require.Empty(t, incidents(n1))
	})
}

func TestTracker_ACrashLoopEndsWhenARollbackHasWorked(t *testing.T) {
	const life = 20 * time.Second // of a process with the bad version
	restart := func(f *fixture) {
		pass(life)
		f.crash(1, 2)
		f.register(1, 2)
	}
	for name, c := range map[string]struct {
		after   func(*fixture, *Tracker)
		failing bool
	}{
		"no rollback":           {func(*fixture, *Tracker) {}, true},
		"a rollback":            {func(_ *fixture, n *Tracker) { send(n, 3, 1, 2) }, false},
		"a last crash after it": {func(f *fixture, n *Tracker) { send(n, 3); restart(f) }, false},
		"it does not help":      {func(f *fixture, n *Tracker) { send(n, 3, 1, 2); restart(f); restart(f) }, true},
		"one stays down":        {func(f *fixture, n *Tracker) { send(n, 3, 1, 2); f.crash(1) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, f *fixture) {
				n1 := f.start("n1")
				f.deploy()
				send(n1, 2, 1, 2)
				for range restartCount {
					restart(f)
				}
				c.after(f, n1)
				pass(life)
				require.NotEmpty(t, incidents(n1), "they have run for that long before")
				pass(2 * life)
				require.Equal(t, c.failing, len(incidents(n1)) > 0)
				require.Equal(t, c.failing, n1.State(orders()).Looping)
			})
		})
	}
}

func TestDismiss_EndsTheIncidentsAtAllNodes(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1, n2 := f.start("n1"), f.start("n2")
		f.deploy()
		require.False(t, n1.Dismiss(t.Context(), orders()))
		f.crash(1, 2, 3)
		pass(lossDelay)
		require.True(t, n1.Dismiss(t.Context(), orders()))
		pass(2 * lossDelay)
		require.Empty(t, append(incidents(n1), incidents(n2)...))
		f.register(1, 2, 3)
		f.crash(1, 2, 3)
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 3 of 1"}, incidents(n2))
	})
}

func TestTracker_SaysWhenItFollowsNoFurtherEnds(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2)
		n1.mu.Lock()
		n1.departures = maxDepartures - 1
		n1.mu.Unlock()
		f.crash(1, 2)
		problemtest.Await(t, f.conditions, api.ProblemIncomplete)
		require.Equal(t, 1, n1.State(orders()).Missing)
		n1.Dismiss(t.Context(), orders())
		problemtest.AwaitEnd(t, f.conditions, api.ProblemIncomplete)
	})
}

func TestChangedBefore_ListsWhatTheLostInstancesWereSent(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.deploy()
		f.publish(named("stock"), "stock", 0, at(9))
		send(n1, 6, 1, 2, 3, 4)
		pass(Window)
		send(n1, 7, 4) // a gray release for the instance that remains
		published := time.Now()
		v := send(n1, 8, 1, 2)
		receive(n1, v, orders(), 3, Unsure)
		receive(n1, v, orders(), 4, ByAddress)
		receive(n1, v, orders(), 4, Unsure)
		receive(n1, v, named("stock"), 9, ByConnection)
		require.Empty(t, n1.ChangedBefore(orders(), naming.AllVisible()), "nothing has ended")
		pass(4 * time.Second)
		f.crash(1, 2, 3)
		send(n1, 9, 1, 4) // the rollback

		pass(3 * Window)
		want := api.PrecedingChange{
			ConfigName: api.ConfigNameOf(v.Config), Version: 8, Author: "dev", Time: published, LeadMs: 4000,
			Lost: api.Reach{Instances: 3, Sent: 2, Unknown: 1}, Remaining: api.Reach{Instances: 1, Sent: 1},
			Suspect: true, HealthyServices: 1, SameAddress: true,
		}
		require.Equal(t, []api.PrecedingChange{want}, n1.ChangedBefore(orders(), naming.AllVisible()))
		require.Zero(t, n1.ChangedBefore(orders(), naming.VisibleIf(func(k naming.ServiceKey) bool {
			return k == orders()
		}))[0].HealthyServices)
		require.Empty(t, n1.ChangedBefore(named("stock"), naming.AllVisible()))

		pass(departureLife)
		n1.mu.Lock()
		defer n1.mu.Unlock()
		require.Empty(t, n1.publications)
	})
}

func TestReceived_RefutesOnlyAMatchByAddress(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1)
		weak, strong := send(n1, 2), send(n1, 3)
		receive(n1, weak, orders(), 1, ByAddress)
		receive(n1, strong, orders(), 1, ByEnd)
		f.crash(1)
		receive(n1, weak, orders(), 1, 0)
		receive(n1, strong, orders(), 1, 0)
		changes := n1.ChangedBefore(orders(), naming.AllVisible())
		require.Len(t, changes, 1)
		require.Equal(t, strong.Number, changes[0].Version)
		require.Len(t, n1.Timeline(orders(), api.PeriodHour, naming.AllVisible()).Marks, 1)
	})
}

func TestChangedBefore_LeavesOutAnIncidentThatWasOver(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2)
		send(n1, 2, 1, 2)
		f.crash(1, 2)
		f.register(3, 4)
		send(n1, 4, 3, 4)
		f.crash(3, 4)
		changes := n1.ChangedBefore(orders(), naming.AllVisible())
		require.Len(t, changes, 1)
		require.Equal(t, api.Reach{Instances: 2, Sent: 2}, changes[0].Lost)
	})
}

func TestChangedBefore_APublicationDuringACrashLoopIsNoSuspect(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		suspectsAfter := func(number int64, crashes int) (out []int64) {
			send(n1, number, 1)
			for range crashes {
				f.crash(1)
				pass(time.Minute)
				f.register(1)
			}
			for _, c := range n1.ChangedBefore(orders(), naming.AllVisible()) {
				if c.Suspect {
					out = append(out, c.Version)
				}
			}
			return out
		}
		f.register(1)
		require.Equal(t, []int64{2}, suspectsAfter(2, 10))
		require.Equal(t, []int64{2}, suspectsAfter(3, 100))
		pass(2 * restartQuiet)
		require.Equal(t, []int64{4}, suspectsAfter(4, 3))
	})
}

func TestTracker_WeighsAPublication(t *testing.T) {
	restart := func(f *fixture, ports ...int) {
		f.end(consistency.CauseClient, ports...)
		f.register(ports...)
	}
	for name, c := range map[string]struct {
		then    func(*fixture, *Tracker)
		want    string
		suspect bool
	}{
		"two restarts": {want: "[instances-restarting 1 of 4]", then: func(f *fixture, _ *Tracker) {
			restart(f, 1)
			restart(f, 1)
		}},
		"one restart after each of two publications": {want: "[]", then: func(f *fixture, n1 *Tracker) {
			restart(f, 1)
			send(n1, 3, 1)
			restart(f, 1)
		}},
		"two runs of a job": {want: "[]", then: func(f *fixture, _ *Tracker) {
			restart(f, 1, 2, 3, 4)
			restart(f, 1, 2, 3, 4)
		}},
		"the green half runs well": {want: "[instances-lost 2 of 2]", then: func(f *fixture, _ *Tracker) { f.crash(1, 2) }},
		"two end with their node": {want: "[instances-lost 3 of 1]", suspect: true, then: func(f *fixture, _ *Tracker) {
			f.crash(1)
			f.end(consistency.CauseNodeLost, 2, 3)
		}},
		"an autoscaler comes first": {want: "[instances-lost 4 of 1]", suspect: true, then: func(f *fixture, _ *Tracker) {
			pass(time.Second)
			f.register(5)
			f.crash(1, 2, 3, 4)
		}},
		"other recipients stop later": {want: "[instances-lost 3 of 1]", then: func(f *fixture, n1 *Tracker) {
			for _, other := range []string{"a", "b"} {
				f.publish(named(other), "p", 0, at(1))
				receive(n1, Version{named("orders.yaml"), 2}, named(other), 1, ByConnection)
				defer f.publish(named(other), "p", consistency.CauseClient)
			}
			f.crash(1, 2, 3)
			pass(2 * justAfter)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, f *fixture) {
				n1 := f.start("n1")
				f.register(1, 2, 3, 4)
				send(n1, 2, 1, 2, 3, 4)
				c.then(f, n1)
				pass(lossDelay)
				require.Equal(t, c.want, fmt.Sprint(incidents(n1)))
				require.Equal(t, c.suspect, slices.ContainsFunc(n1.ChangedBefore(orders(),
					naming.AllVisible()), func(c api.PrecedingChange) bool {
					return c.Suspect
				}))
			})
		})
	}
}

func TestTracker_AReplacementInTheGracePeriodHidesNoLoss(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2, 3, 4)
		send(n1, 2, 1) // only the lost node knew the other recipients
		pass(5 * time.Second)
		f.register(5)
		pass(40 * time.Second)
		f.end(consistency.CauseNodeLost, 2, 3, 4)
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 3 of 2"}, incidents(n1))
	})
}

// No registry can tell these scenes from others with the opposite meaning. The manual lists the results.
func TestTracker_AmbiguousScenes(t *testing.T) {
	const crash, orderly = consistency.CauseConnectionClosed, consistency.CauseClient
	for name, c := range map[string]struct {
		published bool
		cause     consistency.Cause
		count     int
		want      string
	}{
		"half are killed":                     {false, crash, 2, "[]"},
		"most are killed":                     {false, crash, 3, "[instances-lost 3 of 1, doubtful]"},
		"most deregister":                     {false, orderly, 3, "[]"},
		"one is killed after a publication":   {true, crash, 1, "[]"},
		"half are killed after a publication": {true, crash, 2, "[instances-lost 2 of 2]"},
		"half deregister after a publication": {true, orderly, 2, "[]"},
		"most deregister after a publication": {true, orderly, 3, "[instances-lost 3 of 1]"},
	} {
		run(t, func(t *testing.T, f *fixture) {
			n1, ports := f.start("n1"), []int{1, 2, 3, 4}
			f.register(ports...)
			if c.published {
				send(n1, 2, ports...)
			}
			f.end(c.cause, ports[:c.count]...)
			pass(lossDelay)
			require.Equal(t, c.want, fmt.Sprint(incidents(n1)), name)
		})
	}
}

func TestChangedBefore_MeasuresTheLeadToThePresentOutage(t *testing.T) {
	for _, recovered := range []time.Duration{15 * time.Second, 4 * time.Minute} {
		run(t, func(t *testing.T, f *fixture) {
			n1 := f.start("n1")
			f.register(1)
			send(n1, 2, 1)
			first := time.Now()
			pass(time.Second)
			f.crash(1)
			f.register(1)
			pass(recovered)
			send(n1, 3, 1)
			pass(time.Second)
			age := time.Since(first)
			f.crash(1)
			changes := n1.ChangedBefore(orders(), naming.AllVisible())
			require.Equal(t, []int64{1000, age.Milliseconds()}, []int64{changes[0].LeadMs, changes[1].LeadMs})
			require.Equal(t, recovered >= Steady, changes[0].Suspect)
			require.Equal(t, recovered < Steady, changes[1].Suspect, "a recovery ends the evidence against a change")
		})
	}
}

func TestChangedBefore_MeasuresTheLeadToTheFirstEnd(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1)
		send(n1, 2, 1)
		pass(time.Second)
		for range 2 * restartCount {
			f.crash(1)
			require.EqualValues(t, 1000, n1.ChangedBefore(orders(), naming.AllVisible())[0].LeadMs)
			f.register(1)
		}
		pass(time.Minute)
		f.crash(1)
		require.EqualValues(t, 1000, n1.ChangedBefore(orders(), naming.AllVisible())[0].LeadMs)
	})
}

func TestChangedBefore_CountsOrderlyExits_ButSuspectsNothing(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2)
		send(n1, 2, 1, 2)
		f.end(consistency.CauseClient, 1)
		f.end(consistency.CauseClient, 2)
		pass(3 * time.Hour)
		require.Equal(t, api.Reach{Instances: 2, Sent: 2}, n1.ChangedBefore(orders(), naming.AllVisible())[0].Lost)
		require.False(t, n1.ChangedBefore(orders(), naming.AllVisible())[0].Suspect)
	})
}

// The store keeps the entry of an earlier connection until it knows that this connection has ended too.
func TestTracker_ACrashThatEndsTwoConnections_CountsOnce(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.register(1, 2)
		remove := func(publisher string) {
			n1.Watch(consistency.Change{
				Key: consistency.Key{Service: orders(), Publisher: publisher, Instance: at(3).Key()}, Before: at(3),
				Cause: consistency.CauseConnectionClosed, Version: consistency.ChangeVersion{Version: consistency.Version{Time: 100}},
			})
		}
		remove("second")
		f.register(4)
		remove("first")
		require.Zero(t, n1.State(orders()).Missing)
	})
}

func TestUnmatched_HasTheFailingServicesOfACopiedHistory(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		f.start("n1")
		f.register(1, 2, 3)
		f.crash(1, 2)
		require.Equal(t, []naming.ServiceKey{orders()}, f.start("n2").Unmatched())
	})
}
