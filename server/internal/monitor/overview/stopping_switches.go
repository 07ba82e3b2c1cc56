package overview

import (
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

// stoppingSwitches returns a warning for each switch of the cluster that stops a part of its work.
func stoppingSwitches(s naming.Switches) (out []api.Problem) {
	add := func(stops bool, name string, text *api.Message) {
		if stops {
			p := message.Problem(api.ProblemSwitch, text, message.New("fix.reset-switch", "switch", name))
			p.Subject = name
			out = append(out, p)
		}
	}
	add(s.OverriddenStatus != "" && s.OverriddenStatus != "UP", "overriddenServerStatus",
		message.New("switch.server-status", "value", s.OverriddenStatus))
	paths := naming.Clip(strings.Join(slices.Sorted(maps.Keys(s.LimitedURLs)), ", "))
	add(len(s.LimitedURLs) > 0, "limitedUrlMap", message.New("switch.limited-urls", "paths", paths))
	add(!s.PushEnabled, "pushEnabled", message.New("switch.push-off"))
	add(!s.HealthCheckEnabled, "check", message.New("switch.check-off"))
	return out
}
