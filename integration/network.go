package integration

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/simulation"
)

// Network is a network of virtual hosts: each node has a network namespace with an address,
// all on one bridge that the test can reach. Connections between nodes can be broken. It
// needs root, ip and iptables, except in a simulation, which can only partition hosts and TCP ports.
type Network struct {
	Tag    string // in all names
	Subnet int    // of the addresses 10.213.Subnet.n

	mu    sync.Mutex
	name  string           // of all nodes together; empty: there is none
	hosts map[*Node]string // namespace
	next  int

	delayers []*delayer
}

// NetworkMissing returns the reason why this machine cannot create network namespaces, ""
// if it can.
func NetworkMissing() string {
	if os.Getuid() != 0 {
		return "network namespaces need root"
	}
	for _, tool := range []string{"ip", "iptables"} {
		if _, err := exec.LookPath(tool); err != nil {
			return tool + " is not installed (iproute2, iptables)"
		}
	}
	return ""
}

// StartNetwork makes a network that ends with the test. Where it cannot, the test
// is skipped.
func StartNetwork(tb testing.TB) *Network {
	tb.Helper()
	if simulation.Active() {
		return &Network{hosts: make(map[*Node]string)}
	}
	if missing := NetworkMissing(); missing != "" {
		tb.Skip("SKIP: " + missing)
	}
	n := &Network{hosts: make(map[*Node]string)}
	n.Subnet = reserveSubnet(tb)
	cable := cableOf(n.Subnet)
	n.Tag = fmt.Sprintf("rc%x-%d", os.Getpid(), n.Subnet)
	hub := n.Tag + "-hub"
	tb.Cleanup(func() {
		n.endDelays()
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, ns := range n.hosts {
			_ = RunCommand("ip", "netns", "del", ns)
			_ = os.RemoveAll(filepath.Join("/etc/netns", ns))
		}
		_ = RunCommand("ip", "netns", "del", hub)
	})
	for _, command := range []string{
		"ip netns add " + hub,
		"ip netns exec " + hub + " ip link add br0 type bridge",
		"ip netns exec " + hub + " ip link set br0 up",
		"ip link add " + cable + " type veth peer name root netns " + hub,
		"ip netns exec " + hub + " ip link set root master br0",
		"ip netns exec " + hub + " ip link set root up",
		"ip addr add " + n.Address(TestHost) + "/24 dev " + cable,
		"ip link set " + cable + " up",
	} {
		if err := RunCommand(strings.Fields(command)...); err != nil {
			tb.Skipf("SKIP: no network namespaces here: %v", err)
		}
	}
	return n
}

// reserveSubnet returns the number of a subnet that no other test on this machine has, until this test ends.
func reserveSubnet(tb testing.TB) int {
	tb.Helper()
	for _, subnet := range rand.Perm(256) {
		if !tryLock(tb, fmt.Sprint("subnet-", subnet)) {
			continue
		}
		// The kernel removes the interface of an ended test with a delay, and a killed test leaves it behind.
		if _, err := net.InterfaceByName(cableOf(subnet)); err != nil {
			return subnet
		}
	}
	require.FailNow(tb, "all subnets of 10.213.0.0/16 are in use")
	return 0
}

// cableOf returns the name of the test's interface in a subnet. Such names must be short.
func cableOf(subnet int) string { return "rc" + strconv.Itoa(subnet) + "x" }

// TestHost is the number of the test's own host in the network.
const TestHost = 254

// RunCommand runs a program. Its error contains the output.
func RunCommand(command ...string) error {
	out, err := exec.CommandContext(context.Background(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, out)
	}
	return nil
}

// Address returns the IP address of the host with that number.
func (n *Network) Address(host int) string {
	switch {
	case !simulation.Active():
		return fmt.Sprintf("10.213.%d.%d", n.Subnet, host)
	case host == TestHost:
		return simulation.ClientHost
	}
	return fmt.Sprint("127.213.0.", host) // a real socket that is opened by mistake stays on this machine
}

// On gives a node a host of this network.
func (n *Network) On() Option {
	return func(node *Node) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.next++
		ns := fmt.Sprintf("%s-%d", n.Tag, n.next)
		n.hosts[node] = ns
		node.Netns = ns
		node.Host = n.Address(n.next)
		cable := fmt.Sprintf("rc%dx%d", n.Subnet, n.next)
		node.prepare = func() error {
			for _, command := range []string{
				"ip netns add " + ns,
				"ip link add eth0 netns " + ns + " type veth peer name " + cable + " netns " + n.Tag + "-hub",
				"ip netns exec " + n.Tag + "-hub ip link set " + cable + " master br0",
				"ip netns exec " + n.Tag + "-hub ip link set " + cable + " up",
				"ip netns exec " + ns + " ip addr add " + node.Host + "/24 dev eth0",
				"ip netns exec " + ns + " ip link set eth0 up",
				"ip netns exec " + ns + " ip link set lo up",
			} {
				if err := RunCommand(strings.Fields(command)...); err != nil {
					return err
				}
			}
			return nil
		}
	}
}

// Named makes all nodes find each other by one name instead of addresses, like that of a
// headless service.
func (n *Network) Named(name string) Option {
	return func(node *Node) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.name, node.joins = name, name
		node.Port = 8848 // one for all: the name has none of its own
		ns := node.Netns
		prepare := node.prepare
		node.prepare = func() error {
			// ip mounts the files of this folder over /etc in the namespace.
			if err := os.MkdirAll(filepath.Join("/etc/netns", ns), 0o755); err != nil {
				return err
			}
			n.mu.Lock()
			defer n.mu.Unlock()
			if err := n.writeHostsLocked(); err != nil {
				return err
			}
			return prepare()
		}
	}
}

// writeHostsLocked writes the nodes' addresses for all namespaces. It rewrites the files in
// place because they are mounted.
func (n *Network) writeHostsLocked() error {
	if n.name == "" {
		return nil
	}
	var text strings.Builder
	text.WriteString("127.0.0.1 localhost\n")
	for node := range n.hosts {
		text.WriteString(node.Host + " " + n.name + "\n")
	}
	for _, ns := range n.hosts {
		if err := os.WriteFile(filepath.Join("/etc/netns", ns, "hosts"), []byte(text.String()), 0o600); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Move gives a node that does not run another address.
func (n *Network) Move(tb testing.TB, node *Node) {
	tb.Helper()
	n.mu.Lock()
	n.next++
	to := n.Address(n.next)
	n.mu.Unlock()
	require.NoError(tb, RunCommand("ip", "netns", "exec", node.Netns, "ip", "addr", "flush", "dev", "eth0"))
	require.NoError(tb, RunCommand("ip", "netns", "exec", node.Netns, "ip", "addr", "add", to+"/24", "dev", "eth0"))
	n.mu.Lock()
	defer n.mu.Unlock()
	node.Host = to
	require.NoError(tb, n.writeHostsLocked())
}

// Cut drops all packets between two nodes, both ways.
func (n *Network) Cut(tb testing.TB, a, b *Node) {
	tb.Helper()
	n.CutOneWay(tb, a, b)
	n.CutOneWay(tb, b, a)
}

// CutOneWay drops the packets from one node to another.
func (n *Network) CutOneWay(tb testing.TB, from, to *Node) {
	tb.Helper()
	n.drop(tb, from.Host, to)
}

// Reject partitions two nodes by a firewall that answers TCP with resets, so each finds the ports of the other closed.
func (n *Network) Reject(tb testing.TB, a, b *Node) {
	tb.Helper()
	if simulation.Active() {
		simulation.Current().Reject(a.Host, b.Host)
		return
	}
	for at, from := range map[*Node]*Node{a: b, b: a} {
		n.Rule(tb, at, "-A INPUT -s "+from.Host+" -p tcp ! --tcp-flags RST RST -j REJECT --reject-with tcp-reset")
		n.Rule(tb, at, "-A INPUT -s "+from.Host+" -p udp -j DROP")
	}
}

func (n *Network) drop(tb testing.TB, from string, to *Node) {
	tb.Helper()
	if simulation.Active() {
		simulation.Current().Drop(from, to.Host)
		return
	}
	n.Rule(tb, to, "-A INPUT -s "+from+" -j DROP")
}

// ClosePort drops all packets of a protocol ("tcp", "udp") between a node's port and
// another node, in both directions, like a firewall.
func (n *Network) ClosePort(tb testing.TB, protocol string, node *Node, port int, other *Node) {
	tb.Helper()
	if simulation.Active() {
		require.Equal(tb, "tcp", protocol, "a simulation closes only TCP ports")
		simulation.Current().Block(other.Host, net.JoinHostPort(node.Host, strconv.Itoa(port)))
		return
	}
	for _, end := range []string{"--dport", "--sport"} {
		at, from := node, other
		if end == "--sport" {
			at, from = other, node
		}
		n.Rule(tb, at, fmt.Sprintf("-A INPUT -s %s -p %s %s %d -j DROP", from.Host, protocol, end, port))
	}
}

// Lose drops a share of the packets from one node to another.
func (n *Network) Lose(tb testing.TB, from, to *Node, share float64) {
	tb.Helper()
	n.Rule(tb, to, fmt.Sprintf("-A INPUT -s %s -m statistic --mode random --probability %.2f -j DROP", from.Host, share))
}

// Isolate breaks all connections between a node and the others; the test still reaches it.
func (n *Network) Isolate(tb testing.TB, node *Node, others ...*Node) {
	tb.Helper()
	for _, o := range others {
		if o != node {
			n.Cut(tb, node, o)
		}
	}
}

// CutTest drops the packets from the test, clients included, to a node.
func (n *Network) CutTest(tb testing.TB, node *Node) {
	tb.Helper()
	n.drop(tb, n.Address(TestHost), node)
}

// Heal mends all cables.
func (n *Network) Heal(tb testing.TB) {
	tb.Helper()
	if simulation.Active() {
		simulation.Current().Heal()
		return
	}
	n.mu.Lock()
	var nodes []*Node
	for node := range n.hosts {
		nodes = append(nodes, node)
	}
	n.mu.Unlock()
	for _, node := range nodes {
		n.Rule(tb, node, "-F INPUT")
		n.Rule(tb, node, "-F OUTPUT")
	}
	n.endDelays()
}

// endDelays follows the removal of the rules that bring packets to the delayers.
func (n *Network) endDelays() {
	n.mu.Lock()
	ended := n.delayers
	n.delayers = nil
	n.mu.Unlock()
	for _, d := range ended {
		d.close()
	}
}

// Rule runs iptables with these arguments on the host of a node.
func (n *Network) Rule(tb testing.TB, at *Node, rule string) {
	tb.Helper()
	require.NoError(tb,
		RunCommand(append([]string{"ip", "netns", "exec", at.Netns, "iptables", "-w"}, strings.Fields(rule)...)...))
}
