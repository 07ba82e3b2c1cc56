package overview

import (
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// stoppingSwitches returns a warning for each switch of the cluster that stops a part of its work.
func stoppingSwitches(s naming.Switches) (out []api.Problem) {
	add := func(stops bool, name, text string) {
		if stops {
			out = append(out, api.Problem{
				Code: api.ProblemSwitch, Severity: api.SeverityWarning, Text: "the switch " + name + " " + text,
				Remedy: "if this is no longer intended, run `rollcall switch reset " + name + "`",
			})
		}
	}
	add(s.OverriddenStatus != "" && s.OverriddenStatus != "UP", "overriddenServerStatus",
		"is "+s.OverriddenStatus+": the nodes report this state and refuse naming calls of version 1")
	add(len(s.LimitedURLs) > 0, "limitedUrlMap", "blocks "+naming.Clip(strings.Join(slices.Sorted(maps.Keys(s.LimitedURLs)), ", ")))
	add(!s.PushEnabled, "pushEnabled", "is off: subscribers learn of changes only when they poll")
	add(!s.HealthCheckEnabled, "check", "is off: failed probes and missing heartbeats change no health, and no instance expires")
	return out
}
