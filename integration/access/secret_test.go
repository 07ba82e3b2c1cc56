package access

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// A cluster gets its first secret and then another one, without an interruption for anybody.
func TestSecret_IsReplacedUnderLoad(t *testing.T) {
	AloneAtFullSize(t)
	n := 60
	if FullSize() {
		n = FleetSize()
	}
	c := StartCluster(t, 3, WithoutSecret())
	w := c.StartWriters(t)
	f := WatchedFleet(t, c, n, n, max(15, n/3))
	first := NewSecret(t)
	second := NewSecret(t)
	for _, node := range c.Nodes {
		require.NoError(t, os.WriteFile(node.SecretFile(), []byte("insecure\n"+first), 0o600))
		node.Args = append(node.Args, "--secret-file", node.SecretFile())
		node.Stop(t)
		require.NoError(t, node.Start())
		f.Complete(t, 30*time.Second, c.Nodes...)
	}
	for _, lines := range []string{first + "\ninsecure", first, first + "\n" + second, second + "\n" + first, second} {
		for _, node := range c.Nodes {
			began := len(node.Logs())
			require.NoError(t, os.WriteFile(node.SecretFile(), []byte(lines), 0o600))
			Eventually(t, Secs(20), func() error {
				if !strings.Contains(node.Logs()[began:], "new secrets of the cluster read") {
					return fmt.Errorf("%s has not read its new secrets", node.Name)
				}
				return nil
			})
		}
		f.Complete(t, 30*time.Second, c.Nodes...)
		f.Holds(t, 3*time.Second, c.Nodes...)
	}
	w.Stop()
	c.Check(t, f, w.All...)
	f.Unharmed(t)
	f.RetriedOnce(t)
}

// A node with another secret, or none, gets nothing and changes nothing.
func TestSecret_StrangersStayOutside(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	members := c.Nodes[0].Alive()
	for k, lines := range []string{"insecure", NewSecret(t)} {
		stranger, err := NewNode(WithDataDir(t.TempDir()+"/data"), WithoutSecret(),
			WithArgs("--node", fmt.Sprint("stranger-", k), "--join", c.Nodes[0].Gossip(), "--bootstrap-expect", "0"))
		require.NoError(t, err)
		t.Cleanup(stranger.Close)
		require.NoError(t, os.WriteFile(stranger.SecretFile(), []byte(lines), 0o600))
		stranger.Args = append(stranger.Args, "--secret-file", stranger.SecretFile())
		require.NoError(t, stranger.Launch())
		Eventually(t, Secs(20), func() error {
			if said, err := stranger.TryRaw("GET", "/readyz", "", ""); err != nil || !strings.Contains(said.Body, "--secret-file") {
				return fmt.Errorf("%w: %s", err, said.Body)
			}
			return nil
		})
		require.Equal(t, members, c.Nodes[0].Alive())
		require.Len(t, stranger.Alive(), 1)
	}
}

// A process without the secret gets no answer at the ports between nodes, and cannot change data.
func TestSecret_PortsOfNodesAnswerNobodyElse(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(strconv.Itoa(size)+" nodes", func(t *testing.T) { // each cluster waits for its own room on the machine
			c := StartCluster(t, size)
			leader := c.AwaitLeader(t)
			state := func() NodeState {
				states, err := leader.States()
				require.NoError(t, err)
				require.Len(t, states, size)
				return states[slices.IndexFunc(states, func(s NodeState) bool { return s.Self })]
			}
			before := state()
			w := c.StartWriters(t)
			requireNoAnswers(t, leader, before.Cluster)
			for _, one := range w.All {
				one.GoesOn(t, 10)
			}
			require.Equal(t, before.Term, state().Term)
		})
	}
}

// requireNoAnswers speaks several protocols to the ports between nodes, and waits until the node has closed each
// connection. All are open at once, because one can last until a timeout.
func requireNoAnswers(t *testing.T, n *Node, cluster string) {
	t.Helper()
	type attempt struct {
		protocol string
		port     int
	}
	conns := make(map[attempt]net.Conn)
	greeting := `{"name":"rollcall","cluster":"` + cluster + `"}`
	vote := "\x02\x86\xa4Addr\xa1x\xa2ID\xa1x\xa4Term\xcd\xff\xff\xafProtocolVersion\x03\xa9Candidate\xa1x"
	for protocol, said := range map[string]string{
		"greeting": "rollcall peer 1\n\x00" + string(rune(len(greeting))) + greeting + vote,
		"vote":     vote,
		"HTTP/2":   "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00",
		"TLS":      "\x16\x03\x01\x00\x05hello",
		"gossip":   "\x06\x84\xa5Nodes\x01\xa9UserState",
	} {
		for _, port := range []int{n.Port - 1000, n.Port - 1001, n.Port + 1001} {
			conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", net.JoinHostPort(n.Host, strconv.Itoa(port)))
			require.NoError(t, err)
			t.Cleanup(func() { _ = conn.Close() })
			_, err = conn.Write([]byte(said))
			require.NoError(t, err)
			require.NoError(t, conn.SetReadDeadline(time.Now().Add(Secs(20))))
			conns[attempt{protocol, port}] = conn
		}
	}
	for a, conn := range conns {
		answer, err := io.ReadAll(conn)
		require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "%s at %d stays open", a.protocol, a.port)
		if a.protocol != "TLS" { // an alert
			require.Empty(t, answer, "%s at %d", a.protocol, a.port)
		}
	}
}

// Packets between nodes that somebody recorded, among them the news that a node is dead, change nothing
// when they are sent again.
func TestSecret_RecordedPacketsChangeNothing(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	dead := c.Nodes[2]
	dead.Kill(t)
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", dead.Gossip())
	require.NoError(t, err)
	var recorded [][]byte
	// The other nodes send gossip to the address of the dead node for a while. It is recorded here.
	for end := time.Now().Add(Secs(60)); len(c.Nodes[0].Alive()) == 3 || len(recorded) < 10; {
		require.True(t, time.Now().Before(end), "%d packets", len(recorded))
		packet := make([]byte, 64<<10)
		_ = socket.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		if size, _, err := socket.ReadFrom(packet); err == nil {
			recorded = append(recorded, packet[:size])
		}
	}
	require.NoError(t, socket.Close())
	require.NoError(t, dead.Start())
	complete := func() error {
		for _, node := range c.Nodes {
			if alive := node.Alive(); len(alive) != 3 {
				return fmt.Errorf("%s sees only %v", node.Name, alive)
			}
		}
		return nil
	}
	Eventually(t, Secs(20), complete)
	s := NewService(t)
	Connect(t, dead.GRPCAddr()).Register(t, s, Instance("10.0.0.1", 80)).OK(t)
	shown := HostsAre(t, c.Nodes[0], s, "10.0.0.1:80")
	Eventually(t, Secs(5), shown)

	attacker, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = attacker.Close() }()
	for range 20 {
		for _, packet := range recorded {
			for _, node := range c.Nodes {
				to, err := net.ResolveUDPAddr("udp", node.Gossip())
				require.NoError(t, err)
				_, err = attacker.WriteTo(packet, to)
				require.NoError(t, err)
			}
		}
		Always(t, 200*time.Millisecond, func() error { return errors.Join(complete(), shown()) })
	}
}
