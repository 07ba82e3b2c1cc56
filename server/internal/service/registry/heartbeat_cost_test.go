package registry

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// beatingService registers HTTP instances in one service and returns a function that sends the
// heartbeat of one. With override, an operator has given instance 0 an interval of 7 seconds.
func beatingService(tb testing.TB, instances int, override bool) (beat func(n int) time.Duration) {
	tb.Helper()
	f, ctx := newFixture(tb), tb.Context()
	svc := naming.ServiceKey{Namespace: "public", Group: "g", Name: "large"}
	all := make([]naming.Registration, instances)
	for n := range all {
		all[n] = naming.NewRegistration(fmt.Sprintf("10.0.%d.%d", n/250, n%250+1), 8080)
		require.NoError(tb, f.RegisterAddress(ctx, svc, &all[n]))
	}
	if override {
		change := naming.Change{Metadata: map[string]string{"preserved.heart.beat.interval": "7000"}}
		require.NoError(tb, f.ChangeInstance(ctx, svc, all[0].Key(), change))
	}
	return func(n int) time.Duration {
		answer, err := f.Beat(ctx, svc, all[n].IP, all[n].Port, nil)
		if err != nil || !answer.Known {
			tb.Fatalf("heartbeat: %+v, %v", answer, err)
		}
		return answer.Interval
	}
}

func TestBeat_OverrideOfAnotherInstanceCostsNoAllocation(t *testing.T) {
	without, with := beatingService(t, 100, false), beatingService(t, 100, true)
	require.Equal(t, 7*time.Second, with(0))
	require.Equal(t, naming.DefaultBeatInterval, with(1))
	require.LessOrEqual(t, testing.AllocsPerRun(200, func() { with(1) }), testing.AllocsPerRun(200, func() { without(1) }))
}

// With one override in the service, a heartbeat may cost 1.2 times one without.
func BenchmarkBeat_5000Instances(b *testing.B) {
	const instances = 5000
	for overrides := range 2 {
		b.Run(fmt.Sprint("overrides=", overrides), func(b *testing.B) {
			beat := beatingService(b, instances, overrides > 0)
			b.ReportAllocs()
			for n := 0; b.Loop(); n++ {
				beat(n % instances)
			}
		})
	}
}
