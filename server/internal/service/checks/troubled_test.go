package checks

import (
	"testing"
	"unique"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

func TestTroubles_EndWithTheEventOrTheTarget(t *testing.T) {
	svc := naming.ServiceKey{Name: "db"}
	c := new(Checker)
	var targets [2]target
	for n := range targets {
		targets[n] = target{event: disputed, refusal: probe.RefusedDenied, uses: []use{{service: unique.Make(svc)}}}
		c.troubled.update(&targets[n])
	}
	require.Equal(t, []Trouble{{svc, api.CheckDisputed, 2, probe.RefusedDenied}}, c.Troubles())
	targets[0].event, targets[1].uses = noEvent, nil
	c.troubled.update(&targets[0])
	c.troubled.update(&targets[1])
	require.Empty(t, c.troubled)
}
