package delivery

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAbsent_EachArrivalStandsForOneDeparture(t *testing.T) {
	// poll is a long poll between two milliseconds; the end 0 means that it is open.
	poll := func(node string, from, to time.Duration, current bool) span {
		s := span{Who: "a", node: node, Since: int64(from * time.Millisecond), Left: int64(to * time.Millisecond), Polls: true, Current: current}
		if to != 0 {
			s.Absent = &row{Serial: uint64(from)}
		}
		return s
	}
	with := func(s span, change func(*span)) span {
		change(&s)
		return s
	}
	timedOut := func(s *span) { s.TimedOut = true }
	connection := func(s *span) { s.Polls = false }
	for name, c := range map[string]struct {
		spans []span
		want  []uint64 // the starts of the absent ones
	}{
		"not back":                      {[]span{poll("n1", 1, 100, false)}, []uint64{1}},
		"back at another node":          {[]span{poll("n1", 1, 100, false), poll("n2", 101, 0, true)}, nil},
		"back at a node that runs late": {[]span{poll("n1", 1, 1000, false), poll("n2", 500, 0, true)}, nil},
		"back twice":                    {[]span{poll("n1", 1, 100, false), poll("n2", 101, 102, false), poll("n3", 103, 0, true)}, nil},
		"one of two is back":            {[]span{poll("n1", 1, 100, false), poll("n2", 2, 101, false), poll("n3", 105, 0, true)}, []uint64{1}},
		"both are back":                 {[]span{poll("n1", 1, 100, false), poll("n2", 2, 101, false), poll("n3", 105, 0, true), poll("n3", 106, 0, true)}, nil},
		"another client arrives":        {[]span{poll("n1", 1, 100, false), with(poll("n1", 101, 0, true), func(s *span) { s.Who = "b" })}, []uint64{1}},
		"the one that is back polls on": {
			[]span{poll("n1", 1, 100, false), poll("n1", 2, 101, false), with(poll("n2", 105, 30_000, true), timedOut), poll("n3", 29_990, 0, true)}, []uint64{1},
		},
		"the one that is back has ended": {[]span{poll("n1", 1, 100, false), with(poll("n1", 101, 200, true), func(s *span) { s.Absent = nil })}, nil},
		"an older connection confirms":   {[]span{with(poll("n1", 1, 100, false), connection), with(poll("n2", 50, 0, true), connection)}, []uint64{1}},
		"a connection is replaced":       {[]span{with(poll("n1", 1, 100, false), connection), with(poll("n2", 150, 0, true), connection)}, nil},
	} {
		var got []uint64
		for _, r := range absent(c.spans) {
			got = append(got, r.Serial)
		}
		require.Equal(t, c.want, got, name)
	}
}
