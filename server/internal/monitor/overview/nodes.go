package overview

import (
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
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
	p := message.Problem(api.ProblemIncomplete, message.New("cluster.incomplete", "nodes", missing), message.New("fix.repeat-status"))
	p.Count, p.Subject = len(missing), strings.Join(missing, ", ")
	return []api.Problem{p}
}

// twoVoters warns of a cluster of two working nodes. While one of them is down, a worse problem says so.
func twoVoters(nodes []api.NodeState) []api.Problem {
	members := slices.DeleteFunc(slices.Clone(nodes), func(n api.NodeState) bool { return n.Removed })
	if len(members) != 2 || !votes(members[0]) || !votes(members[1]) {
		return nil
	}
	return []api.Problem{message.Problem("two-voters", message.New("cluster.two-voters"), message.New("fix.add-third-node"))}
}

// Unreached returns the names of the nodes that do not answer.
func Unreached(nodes []api.NodeState) (names []string) {
	for _, n := range nodes {
		if !n.Answers() {
			names = append(names, n.Name)
		}
	}
	return names
}

// markUnreachable notes the nodes that answer this node, but not all others. Connections can fail in one direction.
func markUnreachable(nodes []*member, shares []fanout.Answer[share]) {
	callers := make(map[string][]string)
	for _, s := range shares {
		// A node that is starting has not called the others yet.
		if slices.ContainsFunc(nodes, func(n *member) bool { return n.Name == s.Node && n.Ready }) {
			for _, name := range s.Value.Unreached {
				callers[name] = append(callers[name], s.Node)
			}
		}
	}
	for _, n := range nodes {
		if from := callers[n.Name]; len(from) > 0 && n.Answers() && n.Unreachable == "" {
			n.markUnreachable(message.New("node.some-peers", "peers", from))
		}
	}
}

// outOfFiles returns the nodes that have reached their limit of open files.
func outOfFiles(shares []fanout.Answer[share]) (names []string) {
	for _, s := range shares {
		if slices.ContainsFunc(s.Value.Conditions, func(c problemapi.Condition) bool { return c.Kind == problem.FilesExhausted.Name }) {
			names = append(names, s.Node)
		}
	}
	return names
}

// ignoreLackOfFiles discards the symptoms of some nodes that can open neither files nor connections: their complaints
// about peers and files, and the complaints of peers about them.
func ignoreLackOfFiles(nodes []api.NodeState, shares []fanout.Answer[share], names []string) {
	symptoms := []api.ProblemCode{api.ProblemNodeUnreachable, api.ProblemNodeSecret, "reload-failed", "write-failed"}
	lacksFiles := func(name string) bool { return slices.Contains(names, name) }
	for k, n := range nodes {
		if lacksFiles(n.Name) {
			nodes[k].Warnings, nodes[k].Unreachable = nil, ""
		}
	}
	for k, s := range shares {
		concerns := func(peer string) bool { return lacksFiles(s.Node) || lacksFiles(peer) }
		shares[k].Value.Unreached = slices.DeleteFunc(s.Value.Unreached, concerns)
		shares[k].Value.Conditions = slices.DeleteFunc(s.Value.Conditions, func(c problemapi.Condition) bool {
			return concerns(c.Subject.Node) && slices.Contains(symptoms, c.Code)
		})
	}
}

// markRecovering marks the nodes as not ready that show no lists yet.
func markRecovering(nodes []*member, shares []fanout.Answer[share]) {
	for _, s := range shares {
		if k := slices.IndexFunc(nodes, func(n *member) bool { return n.Name == s.Node && n.Ready }); k >= 0 && s.Value.Recovering {
			nodes[k].markNotReady(message.New("node.recovering"))
		}
	}
}

// observing returns the notices about nodes that do not enforce permissions, and the settings of these nodes.
func observing(shares []fanout.Answer[share]) (notices []api.Problem, settings []*api.Message) {
	for _, mode := range []string{"observe", "observe-clients"} {
		var observing []string
		for _, s := range shares {
			if s.Value.Auth == mode {
				observing = append(observing, s.Node)
			}
		}
		if len(observing) == 0 {
			continue
		}
		setting := message.New("auth.mode", "mode", mode, "nodes", observing)
		text := message.New("auth.observe-clients", "setting", setting)
		if mode == "observe" {
			text = message.New("auth.observe", "setting", setting)
		}
		p := message.Problem(api.ProblemAuthObserve, text, message.New("fix.enforce-auth", "mode", mode))
		p.Count = len(observing)
		settings, notices = append(settings, setting), append(notices, p)
	}
	return notices, settings
}
