package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// Node returns the command node.
func Node(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	return t.Top(cli.Spec{
		Name:     "node",
		Short:    "List, compare, drain and remove nodes",
		Keywords: []string{"cluster", "member", "members"},
		Options:  cli.Output,
		Commands: []*cobra.Command{
			newNodeList(t), newNodeGet(t), newNodeCompare(t), newNodeDrain(t), newNodeUndrain(t), newNodeLeave(t), newNodeRemove(t),
		},
	})
}

func newNodeList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:  "list",
		Short: "List all nodes",
		Long: `List all nodes as the server sees them. The last line is the result: ok, degraded or failing.
The exit code is 1 if the cluster is failing: it accepts no persistent writes, or a node
cannot decrypt stored data.`,
		Example: "  rollcall node list\n  rollcall node list -o wide --watch",
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			overview, err := cl.Call(c.Context(), endpoint.GetOverview, nil, nil)
			if err != nil {
				return err
			}
			if overview.Partial {
				return errors.New("you may not see the nodes: ask an administrator for the role monitor")
			}
			nodes, problems := overview.Nodes, nodeProblems(overview.Problems)
			write := func(w io.Writer) { writeNodes(w, nodes, problems, t.Wide()) }
			if err := t.Print(c.OutOrStdout(), nodes, write); err != nil {
				return err
			}
			if word, why := clusterResult(nodes, problems); word == failing {
				return fmt.Errorf("the cluster is failing: %s", why)
			}
			return nil
		},
	})
	t.Watchable(c, "nodes")
	return c
}

func newNodeGet(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:     "get",
		Args:     []cli.Arg{nodeArg(t).Optional()},
		Keywords: []string{"state"},
		Short:    "Show the state of one node; default: the first node of --server",
		Example:  "  rollcall node get n2\n  rollcall node get --server n2:8848 --jq .version",
		OneNode:  true,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			n, err := fetchNode(c.Context(), t, cl, args)
			if err != nil {
				return err
			}
			return t.Print(c.OutOrStdout(), n, func(w io.Writer) { writeNode(w, n) })
		},
	})
}

func nodeArg(t *cli.Tool) cli.Arg {
	return cli.Arg{Name: "NODE", Complete: t.Completion(func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		nodes, err := cl.Nodes(ctx)
		return cli.NamesOf(nodes, nodeName), err
	})}
}

func nodeName(n api.NodeState) string { return n.Name }

// fetchNode is [findNode] among the nodes that a server lists.
func fetchNode(ctx context.Context, t *cli.Tool, cl *admin.Client, args []string) (api.NodeState, error) {
	nodes, err := cl.Nodes(ctx)
	if err != nil {
		return api.NodeState{}, err
	}
	return findNode(t, nodes, args)
}

// findNode returns the node that the argument names, or without one the node that has answered.
func findNode(t *cli.Tool, nodes []api.NodeState, args []string) (api.NodeState, error) {
	for _, n := range nodes {
		if len(args) == 0 && n.Self || len(args) == 1 && n.Name == args[0] {
			return n, nil
		}
	}
	names := strings.Join(cli.NamesOf(nodes, nodeName), ", ")
	return api.NodeState{}, fmt.Errorf("%s knows no node %v: its nodes are %s", t.Server, args, names)
}

// responds reports whether the state of a node is its own answer.
func responds(n api.NodeState) bool { return n.Alive && n.Role != "unknown" }

func nodeTable(wide bool) cli.Table[api.NodeState] {
	return cli.Table[api.NodeState]{
		{Header: "NODE", Cell: func(n api.NodeState) any { return n.Name }},
		{Header: "ADDRESS", Cell: func(n api.NodeState) any { return n.Address }},
		{Header: "STATE", Omit: wide, Cell: func(n api.NodeState) any { return nodeCondition(n) }},
		{Header: "ALIVE", Wide: true, Cell: func(n api.NodeState) any { return n.Alive }},
		{Header: "READY", Wide: true, Cell: func(n api.NodeState) any { return n.Ready }},
		{Header: "DRAINING", Wide: true, Cell: func(n api.NodeState) any { return n.Draining }},
		{Header: "ROLE", Cell: func(n api.NodeState) any {
			if !wide && !n.Voter && n.Role == "follower" {
				return "non-voter"
			}
			return n.Role
		}},
		{Header: "VOTER", Wide: true, Cell: func(n api.NodeState) any { return n.Voter }},
		{Header: "TERM", Wide: true, Cell: func(n api.NodeState) any { return known(n, n.Term) }},
		{Header: "INDEX", Wide: true, Cell: func(n api.NodeState) any { return known(n, n.LastIndex) }},
		{Header: "LAG", Wide: true, Cell: func(n api.NodeState) any { return known(n, n.Lag) }},
		{Header: "PERSISTENT", Wide: true, Cell: func(n api.NodeState) any { return persistence(n) }},
		// In the wide table these counts are numbers even for a node that does not answer. Use known for a new number.
		{Header: "INSTANCES", Omit: wide, Cell: func(n api.NodeState) any { return known(n, n.Instances) }},
		{Header: "INSTANCES", Wide: true, Cell: func(n api.NodeState) any { return n.Instances }},
		{Header: "DIFFERS", Wide: true, Cell: func(n api.NodeState) any { return n.Differs }},
		{Header: "CONNECTIONS", Omit: wide, Cell: func(n api.NodeState) any { return known(n, n.Connections) }},
		{Header: "CONNECTIONS", Wide: true, Cell: func(n api.NodeState) any { return n.Connections }},
		{Header: "VERSION", Cell: func(n api.NodeState) any { return n.Version }},
	}
}

// writeNodes writes the table of nodes, their problems, and the result for the cluster.
func writeNodes(w io.Writer, nodes []api.NodeState, problems []api.Problem, wide bool) {
	nodeTable(wide).Write(w, wide, nodes)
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
	for _, why := range reasonsBeyondRows(problems) {
		cli.Printf(w, "(%s)\n", why)
	}
	word, why := clusterResult(nodes, problems)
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

func writeNode(w io.Writer, n api.NodeState) {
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
		line("replica of "+h.Node, of)
	}
	line("gRPC connections", n.Connections)
}
