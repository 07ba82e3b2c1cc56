package cluster

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	judgement "rollcall/internal/verdict"
)

func Node(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	c := &cobra.Command{Use: "node", Short: "List, compare, drain and remove nodes"}
	t.Flags(c)
	t.ReadFlags(c)
	c.AddCommand(newNodeList(t), newNodeState(t), newNodeCompare(t), newNodeDrain(t), newNodeUndrain(t), newNodeLeave(t), newNodeRemove(t))
	return c
}

func newNodeList(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:   "list",
		Short: "List all nodes",
		Long: `List all nodes as the server sees them. The last line is a verdict: ok, degraded or failing.
The exit code is 1 if the cluster is failing: it accepts no persistent writes, or a node
cannot decrypt stored data.`,
		Example: "  rollcall node list\n  rollcall node list -o wide --watch",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := nodes(t, c)
			if err == nil && judgement.LogsDiffer(nodes) { // a node of an earlier release has not asked its peers again
				var s status
				s, err = clusterStatus(t, c.Context())
				nodes = s.Nodes
			}
			if err != nil {
				return err
			}
			if err := t.Print(c.OutOrStdout(), nodes, func(w io.Writer) { nodeTable(w, nodes, t.Wide()) }); err != nil {
				return err
			}
			if word, why := verdict(nodes); word == failing {
				return fmt.Errorf("the cluster is failing: %s", why)
			}
			return nil
		},
	}
	t.Watchable(c, "nodes")
	return c
}

func newNodeState(t *cli.Tool) *cobra.Command {
	return &cobra.Command{
		Use:     "state [NODE]",
		Short:   "Show the state of one node; default: the first node of --server",
		Example: "  rollcall node state n2\n  rollcall node state --server n2:8848 --jq .version",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				if err := t.PinFirst(); err != nil {
					return err
				}
			}
			nodes, err := nodes(t, c)
			if err != nil {
				return err
			}
			n, err := findNode(t, nodes, args)
			if err != nil {
				return err
			}
			return t.Print(c.OutOrStdout(), n, func(w io.Writer) { nodeLines(w, n) })
		},
	}
}

// findNode returns the node that the argument names, or without one the node that has answered.
func findNode(t *cli.Tool, nodes []api.NodeState, args []string) (api.NodeState, error) {
	for _, n := range nodes {
		if len(args) == 0 && n.Self || len(args) == 1 && n.Name == args[0] {
			return n, nil
		}
	}
	return api.NodeState{}, fmt.Errorf("%s knows no node %v: its nodes are %s", t.Server, args, strings.Join(cli.NamesOf(nodes, cli.NodeName), ", "))
}

// responds reports whether the state of a node is its own answer.
func responds(n api.NodeState) bool { return n.Alive && n.Role != "unknown" }

func nodes(t *cli.Tool, c *cobra.Command) ([]api.NodeState, error) {
	cl, err := t.Client()
	if err != nil {
		return nil, err
	}
	return cl.Nodes(c.Context())
}

func nodeTable(w io.Writer, nodes []api.NodeState, wide bool) {
	if wide {
		cli.Printf(w, "NODE\tADDRESS\tALIVE\tREADY\tDRAINING\tROLE\tVOTER\tTERM\tINDEX\tLAG\tPERSISTENT\tINSTANCES\tDIFFERS\tCONNECTIONS\tVERSION\n")
	} else {
		cli.Printf(w, "NODE\tADDRESS\tSTATE\tROLE\tINSTANCES\tCONNECTIONS\tVERSION\n")
	}
	for _, n := range nodes {
		if !wide {
			role := n.Role
			if !n.Voter && role == "follower" {
				role = "non-voter"
			}
			cli.Printf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", n.Name, n.Address, nodeCondition(n), role, known(n, n.Instances), known(n, n.Connections), n.Version)
			continue
		}
		cli.Printf(w, "%s\t%s\t%t\t%t\t%t\t%s\t%t\t%s\t%s\t%s\t%s\t%d\t%d\t%d\t%s\n",
			n.Name, n.Address, n.Alive, n.Ready, n.Draining, n.Role, n.Voter, known(n, n.Term), known(n, n.LastIndex), known(n, n.Lag), persistence(n), n.Instances, n.Differs, n.Connections, n.Version)
	}
	for _, n := range nodes {
		for _, why := range append([]string{n.NotReady}, n.Faults()...) {
			if why != "" {
				cli.Printf(w, "(%s: %s)\n", n.Name, why)
			}
		}
		if n.Removed {
			cli.Printf(w, "(%s was removed automatically; if it is gone for good, run `rollcall node remove %[1]s`)\n", n.Name)
		}
		if n.Unreachable != "" {
			cli.Printf(w, "(%s %s)\n", n.Name, n.Unreachable)
		}
	}
	for _, why := range reasonsBeyondRows(nodes) {
		cli.Printf(w, "(%s)\n", why)
	}
	word, why := verdict(nodes)
	cli.Printf(w, "%s: %s\n", word, why)
}

// nodeCondition returns the state of a node in one word, its worst.
func nodeCondition(n api.NodeState) string {
	switch {
	case n.Removed:
		return "removed"
	case !n.Alive:
		return "down"
	case !responds(n):
		return "unreachable"
	case persistence(n) != "ok":
		return persistence(n)
	case n.Draining:
		return "draining"
	case !n.Ready:
		return "not-ready"
	}
	return "ready"
}

// known formats a number that is unknown for an unreachable node.
func known[N int | uint64](n api.NodeState, number N) string {
	if n.Role == "unknown" {
		return "-"
	}
	return fmt.Sprint(number)
}

// persistence returns the state of a node's persistent data.
func persistence(n api.NodeState) string {
	switch {
	case n.Role == "unknown":
		return "-"
	case n.ReadOnly != "":
		return "read-only"
	case n.Undecryptable != "":
		return "undecryptable"
	case n.Stale:
		return "stale"
	case n.NoLeader != "":
		return "no-leader"
	case n.DataLost:
		return "data-lost"
	}
	return "ok"
}

func nodeLines(w io.Writer, n api.NodeState) {
	line := func(name string, value any) { cli.Printf(w, "%s\t%v\n", name, value) }
	line("node", n.Name)
	line("address", n.Address)
	line("version", n.Version)
	line("cluster", n.Cluster)
	line("secrets", strings.Join(n.Secrets, ", "))
	line("alive", n.Alive)
	line("ready", n.Ready)
	line("draining", n.Draining)
	line("role", n.Role)
	line("voter", n.Voter)
	line("term", known(n, n.Term))
	line("last index", known(n, n.LastIndex))
	line("applied index", known(n, n.AppliedIndex))
	line("lag", known(n, n.Lag))
	line("persistent data", persistence(n))
	for _, why := range append([]string{n.NotReady, n.Unreachable}, n.Faults()...) {
		if why != "" {
			line("", why)
		}
	}
	line("ephemeral instances", n.Instances)
	line("nodes that differ", n.Differs)
	for _, h := range n.Replicas {
		of := fmt.Sprintf("%d instances, digest %s", h.Instances, h.Digest)
		if h.Gone != "" {
			of += ", it is gone: " + h.Gone
		}
		line("holds of "+h.Node, of)
	}
	line("gRPC connections", n.Connections)
}

// failing is the verdict about a cluster that cannot do its job.
const failing = string(api.SeverityFailing)

// verdict judges a cluster as the node that answered sees it: ok, degraded or failing.
func verdict(nodes []api.NodeState) (word, why string) {
	v := judgement.Of(nodes)
	return v.Word, v.Why
}

// reasonsBeyondRows returns the problems of the verdict that neither a row of the node table nor the faults of a node show.
func reasonsBeyondRows(nodes []api.NodeState) (texts []string) {
	codes := []api.ProblemCode{api.ProblemDeadVoter, api.ProblemNodeAhead, api.ProblemNodeLagging, api.ProblemNodesDisagree, api.ProblemNodeNoVote}
	for _, p := range judgement.Of(nodes).Problems {
		if slices.Contains(codes, p.Code) {
			texts = append(texts, p.Text)
		}
	}
	return texts
}
