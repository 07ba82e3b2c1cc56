package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/consistency/peernet"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/system/pause"
	"rollcall/server"
)

const (
	loopback         = "127.0.0.1"
	nodeCount        = 3
	gossipOffset     = -1001
	nodeRestartDelay = 15 * time.Second // long enough to look at the cluster without the node
	startTimeout     = 2 * time.Minute
)

var errNodeExited = errors.New("a node did not start")

// cluster is the running cluster of the demo.
type cluster struct {
	servers  []string      // HTTP addresses, in the order of the nodes
	operator *admin.Client // calls the first node
}

// nodeName returns a name that no real node should have. A fix that status prints calls the visitor's own cluster
// if it is pasted unchanged, and must then match no node there.
func nodeName(n int) string { return fmt.Sprint("demo-", n+1) }

// startCluster returns when all nodes are ready and vote. They run until ctx ends.
func startCluster(ctx context.Context, s *supervisor) (c cluster, err error) {
	for range 3 { // another program may take a port between its check and the start of the node
		if c, err = tryCluster(ctx, s); !errors.Is(err, errNodeExited) {
			break
		}
	}
	return c, err
}

// tryCluster is one attempt of startCluster. A failed one leaves no node and no data.
func tryCluster(ctx context.Context, s *supervisor) (c cluster, err error) {
	ports, err := freePorts(ctx)
	if err != nil {
		return c, err
	}
	if err := os.WriteFile(filepath.Join(s.dir, "secret"), fmt.Appendln(nil, peernet.NewSecret()), 0o600); err != nil {
		return c, err
	}
	if err := os.WriteFile(filepath.Join(s.dir, "webhooks.yaml"), []byte("# See docs/operate/webhooks.md.\n"), 0o600); err != nil {
		return c, err
	}
	var join []string
	for _, port := range ports {
		c.servers = append(c.servers, cli.HostPort(loopback, port))
		join = append(join, cli.HostPort(loopback, port+gossipOffset))
	}
	var nodes []*process
	defer func() {
		if err == nil {
			return
		}
		for _, p := range nodes {
			_ = p.cmd.Process.Kill() // it fails if the node has exited
			<-p.exited
			err = errors.Join(err, os.RemoveAll(p.dataDir()))
		}
	}()
	for n, port := range ports {
		name := nodeName(n)
		p, err := s.start(ctx, child{Name: name, Flags: []string{
			"--node", name, "--data-dir", name, "--bind", loopback, "--port", strconv.Itoa(port),
			"--cluster", "demo", "--secret-file", "secret", "--webhooks-file", "webhooks.yaml",
			"--join", strings.Join(join, ","), "--bootstrap-expect", strconv.Itoa(nodeCount),
			"--anonymous", "write", // the shop has no credentials
		}})
		if err != nil {
			return c, err
		}
		nodes = append(nodes, p)
	}
	if c.operator, err = awaitNodes(ctx, nodes, c.servers); err != nil {
		return c, err
	}
	for _, p := range nodes {
		if err := s.keep(ctx, p, nodeRestartDelay); err != nil {
			return c, err
		}
	}
	return c, nil
}

func (c child) dataDir() string { return filepath.Join(c.Dir, c.Name) }

// awaitNodes waits until all nodes are ready, and returns a client of the first.
func awaitNodes(ctx context.Context, nodes []*process, servers []string) (*admin.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		operators, errs := make([]*admin.Client, len(nodes)), make([]error, len(nodes))
		for n, p := range nodes {
			select {
			case <-p.exited:
				return nil, fmt.Errorf("%w: %s", errNodeExited, p.end())
			default:
				operators[n], errs[n] = readyOperator(ctx, p, servers[n])
			}
		}
		err := errors.Join(errs...)
		if err == nil || ctx.Err() != nil {
			return operators[0], err
		}
		pause.For(ctx, 100*time.Millisecond)
	}
}

// readyOperator returns a client of a node that is ready and knows three voters. It calls the address only when the
// node has written its token, because until then the port may be that of another program.
func readyOperator(ctx context.Context, p *process, address string) (*admin.Client, error) {
	token := server.OperatorToken(p.dataDir(), address)
	if token == "" {
		return nil, fmt.Errorf("%s does not listen", p.Name)
	}
	operator, err := admin.New(address, token, "")
	if err != nil {
		return nil, err
	}
	if err := operator.DoForm(ctx, endpoint.Readyz, nil); err != nil {
		return nil, fmt.Errorf("%s: %w", p.Name, err)
	}
	states, err := operator.Nodes(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.Name, err)
	}
	if len(states) < nodeCount || slices.ContainsFunc(states, func(n api.NodeState) bool { return !n.Alive || !n.Voter }) {
		return nil, fmt.Errorf("%s does not see %d voters", p.Name, nodeCount)
	}
	return operator, nil
}

// freePorts returns a main port for each node. It and the four ports that a node derives from it are free, and
// below those that systems use for outgoing connections.
func freePorts(ctx context.Context) (main []int, err error) {
	var taken []int
	for range 100 {
		port := 21000 + rand.IntN(10000)
		all := []int{port, port + 1000, port + 1001, port - 1000, port + gossipOffset}
		if slices.ContainsFunc(all, func(p int) bool { return slices.Contains(taken, p) }) {
			continue
		}
		if err = checkFree(ctx, all); err != nil {
			continue
		}
		main, taken = append(main, port), append(taken, all...)
		if len(main) == nodeCount {
			return main, nil
		}
	}
	return nil, fmt.Errorf("find free ports on %s: %w", loopback, err)
}

func checkFree(ctx context.Context, ports []int) error {
	var config net.ListenConfig
	for _, port := range ports {
		tcp, err := config.Listen(ctx, "tcp", cli.HostPort(loopback, port))
		if err != nil {
			return err
		}
		_ = tcp.Close()
		udp, err := config.ListenPacket(ctx, "udp", cli.HostPort(loopback, port))
		if err != nil {
			return err
		}
		_ = udp.Close()
	}
	return nil
}
