package checks

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/service/probe"
)

// timedProbes records when each probe ends.
type timedProbes struct {
	ownProbes
	ends *[]time.Time
}

func (p timedProbes) Probe(e probe.Endpoint) Result {
	defer p.locked(func() { *p.ends = append(*p.ends, time.Now()) })
	return p.ownProbes.Probe(e)
}

// Each timeout wakes goroutines, and a heartbeat of Raft waits for all that were woken before it.
func TestChecker_SilentTargetsDoNotTimeOutTogether(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		f.locked(func() { f.notReady = consistency.ErrNotReady }) // so that only the peer has them probed
		all := f.hosts(2000)
		f.set(f.own, NoAnswer, all...)
		var ends []time.Time
		f.checker.prober = timedProbes{ownProbes{f}, &ends}
		began := time.Now()
		for _, r := range f.checker.Probe(t.Context(), all) {
			require.Equal(t, NoAnswer, r.Class)
		}
		require.Less(t, time.Since(began), 1500*time.Millisecond)
		for n, end := range ends {
			later, _ := slices.BinarySearchFunc(ends, end.Add(10*time.Millisecond), time.Time.Compare)
			require.Less(t, later-n, 400, "timeouts within 10 ms")
		}
	})
}
