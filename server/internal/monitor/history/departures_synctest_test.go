package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestTracker_RecognizesAScaleDownAmongManyDeployments(t *testing.T) {
	run(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.deploy()
		n1.mu.Lock()
		n1.departures = maxDepartures / 2
		n1.mu.Unlock()
		f.crash(1)
		f.end(consistency.CauseClient, 2)
		f.crash(3)
		pass(lossDelay)
		require.Equal(t, []string{"instances-lost 2 of 1, doubtful"}, incidents(n1))
	})
}

func TestTracker_ARetiredServiceReleasesItsDepartures(t *testing.T) {
	for name, c := range map[string]struct {
		cause    consistency.Cause
		calledAt string
		kept     int
	}{
		"retired":                {cause: consistency.CauseClient},
		"crashed":                {cause: consistency.CauseConnectionClosed, kept: 3},
		"called":                 {cause: consistency.CauseClient, calledAt: "n1", kept: 3},
		"called at another node": {cause: consistency.CauseClient, calledAt: "n2", kept: 3},
	} {
		runUncalled(t, func(t *testing.T, f *fixture) {
			n1, _ := f.start("n1"), f.start("n2")
			f.call(c.calledAt, "caller")
			f.register(1, 2, 3)
			f.end(c.cause, 1, 2, 3)
			pass(retention - time.Minute)
			require.Equal(t, 3, n1.State(orders()).Missing, name)
			pass(2 * time.Minute)
			require.Equal(t, c.kept, n1.State(orders()).Missing, name)
			require.True(t, n1.Knows(orders()), name)
		})
	}
}

func TestTracker_AnIncidentStaysWhileItsCallerReconnects(t *testing.T) {
	runUncalled(t, func(t *testing.T, f *fixture) {
		n1 := f.start("n1")
		f.deploy()
		f.crash(1, 2, 3)
		f.call("n1", "caller")
		pass(lossDelay / 2)
		require.Empty(t, incidents(n1))
		f.call("n1")
		pass(lossDelay / 2)
		require.Empty(t, incidents(n1), "none begins without a caller")

		f.call("n1", "caller")
		require.Len(t, incidents(n1), 1)
		f.call("n1")
		pass(reconnectTime / 2)
		require.Len(t, incidents(n1), 1)
		pass(reconnectTime / 2)
		require.Empty(t, incidents(n1))
	})
}

func TestTracker_AKillInADeploymentIsNoEvidenceAgainstAFirstVersion(t *testing.T) {
	for _, cause := range []consistency.Cause{consistency.CauseConnectionClosed, consistency.CauseNodeLost} {
		run(t, func(t *testing.T, f *fixture) {
			n1 := f.start("n1")
			send(n1, 1, 1, 2, 3, 4, 5)
			pass(time.Second)
			f.register(1, 2, 3, 4, 5)
			if cause == consistency.CauseNodeLost {
				pass(nodeGrace)
			}
			f.end(cause, 5)
			pass(justAfter)
			f.crash(1, 2, 3)
			pass(lossDelay)
			require.Len(t, n1.Incidents(), 1)
			require.False(t, n1.Incidents()[0].Certain, cause)
		})
	}
}
