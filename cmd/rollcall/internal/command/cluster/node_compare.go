package cluster

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/system/pause"
)

// The nodes are asked this often before a copy counts as different. A node renews the states of the others
// every second, and keeps one for 2.5 s.
const (
	compareSamples  = 7
	compareInterval = 500 * time.Millisecond
)

// The states of a node's copy of a part of the data.
const (
	copyEqual    = "equal"
	copyChanging = "changing" // it follows changes that are under way
	copyDiffers  = "differs"
	copyUnknown  = "unknown" // the node does not respond
)

// comparison is the result of node compare.
type comparison struct {
	Agree bool           `json:"agree"`
	Items []comparedPart `json:"items"`
}

// comparedPart is the persistent data, or the ephemeral instances of one node.
type comparedPart struct {
	Name   string            `json:"name"`
	Copies map[string]string `json:"copies"` // the state of the copy, by node
}

func newNodeCompare(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "compare",
		Short: "Show whether all nodes have the same data",
		Reads: true,
		Long: `Compare each node's persistent data with that of the leader, and its ephemeral instances with those
of the node that owns them. A copy is equal (=), changing (it follows changes that are under way),
differs, or unknown. The exit code is 1 if a copy differs or a node does not respond. The states of other
nodes can be up to three seconds old.`,
		Example: "  rollcall node compare\n  rollcall node compare --jq .agree",
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			var samples [][]api.NodeState
			var result comparison
			for len(samples) < compareSamples {
				if len(samples) > 0 {
					pause.For(c.Context(), compareInterval)
					cl = t.Reselect(c.Context(), cl)
				}
				nodes, err := cl.Nodes(c.Context())
				if err != nil {
					return err
				}
				samples = append(samples, nodes)
				result = compareNodes(samples)
				if len(result.nodesWith(copyDiffers)) == 0 {
					break
				}
			}
			names, others := cli.NamesOf(samples[len(samples)-1], nodeName), result.nodesWith(copyDiffers, copyUnknown)
			if err := t.PrintList(c, result, others, func(w io.Writer) { result.write(w, names) }); err != nil || result.Agree {
				return err
			}
			return fmt.Errorf("no agreement with %s: `rollcall status` lists the cause and the fix", strings.Join(others, ", "))
		},
	})
	t.Watchable(c, "nodes")
	return c
}

const persistentPart = "persistent data"

func ephemeralPart(node string) string { return "ephemeral instances of " + node }

// fingerprints returns a text for each part of the data of a node. Equal copies have equal texts.
func fingerprints(n api.NodeState) map[string]string {
	parts := map[string]string{persistentPart: fmt.Sprint(n.AppliedIndex)}
	for _, r := range n.Replicas {
		if r.Instances > 0 {
			parts[ephemeralPart(r.Node)] += r.Digest
		}
	}
	return parts
}

// original returns the fingerprint of a part at its source: the leader or the owner, or else the node that was asked.
func original(nodes []api.NodeState, part string) (fingerprint string) {
	for _, n := range nodes {
		if responds(n) && (part == persistentPart && n.Role == "leader" || part == ephemeralPart(n.Name)) {
			return fingerprints(n)[part]
		}
		if n.Self {
			fingerprint = fingerprints(n)[part]
		}
	}
	return fingerprint
}

// compareNodes judges each copy by several samples of all nodes, because nodes answer at different moments.
func compareNodes(samples [][]api.NodeState) comparison {
	last := samples[len(samples)-1]
	parts := make(map[string]string)
	for _, n := range last {
		maps.Copy(parts, fingerprints(n))
		parts[ephemeralPart(n.Name)] = ""
	}
	var result comparison
	for _, part := range slices.Sorted(maps.Keys(parts)) {
		row := comparedPart{part, make(map[string]string)}
		for _, n := range last {
			row.Copies[n.Name] = judgeCopy(samples, part, n.Name)
		}
		result.Items = append(result.Items, row)
	}
	result.Agree = len(result.nodesWith(copyDiffers, copyUnknown)) == 0
	return result
}

func judgeCopy(samples [][]api.NodeState, part, node string) string {
	state, first := copyUnknown, ""
	for _, nodes := range samples {
		at := slices.IndexFunc(nodes, func(n api.NodeState) bool { return n.Name == node && responds(n) })
		if at < 0 {
			continue
		}
		switch held := fingerprints(nodes[at])[part]; {
		case held == original(nodes, part):
			return copyEqual
		case onlyEndedRunsDiffer(nodes, at, part):
			state = copyChanging
		case state == copyUnknown:
			state, first = copyDiffers, held
		case held != first && nodes[at].Differs == 0:
			state = copyChanging
		}
	}
	return state
}

// onlyEndedRunsDiffer reports whether the copy of nodes[at] is equal apart from the instances of runs that have
// ended. Each node drops those at its own time.
func onlyEndedRunsDiffer(nodes []api.NodeState, at int, part string) bool {
	nodes = slices.Clone(nodes)
	for k, n := range nodes {
		nodes[k].Replicas = slices.DeleteFunc(slices.Clone(n.Replicas), func(r api.Replica) bool { return r.Gone != "" })
	}
	return fingerprints(nodes[at])[part] == original(nodes, part)
}

// nodesWith returns the nodes that have a copy in one of the states.
func (c comparison) nodesWith(states ...string) (nodes []string) {
	for _, part := range c.Items {
		for node, state := range part.Copies {
			if slices.Contains(states, state) {
				nodes = append(nodes, node)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func (c comparison) write(w io.Writer, nodes []string) {
	table := cli.Table[comparedPart]{{Header: "DATA", Cell: func(p comparedPart) any { return p.Name }}}
	for _, node := range nodes {
		cell := func(p comparedPart) any { return strings.Replace(p.Copies[node], copyEqual, "=", 1) }
		table = append(table, cli.Column[comparedPart]{Header: node, Cell: cell})
	}
	table.Write(w, false, c.Items)
	if c.Agree {
		cli.Printf(w, "ok: all nodes agree\n")
	}
}
