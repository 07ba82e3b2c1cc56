package soak

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const usualLength = 80 * time.Minute

// samplesOf returns the samples of a run. A value of NaN is a missing sample.
func samplesOf(q quantity, value func(minute float64) float64) *series {
	s := &series{quantity: q, node: "n1"}
	for at := sampleInterval; at < usualLength; at += sampleInterval {
		if v := value(at.Minutes()); !math.IsNaN(v) {
			s.points = append(s.points, point{at, v})
		}
	}
	return s
}

// from returns a value from a minute on, and 0 before it.
func from(start, minute, value float64) float64 {
	if minute < start {
		return 0
	}
	return value
}

func TestJudge_Series(t *testing.T) {
	heap, disk := quantities()[0], quantities()[4]
	random := rand.New(rand.NewPCG(1, 2))
	noise := func() float64 { return 5 * random.Float64() }
	saw := func(minute float64) float64 { return 16 * math.Mod(minute, 7) / 7 }
	for _, c := range []struct {
		name      string
		quantity  quantity
		restarted bool
		value     func(minute float64) float64
		want      string // in the error; empty: none
	}{
		{"flat", heap, false, func(float64) float64 { return 30 }, ""},
		{"noisy", heap, false, func(float64) float64 { return 30 + noise() }, ""},
		{"sawtooth", heap, false, func(m float64) float64 { return 30 + saw(m) }, ""},
		{"growth in the warm-up", heap, false, func(m float64) float64 { return 3 * min(m, 30) }, ""},
		{"dip after the filling", heap, false, func(m float64) float64 { return 60 - from(15, m, 5) + from(24, m, min(m-24, 6)/3) }, ""},
		{"falling", heap, false, func(m float64) float64 { return 100 - m }, ""},
		{"burst at the end", heap, false, func(m float64) float64 { return 30 + from(77, m, 50) }, ""},
		{"within the share", heap, false, func(m float64) float64 { return 1000 + m/2 }, ""},
		{
			"slow leak", heap, false, func(m float64) float64 { return 30 + m/25 },
			"n1, live heap (MB) has grown: floor 31.3 in minutes 30.0 to 46.7, floor 32.6 in minutes 63.3 to 80.0: +1.3, tolerance 1.0",
		},
		{"leak below noise", heap, false, func(m float64) float64 { return 30 + m/20 + noise() }, "has grown"},
		{"leak below a sawtooth", heap, false, func(m float64) float64 { return 30 + m/10 + saw(m) }, "has grown"},
		{"step", heap, false, func(m float64) float64 { return 30 + from(50, m, 2) }, "has grown"},
		{"late leak", heap, false, func(m float64) float64 { return 30 + from(70, m, m-70) }, "has grown: maximum 30.0 in minutes 30.0 to 55.0"},
		{"samples end", heap, false, func(m float64) float64 { return 30 + from(74, m, math.NaN()) }, "0 samples in minutes 75.0 to 80.0"},
		{"memory of a restarted node", heap, true, func(m float64) float64 { return m }, ""},
		{"disk of a restarted node", disk, true, func(m float64) float64 { return 60 + m }, "data folder (MB) has grown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := samplesOf(c.quantity, c.value)
			s.restarted = c.restarted
			figures, err := s.judge(judged(usualLength))
			if c.want != "" {
				require.ErrorContains(t, err, c.want)
				return
			}
			require.NoError(t, err)
			require.Contains(t, figures, "n1, "+c.quantity.name)
		})
	}
}

func TestJudge_Rounds(t *testing.T) {
	for _, c := range []struct {
		name     string
		succeeds func(second int) bool
		want     string
	}{
		{"all", func(int) bool { return true }, ""},
		{"a busy machine", func(s int) bool { return s%5 != 0 }, ""},
		{"none in the warm-up", func(s int) bool { return s >= 1800 }, ""},
		{"none", func(int) bool { return false }, "0 of 1000 rounds have succeeded in minutes 30.0 to 46.7, and 750 must"},
		{"half", func(s int) bool { return s%2 == 0 }, "500 of 1000"},
		{"none in the last five minutes", func(s int) bool { return s < 4500 }, "700 of 1000 rounds have succeeded in minutes 63.3 to 80.0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var succeeded []time.Duration
			for second := range 4800 {
				if c.succeeds(second) {
					succeeded = append(succeeded, time.Duration(second)*time.Second)
				}
			}
			if err := judgeRounds(judged(usualLength), time.Second, succeeded); c.want == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, c.want)
			}
		})
	}
}

func TestJudge_ShortestRun_SeesNoGrowthInACycleOfEventFiles(t *testing.T) {
	for phase := range 7 {
		s := samplesOf(quantities()[4], func(m float64) float64 { return 45 + 16*math.Mod(m+float64(phase), 7)/7 })
		_, err := s.judge(judged(shortest))
		require.NoError(t, err, "phase %d", phase)
	}
}
