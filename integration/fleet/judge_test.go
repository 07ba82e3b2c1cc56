package fleet

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestJudge(t *testing.T) {
	at := func(second int) time.Time { return time.Unix(int64(second), 0) }
	content := []claim{{period{at(0), at(4)}, 2, "a", "new", time.Second, 2 * time.Second}}
	drained := []claim{{period{at(0), at(4)}, 3, listKey, "[10001]", time.Second, 0}}
	stuck := []claim{{period{at(0), at(4)}, 2, "a", "new", time.Second, untilRepair}}
	outage := period{at(1), at(2)}
	for name, c := range map[string]struct {
		printed string // a line each second
		claims  []claim
		outage  period
		bound   time.Duration // for an overtaken list
		want    string
	}{
		"in time, and repeated":     {printed: "a old,a new,b old,a new,a next", claims: content},
		"silent":                    {printed: "b new", claims: content, want: "subscriber 2"},
		"late":                      {printed: ",,,a new", claims: content, want: "subscriber 2"},
		"late by a known fault":     {printed: ",,a new", claims: content, want: "subscriber 2 known"},
		"silent by a known fault":   {printed: "a old", claims: stuck, want: "subscriber 2 known"},
		"old last call":             {printed: "a new,a old", claims: content, want: "subscriber 2"},
		"old call in between":       {printed: "a new,,a old,a new", claims: content, want: "subscriber 2"},
		"drained":                   {printed: "list 10001 7", claims: drained},
		"still listed":              {printed: "list 20001 10001", claims: drained, want: "subscriber 3"},
		"provider starts":           {printed: "list,list 7"},
		"provider flaps":            {printed: "list 7,list 8,list 7", want: "provider 1"},
		"first list overtaken":      {printed: "list 7,list,list 7", bound: 2 * time.Second, want: "subscriber 1 known"},
		"overtaken for too long":    {printed: "list 7,list,,,list 7", bound: 2 * time.Second, want: "provider 1"},
		"too late to be overtaken":  {printed: "list 7,,list,list 7", bound: 2 * time.Second, want: "provider 1"},
		"provider recovers":         {printed: "list 7,list,list 7", outage: outage},
		"provider recovers late":    {printed: "list 7,list,,list 7", outage: outage, want: "provider 1"},
		"provider does not recover": {printed: "list 7,list", outage: outage, want: "provider 1"},
	} {
		subscriber := record{name: "subscriber", claims: c.claims, overtaken: c.bound}
		for second, text := range strings.Split(c.printed, ",") {
			key, value, _ := strings.Cut(text, " ")
			subscriber.lines = append(subscriber.lines, line{at(second), key, value})
		}
		var got []string
		for _, v := range judge([]record{subscriber, {name: "provider", port: 7, outage: c.outage}}, at(9)) {
			got = append(got, v.sdk, fmt.Sprint(v.invariant))
			if v.known {
				got = append(got, "known")
			}
		}
		require.Equal(t, c.want, strings.Join(got, " "), name)
	}
}
