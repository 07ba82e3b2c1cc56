package overview

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
)

// incompleteProblems warns of the nodes that did not send their share, unless they are reported as down.
func incompleteProblems(missing []string, nodes []api.NodeState) []api.Problem {
	missing = slices.DeleteFunc(slices.Clone(missing), func(name string) bool {
		return slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Name == name && !n.Answers() })
	})
	if len(missing) == 0 {
		return nil
	}
	return []api.Problem{{
		Code: api.ProblemIncomplete, Severity: api.SeverityWarning, Count: len(missing),
		Text:   "no report from " + strings.Join(missing, ", ") + ": problems of the subscribers and health checks there are unknown",
		Remedy: "run `rollcall status` again; if this remains, check the load, the peer port and the version of these nodes",
	}}
}

func unreached(nodes []api.NodeState) (names []string) {
	for _, n := range nodes {
		if !n.Answers() {
			names = append(names, n.Name)
		}
	}
	return names
}

// markUnreachable notes the nodes that answer this node, but not all others. Connections can fail in one direction.
func markUnreachable(nodes []api.NodeState, shares []fanout.Answer[share]) {
	callers := make(map[string][]string)
	for _, s := range shares {
		// A node that is starting has not called the others yet.
		if slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Name == s.Node && n.Ready }) {
			for _, name := range s.Value.Unreached {
				callers[name] = append(callers[name], s.Node)
			}
		}
	}
	for k, n := range nodes {
		if from := callers[n.Name]; len(from) > 0 && n.Answers() && n.Unreachable == "" {
			nodes[k].Unreachable = "does not answer " + strings.Join(from, ", ") + " at its gossip port or its peer port"
		}
	}
}

// addNotices adds the notices to an overview, and to its summary.
func addNotices(o *api.Overview, shares []fanout.Answer[share]) {
	var texts []string
	for _, mode := range [][2]string{
		{"observe", "every request is served without a permission check, also those of administrators"},
		{"observe-clients", "everybody can read and change services and configurations through the calls of clients"},
	} {
		var observing []string
		for _, s := range shares {
			if s.Value.Auth == mode[0] || s.Value.Observes && mode[0] == "observe" {
				observing = append(observing, s.Node)
			}
		}
		if len(observing) == 0 {
			continue
		}
		text := "--auth " + mode[0] + " is set on " + strings.Join(observing, ", ")
		texts = append(texts, text)
		o.Notices = append(o.Notices, api.Problem{
			Code: api.ProblemAuthObserve, Severity: api.SeverityNotice, Count: len(observing), Text: text + ": " + mode[1],
			Remedy: "when `rollcall auth report` shows no new requests, restart these nodes without `--auth " + mode[0] + "`",
		})
	}
	if len(texts) == 0 {
		return
	}
	text := strings.Join(texts, ", and ")
	if len(o.Problems) == 0 {
		o.Summary = "There are no problems, but " + text + "."
	} else {
		o.Summary += " Note that " + text + "."
	}
}
