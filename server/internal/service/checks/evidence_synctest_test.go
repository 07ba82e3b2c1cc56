package checks

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/service/probe"
)

// answering is a prober with one result for all targets.
type answering struct {
	ownProbes
	result Result
}

func (a *answering) Probe(probe.Endpoint) (r Result) {
	a.locked(func() { r = a.result })
	return r
}

// answerWith makes all probes of this node return a result, and returns the function that changes it.
func (f *fixture) answerWith(first Result) func(Result) {
	a := &answering{ownProbes{f}, first}
	f.checker.prober = a
	return func(r Result) { f.locked(func() { a.result = r }) }
}

func TestChecker_DenialCountsIfTheTargetExisted(t *testing.T) {
	for _, d := range []probe.Denial{probe.DeniedName, probe.DeniedService, 0} {
		withChecker(t, Config{}, func(t *testing.T, f *fixture) {
			denied := Result{Class: Misconfigured, Denied: d}
			answer := f.answerWith(denied)
			i := f.register(instanceAt("db", "db.test", 80))
			f.set(f.peer, Misconfigured, i)
			time.Sleep(time.Minute)
			require.Empty(t, f.unhealthy(i), "it has never existed")
			answer(Result{Class: Passed})
			time.Sleep(time.Minute)
			answer(denied)
			time.Sleep(5 * time.Second)
			require.Equal(t, d != 0, len(f.unhealthy(i)) == 1, d)
		})
	}
}

func TestChecker_ProbesAnAddressInBrackets(t *testing.T) {
	withChecker(t, Config{}, func(t *testing.T, f *fixture) {
		i := f.register(instanceAt("db", "[::1]", 80))
		f.locked(func() { f.own["[::1]:80"] = Failed })
		time.Sleep(10 * time.Second)
		require.Len(t, f.unhealthy(i), 1)
	})
}
