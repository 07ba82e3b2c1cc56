package naming

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStamp_KeepsFractionsOfAMillisecond(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_700_000_000, 123_456_789)
	require.WithinDuration(t, now, StampOf(now).Time(), 20*time.Nanosecond)
	for _, d := range []time.Duration{1500 * time.Microsecond, -1500 * time.Microsecond, -time.Hour} {
		require.WithinDuration(t, now.Add(d), StampOf(now).Add(d).Time(), 50*time.Nanosecond)
	}
}

func TestOverride_For_EndsWithTheProcess(t *testing.T) {
	t.Parallel()
	override := func(d Drained) *Override {
		d.Stamp = 20
		return &Override{Weight: new(2.0), Enabled: new(false), Stamp: 10, Drained: &d}
	}
	timed, marked := Drained{Until: time.Now()}, Drained{Starts: []string{"1"}}
	for name, c := range map[string]struct {
		drain         Drained
		start         string
		life          Life
		weight, stays bool
	}{
		"the same life":               {life: Life{Born: 1, Left: 5, Restarted: 6}, weight: true, stays: true},
		"no history":                  {life: Life{Born: 30}, weight: true, stays: true},
		"restarted":                   {life: Life{Restarted: 30}, weight: true},
		"restarted, with an end time": {drain: timed, life: Life{Restarted: 30}, weight: true, stays: true},
		"deregistered":                {drain: timed, life: Life{Left: 30}},
		"drained after that":          {life: Life{Left: 15, Restarted: 16}, stays: true},
		"the same marker":             {drain: marked, start: "1", life: Life{Restarted: 30}, weight: true, stays: true},
		"a new marker":                {drain: marked, start: "2", weight: true},
	} {
		i := NewRegistration("10.0.0.1", 80)
		i.Metadata = MetadataOf(map[string]string{MetaStart: c.start})
		o := override(c.drain).For(&i, c.life)
		require.Equal(t, c.stays, o.Drain() != nil, name)
		require.Equal(t, c.weight, o != nil && o.Weight != nil, name)
		require.Equal(t, !c.stays, o == nil || o.Apply(&i).Enabled, name)
	}
}
