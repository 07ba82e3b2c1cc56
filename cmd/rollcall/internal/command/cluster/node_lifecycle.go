package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/printable"
)

const whichNode = `

NODE is a name from "rollcall node list". Without it the command concerns the node of --server,
which must be one address.`

// These surround the state of a node in a text. The field result of the JSON has only the state.
const (
	unchangedNode = "unchanged: "
	safeNode      = ", and safe to stop"
)

func newNodeDrain(t *cli.Tool) *cobra.Command {
	var wait *time.Duration
	c := nodeAction(t, cli.Spec{
		Name:  "drain",
		Short: "Move the clients of a node to other nodes",
		Long: `Move the clients of a node to other nodes. Until it is undrained or restarted, the node is not
ready, but serves each client until its SDK can move safely: up to 70s after it has connected.
The command returns when the node is safe to stop: its gRPC clients have left, and the other nodes
keep a quorum without it.` + whichNode,
		Example: "  rollcall node drain n2\n  rollcall node drain --server n2:8848 --wait 2m",
	}, func(c *cobra.Command, cl *admin.Client) (string, error) {
		if err := cl.Drain(c.Context(), true); err != nil || *wait == 0 {
			return "draining", err
		}
		lastSeen := "" // a client that keeps coming back is not connected all the time
		return "drained" + safeNode, t.Await(c, *wait, func(ctx context.Context) (string, error) {
			n, err := fetchNode(ctx, t, cl, nil)
			switch {
			case err != nil || n.SafeToStop:
				return "", err
			case n.Connections+n.Moving > 0:
				lastSeen = cmp.Or(connectedClients(ctx, cl, n.Name), lastSeen)
			}
			return nodeObstacles(n, lastSeen), nil
		})
	})
	wait = cli.DefaultWaitFlag(c, 2*time.Minute, "the node is safe to stop")
	return c
}

// nodeObstacles says why a drained node is not safe to stop. A node that is about to be upgraded reports only its clients.
func nodeObstacles(n api.NodeState, lastSeen string) string {
	clients, text := n.Connections+n.Moving, cli.ObstacleText(n.Obstacles)
	switch {
	case !n.Draining:
		return n.Name + " is no longer drained"
	case clients > 0 && lastSeen != "":
		return cmp.Or(text, n.Name+" still has gRPC connections") + "; last seen: " + lastSeen + ". A client stays if it has no other node's address"
	case clients > 0:
		return cmp.Or(text, n.Name+" still has gRPC connections")
	}
	return text
}

// connectedClients lists the first gRPC clients of a node, or none if the caller may not read them.
func connectedClients(ctx context.Context, cl *admin.Client, node string) string {
	const shown = 3
	page, _ := cl.All(ctx, endpoint.ListClients, api.ClientsQuery{Node: node})
	var names []string
	for _, c := range page.Items {
		name := printable.Text(strings.TrimPrefix(fmt.Sprintf("%s at %s (%s)", c.App, c.IP, c.Agent), " at "))
		if c.Transport == api.TransportGRPC && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if more := len(names) - shown; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), more)
	}
	return strings.Join(names, ", ")
}

func newNodeUndrain(t *cli.Tool) *cobra.Command {
	return nodeAction(t, cli.Spec{
		Name:    "undrain",
		Short:   "Let a node accept clients again",
		Long:    "Let a drained node accept clients again." + whichNode,
		Example: "  rollcall node undrain n2\n  rollcall node undrain --server n2:8848",
	}, func(c *cobra.Command, cl *admin.Client) (string, error) {
		state := "takes clients"
		nodes, _ := cl.Nodes(c.Context()) // only for the answer: the caller may lack the permission to read
		if slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Self && !n.Draining }) {
			state = unchangedNode + state
		}
		return state, cl.Drain(c.Context(), false)
	})
}

func newNodeLeave(t *cli.Tool) *cobra.Command {
	var wait *time.Duration
	c := nodeAction(t, cli.Spec{
		Name:  "leave",
		Short: "Remove a live node from the cluster permanently",
		Long: `Remove a node from the cluster permanently: it moves its clients to other nodes, leaves Raft,
and exits. First disable its automatic restart. Its data directory remains; a node that is started
with it joins the cluster again. The command returns when the other nodes no longer count it.` + whichNode,
		Example: "  rollcall node leave n2\n  rollcall node leave --server n2:8848 --yes",
		Options: cli.Yes,
	}, func(c *cobra.Command, cl *admin.Client) (string, error) {
		if err := t.ConfirmOnTerminal(c, "This stops the node at "+t.Server+" and removes it from the cluster"); err != nil {
			return "", err
		}
		if *wait == 0 {
			return "leaving", cl.DoForm(c.Context(), endpoint.Leave, nil)
		}
		nodes, err := cl.Nodes(c.Context())
		if err != nil {
			return "", err
		}
		leaver, err := findNode(t, nodes, nil)
		if err != nil {
			return "", err
		}
		witnesses := witnesses(c.Context(), t, nodes)
		if err := cl.DoForm(c.Context(), endpoint.Leave, nil); err != nil {
			return "", err
		}
		if len(witnesses) == 0 {
			return "leaving", t.Await(c, *wait, pendingStop(cl, leaver.Name))
		}
		return "left the cluster", t.Await(c, *wait, pendingLeave(witnesses, leaver.Name))
	})
	wait = cli.DefaultWaitFlag(c, 2*time.Minute, "the node has left")
	return c
}

func newNodeRemove(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:  "remove",
		Args:  []cli.Arg{nodeArg(t)},
		Short: "Remove a dead node from the cluster permanently",
		Long: `Remove a dead node from the Raft cluster, by its name, so that it no longer counts for
the quorum. The server can be any node; the cluster needs a leader. Live nodes cannot be
removed, because they would join again. Dead nodes are removed automatically after 72
hours, or when a healthy node takes their place. Unless that has the same name, waits for
drains and configurations fail until you run this command: a partitioned node still serves
its clients. Make sure that the node is stopped.`,
		Example: "  rollcall node remove n3\n  rollcall node remove n3 --server n1:8848 --yes",
		Confirm: "This removes the node %s from the cluster",
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			if err := cl.DoForm(c.Context(), endpoint.RemoveNode, endpoint.NodePath{Node: args[0]}); err != nil {
				return err
			}
			return t.Confirm(c, "removed "+args[0], nil)
		},
	})
}

// nodeAction returns a command that changes one node. call gets a client of that node, and returns its new state.
func nodeAction(t *cli.Tool, s cli.Spec, call func(*cobra.Command, *admin.Client) (string, error)) *cobra.Command {
	s.Args, s.OneNode = []cli.Arg{nodeArg(t).Optional()}, true
	s.Call = func(c *cobra.Command, cl *admin.Client, args []string) (err error) {
		if len(args) > 0 {
			cl, err = nodeClient(c.Context(), t, cl, args[0])
			if err != nil {
				return err
			}
		}
		done, err := call(c, cl)
		if err != nil {
			return err
		}
		fields := map[string]string{"server": t.Server, "result": strings.TrimSuffix(strings.TrimPrefix(done, unchangedNode), safeNode)}
		return t.Confirm(c, append(args, t.Server)[0]+" "+done, fields)
	}
	s.Check = func(c *cobra.Command, args []string) error {
		if len(args) == 0 && len(t.Servers) > 1 { // the first must not be changed by accident
			return cli.Usagef("there are %d servers, and this command concerns one node: name it, as in `%s NODE`, "+
				"or give --server one address", len(t.Servers), c.CommandPath())
		}
		return nil
	}
	return t.Command(s)
}

// nodeClient returns a client of the node with a name, and sets t.Server to it. cl is a client of any node.
func nodeClient(ctx context.Context, t *cli.Tool, cl *admin.Client, name string) (*admin.Client, error) {
	target, err := fetchNode(ctx, t, cl, []string{name})
	switch {
	case err != nil:
		return nil, err
	case !target.Alive:
		return nil, fmt.Errorf("the node %s is down: start it; if it is gone for good, run `rollcall node remove %[1]s`", target.Name)
	}
	t.Server = t.AddressOf(target)
	cl, err = t.ClientOf(ctx, target)
	if err != nil {
		return nil, err
	}
	// A proxy or a mapped port can put another node behind the address.
	nodes, err := cl.Nodes(ctx)
	if err != nil {
		err = fmt.Errorf("node %s: %w", target.Name, err)
		if !target.Self && admin.Lasting(err) {
			err = cli.WithNextStep(err, "this command calls that node itself: without credentials, run it on the machine of "+
				target.Name+" with that node's data directory")
		}
		return nil, err
	}
	if found, _ := findNode(t, nodes, nil); found.Name != target.Name || found.Cluster != target.Cluster {
		return nil, fmt.Errorf("another node than %s answers at %s: give --server the address of %[1]s", target.Name, t.Server)
	}
	return cl, nil
}

// witnesses returns clients of the other nodes that show the caller their state. The operator's token
// is valid at its own node only.
func witnesses(ctx context.Context, t *cli.Tool, nodes []api.NodeState) (found []*admin.Client) {
	for _, n := range nodes {
		if n.Self || !responds(n) {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, cli.SelectTimeout)
		if cl, err := t.ClientOf(asking, n); err == nil {
			if _, err := cl.Nodes(asking); err == nil {
				found = append(found, cl)
			}
		}
		cancel()
	}
	return found
}

// pendingLeave is for [cli.Env.Await]: it ends when another node neither counts nor reaches the node.
func pendingLeave(witnesses []*admin.Client, name string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		for _, cl := range witnesses {
			nodes, err := cl.Nodes(ctx)
			if err != nil {
				continue
			}
			if slices.ContainsFunc(nodes, func(n api.NodeState) bool { return n.Name == name && (n.Voter || n.Alive) }) {
				return name + " is still a member", nil
			}
			return "", nil
		}
		return "no other node answers", nil
	}
}

// pendingStop is [pendingLeave] for a caller who may not ask other nodes.
func pendingStop(cl *admin.Client, name string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		if !cli.IsTransportError(cl.DoForm(ctx, endpoint.Readyz, nil)) {
			return name + " moves its clients", nil
		}
		return "", fmt.Errorf("%s has stopped serving and leaves, but %w without credentials for the other nodes: "+
			"run `rollcall status` on one of them", name, cli.ErrUnverifiable)
	}
}
