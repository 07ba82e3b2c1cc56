//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

const clusterSize = 3

var errExited = errors.New("the process has exited")

// cluster is the running nodes of a server: one, or three.
type cluster struct {
	*server
	nodes     []*node
	dir       string // empty: this command has not started the nodes
	generator string // the binary for `rollcall bench`
	began     time.Time

	earlierCPU time.Duration // of processes that were replaced
}

// startCluster starts new processes without data, unless the server is given by its addresses. It returns when each
// node has replicated a write to all others.
func startCluster(ctx context.Context, s *server, size int, generator string) (*cluster, error) {
	c := &cluster{server: s, generator: generator, began: time.Now()}
	if err := c.start(ctx, size); err != nil {
		c.stop()
		return nil, fmt.Errorf("start %s: %w", s.name, err)
	}
	return c, nil
}

func (c *cluster) start(ctx context.Context, size int) error {
	for _, addr := range c.addrs {
		c.nodes = append(c.nodes, nodeAt(addr))
	}
	if c.program != "" {
		if err := c.launch(ctx, size); err != nil {
			return err
		}
	}
	for _, n := range c.nodes {
		if err := c.awaitStart(ctx, func() error { return n.ready(ctx) }); err != nil {
			return err
		}
	}
	for _, n := range c.nodes {
		if err := c.awaitStart(ctx, func() error { return c.replicates(ctx, n) }); err != nil {
			return err
		}
	}
	return c.runProgram(ctx, c.setUp)
}

func (c *cluster) launch(ctx context.Context, size int) (err error) {
	if c.dir, err = os.MkdirTemp("", "benchtables-"); err != nil {
		return err
	}
	for k := range size {
		c.nodes = append(c.nodes, newNode("127.0.0.1", c.port+2*k)) // a node may also use the port after each of its own
		if err := errors.Join(c.nodes[k].checkPorts(ctx), os.Mkdir(c.nodeDir(k), 0o700)); err != nil {
			return err
		}
	}
	if err := c.runProgram(ctx, c.prepare); err != nil {
		return err
	}
	for k, n := range c.nodes {
		if err := c.startNode(ctx, k); err != nil {
			return err
		}
		if !c.joinsFirst {
			continue
		}
		if err := c.awaitStart(ctx, func() error { return n.ready(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

// startNode starts a process for node k, with the data that it has.
func (c *cluster) startNode(ctx context.Context, k int) (err error) {
	var ports []int
	for _, n := range c.nodes {
		ports = append(ports, n.port)
	}
	args, env := c.settings(ports, k)
	cmd := command(ctx, c.nodeDir(k), c.program, args, env)
	if c.cpu != "" {
		cmd = command(ctx, cmd.Dir, "taskset", append([]string{"--cpu-list", c.cpu, cmd.Path}, args...), env)
	}
	c.nodes[k].process, err = startProcess(cmd)
	return err
}

// survivor returns a node that no scenario has ended.
func (c *cluster) survivor() *node {
	return c.nodes[slices.IndexFunc(c.nodes, func(n *node) bool { return !n.process.failed })]
}

func (c *cluster) nodeDir(k int) string { return filepath.Join(c.dir, strconv.Itoa(k+1)) }

// runProgram runs the server's program in the directory of the first node, if there are arguments.
func (c *cluster) runProgram(ctx context.Context, args []string) error {
	if args == nil {
		return nil
	}
	if out, err := command(ctx, c.nodeDir(0), c.program, args, nil).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(args, " "), err, out)
	}
	return nil
}

// replicates returns an error unless all nodes soon have a configuration and an instance that are written at one of
// them. A node can report that it is ready, and yet have no leader or no connection to its peers.
func (c *cluster) replicates(ctx context.Context, at *node) error {
	name := uniqueName("ready")
	if err := at.publish(ctx, name); err != nil {
		return err
	}
	if err := at.register(ctx, instanceParams(name, clientIP(0))); err != nil {
		return err
	}
	return await(ctx, 5*time.Second, func() error {
		for _, n := range c.nodes {
			if err := errors.Join(n.hasPublished(ctx, name), n.lists(ctx, name, 1, 1)); err != nil {
				return err
			}
		}
		return nil
	})
}

// awaitStart repeats a step of the start until it succeeds, a process has exited, or the time is up.
func (c *cluster) awaitStart(ctx context.Context, step func() error) error {
	var exited error
	err := await(ctx, c.startTime()-time.Since(c.began), func() error {
		if exited = c.exited(); exited == nil {
			return step()
		}
		return nil // ends the wait
	})
	return errors.Join(exited, err)
}

// exited returns an error if a process has ended by itself.
func (c *cluster) exited() error {
	for _, n := range c.nodes {
		if p := n.process; p != nil && !p.failed && p.hasExited() {
			return fmt.Errorf("%s at %s: %w. Its output ends with:\n%s", c.name, n.addr(), errExited, p.output())
		}
	}
	return nil
}

// stop kills the processes and removes their data. The cluster may be nil.
func (c *cluster) stop() {
	if c == nil {
		return
	}
	for _, n := range c.nodes {
		n.web.CloseIdleConnections()
		if n.process != nil {
			n.process.kill()
		}
	}
	if c.dir != "" {
		_ = os.RemoveAll(c.dir)
	}
}

// usage returns the sums of the CPU times and of the private memory of the nodes.
func (c *cluster) usage() (cpu time.Duration, megabytes float64, err error) {
	for _, n := range c.nodes {
		used, rss, err := n.process.usage()
		if err != nil {
			return 0, 0, err
		}
		cpu += used
		megabytes += float64(rss) / (1 << 20)
	}
	return c.earlierCPU + cpu, megabytes, nil
}

// roles returns the leader and the followers.
func (c *cluster) roles(ctx context.Context) (leader *node, followers []*node, err error) {
	err = await(ctx, time.Minute, func() error {
		leader, followers = nil, nil
		for _, n := range c.nodes {
			leads, err := c.leads(ctx, n)
			switch {
			case err != nil:
				return err
			case leads:
				leader = n
			default:
				followers = append(followers, n)
			}
		}
		if leaders := len(c.nodes) - len(followers); leaders != 1 {
			return fmt.Errorf("%d nodes report that they are the leader", leaders)
		}
		return nil
	})
	return leader, followers, err
}

// version returns the version of the server, or "" if it reports none.
func (c *cluster) version(ctx context.Context) string {
	if c.program != "" && !c.jvm {
		out, _ := command(ctx, c.dir, c.program, []string{"--version"}, nil).Output()
		return strings.TrimSpace(strings.TrimPrefix(string(out), "rnacos"))
	}
	state, _ := c.nodes[0].get(ctx, "/nacos/v1/console/server/state", nil)
	return gjson.GetBytes(state, "version").Str
}
