package main

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
)

func newNode() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{Use: "node", Short: "List, drain and remove nodes"}
	t.flags(c)
	c.AddCommand(&cobra.Command{
		Use:   "list",
		Short: "List all nodes",
		Long: `List all nodes as the server sees them. The last line is a verdict: ok, degraded or failing.
The exit code is 1 if the cluster is failing: it accepts no persistent writes, or a node
cannot decrypt stored data.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			nodes, err := t.nodes(c)
			if err != nil {
				return err
			}
			if err := t.print(c.OutOrStdout(), nodes, func(w io.Writer) { nodeTable(w, nodes) }); err != nil {
				return err
			}
			if word, why := verdict(nodes); word == failing {
				return fmt.Errorf("the cluster is failing: %s", why)
			}
			return nil
		},
	}, &cobra.Command{
		Use:   "state [NODE]",
		Short: "Show the state of one node; default: the node given by --server",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			nodes, err := t.nodes(c)
			if err != nil {
				return err
			}
			for _, n := range nodes {
				if len(args) == 0 && n.Self || len(args) == 1 && n.Name == args[0] {
					return t.print(c.OutOrStdout(), n, func(w io.Writer) { nodeLines(w, n) })
				}
			}
			return fmt.Errorf("%s knows no node %v: `rollcall node list` shows the nodes", t.server, args)
		},
	}, &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a dead node from the cluster permanently",
		Long: `Remove a dead node from the Raft cluster, by its name, so that it no longer counts for
the quorum. The server can be any node; the cluster needs a leader. Live nodes cannot be
removed, because they would join again. Dead nodes are removed automatically after 72
hours, or when a healthy node has the same name or address.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			if err := cl.RemoveNode(c.Context(), args[0]); err != nil {
				return err
			}
			printf(c.OutOrStdout(), "removed %s\n", args[0])
			return nil
		},
	})
	c.AddCommand(
		t.nodeAction("drain", "Move the clients of the node to other nodes", `Move the clients of the node given by --server to other nodes. The node accepts no new
clients until it is undrained or restarted, but keeps serving the remaining ones.`,
			"draining", func(ctx context.Context, cl *client.Admin) error { return cl.Drain(ctx, true) }),
		t.nodeAction("undrain", "Let the node accept clients again", "",
			"takes clients", func(ctx context.Context, cl *client.Admin) error { return cl.Drain(ctx, false) }),
		t.nodeAction("leave", "Remove the node from the cluster permanently", `Remove the node given by --server from the cluster permanently: it moves its clients to
other nodes, leaves Raft, and exits. First disable its automatic restart. Its data folder
remains; a node that is started with it joins the cluster again.`,
			"leaving", func(ctx context.Context, cl *client.Admin) error { return cl.Leave(ctx) }),
	)
	return c
}

// nodeAction returns a command that makes one call to the server and prints done.
func (t *tool) nodeAction(use, short, long, done string, call func(context.Context, *client.Admin) error) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Long: long, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.client()
			if err == nil {
				err = call(c.Context(), cl)
			}
			if err != nil {
				return err
			}
			c.Println(t.server, done)
			return nil
		},
	}
}

func (t *tool) nodes(c *cobra.Command) ([]api.NodeState, error) {
	cl, err := t.client()
	if err != nil {
		return nil, err
	}
	return cl.Nodes(c.Context())
}

func nodeTable(w io.Writer, nodes []api.NodeState) {
	_, _ = fmt.Fprintln(w, "NODE\tADDRESS\tALIVE\tREADY\tDRAINING\tROLE\tVOTER\tTERM\tINDEX\tLAG\tPERSISTENT\tINSTANCES\tDIFFERS\tCONNECTIONS\tVERSION")
	for _, n := range nodes {
		printf(w, "%s\t%s\t%t\t%t\t%t\t%s\t%t\t%s\t%s\t%s\t%s\t%d\t%d\t%d\t%s\n",
			n.Name, n.Address, n.Alive, n.Ready, n.Draining, n.Role, n.Voter, known(n, n.Term), known(n, n.LastIndex), known(n, n.Lag), persistence(n), n.Instances, n.Differs, n.Connections, n.Version)
	}
	for _, n := range nodes {
		for _, why := range append([]string{n.NotReady}, n.Faults()...) {
			if why != "" {
				printf(w, "(%s: %s)\n", n.Name, why)
			}
		}
		if n.Unreachable != "" {
			printf(w, "(%s %s)\n", n.Name, n.Unreachable)
		}
	}
	word, why := verdict(nodes)
	printf(w, "%s: %s\n", word, why)
}

// known formats a number that is unknown for an unreachable node.
func known(n api.NodeState, number uint64) string {
	if n.Role == "unknown" {
		return "-"
	}
	return strconv.FormatUint(number, 10)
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
	}
	return "ok"
}

func nodeLines(w io.Writer, n api.NodeState) {
	line := func(name string, value any) { printf(w, "%s\t%v\n", name, value) }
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
