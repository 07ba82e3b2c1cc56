package overview

import (
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/probe"
)

// checkPrefix and the state of a check are the code of its problem.
const checkPrefix = "check-"

// checkProblems sums up the failing health checks of all nodes by service.
func checkProblems(failing []checks.Trouble, visible naming.Visibility) (out []finding) {
	for _, state := range []string{api.CheckStarting, api.CheckMisconfigured, api.CheckUnreachable, api.CheckDisputed} {
		counts, refusals := make(map[naming.ServiceKey]int), make(map[naming.ServiceKey]probe.Refusal)
		for _, t := range failing {
			if t.State == state && visible.Shows(t.Service) {
				counts[t.Service] += t.Instances
				refusals[t.Service] = max(refusals[t.Service], t.Refusal) // of several, the same one in each report
			}
		}
		for _, k := range slices.SortedFunc(maps.Keys(counts), naming.ServiceKey.Compare) {
			describe := func() api.Problem { return checkProblem(state, k, counts[k], refusals[k]) }
			out = append(out, ofService(api.ProblemCode(checkPrefix+state), k, describe))
		}
	}
	return out
}

func checkProblem(state string, k naming.ServiceKey, count int, refusal probe.Refusal) api.Problem {
	results := hint.Service("checks", k)
	switch state {
	case api.CheckStarting:
		return about(api.ProblemCheckStarting, k, count,
			message.New("service.check-starting", "count", count), message.New("fix.repair-release", "command", results))
	case api.CheckMisconfigured:
		if refusal != 0 {
			return about(api.ProblemCheckMisconfigured, k, count,
				message.New("service.check-refused", "count", count), refusalFix(refusal, results))
		}
		return about(api.ProblemCheckMisconfigured, k, count,
			message.New("service.check-misconfigured", "count", count), message.New("fix.correct-check", "command", results))
	case api.CheckUnreachable:
		return about(api.ProblemCheckUnreachable, k, count,
			message.New("service.check-unreachable", "count", count), message.New("fix.reach-instances", "command", results))
	}
	return about(api.ProblemCheckDisputed, k, count,
		message.New("service.check-disputed", "count", count), message.New("fix.check-network", "command", results))
}

// refusalFix returns the fix for a refusal of the guard of probes.
func refusalFix(refusal probe.Refusal, results string) *api.Message {
	switch refusal {
	case probe.RefusedRemote:
		return message.New("fix.bind-network", "command", results)
	case probe.RefusedLoopback:
		return message.New("fix.leave-loopback", "command", results)
	case probe.RefusedDenied:
		return message.New("fix.check-deny", "command", results)
	case probe.RefusedUnlisted:
		return message.New("fix.check-allow", "command", results)
	default:
		return message.New("fix.other-address", "command", results)
	}
}
