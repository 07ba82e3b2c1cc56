package integration

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func newSecret(t *testing.T) string {
	t.Helper()
	program, err := binary.get()
	require.NoError(t, err)
	out, err := exec.CommandContext(t.Context(), program, "secret", "new").Output()
	require.NoError(t, err)
	return strings.TrimSpace(string(out))
}

// A cluster gets its first secret and then another one, without an interruption for anybody.
func TestSecret_IsReplacedUnderLoad(t *testing.T) {
	aloneAtFullSize(t)
	n := 60
	if fullSize() {
		n = fleetSize()
	}
	c := StartCluster(t, 3, WithoutSecret())
	w := c.startWriters(t)
	f := watchedFleet(t, c, n, n, max(15, n/3))
	first, second := newSecret(t), newSecret(t)
	for _, node := range c.Nodes {
		require.NoError(t, os.WriteFile(node.secretFile(), []byte("insecure\n"+first), 0o600))
		node.args = append(node.args, "--secret-file", node.secretFile())
		node.Stop(t)
		require.NoError(t, node.Start())
		f.Complete(t, 30*time.Second, c.Nodes...)
	}
	for _, lines := range []string{first + "\ninsecure", first, first + "\n" + second, second + "\n" + first, second} {
		for _, node := range c.Nodes {
			began := len(node.Logs())
			require.NoError(t, os.WriteFile(node.secretFile(), []byte(lines), 0o600))
			eventually(t, secs(20), func() error {
				if !strings.Contains(node.Logs()[began:], "new secrets of the cluster read") {
					return fmt.Errorf("%s has not read its new secrets", node.name)
				}
				return nil
			})
		}
		f.Complete(t, 30*time.Second, c.Nodes...)
		f.Holds(t, 3*time.Second, c.Nodes...)
	}
	w.stop()
	c.Check(t, f, w.all...)
	f.Unharmed(t)
	f.RetriedOnce(t)
}

// A node with another secret, or none, gets nothing and changes nothing.
func TestSecret_StrangersStayOutside(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	members := c.Nodes[0].Alive()
	for k, lines := range []string{"insecure", newSecret(t)} {
		stranger, err := NewNode(WithDataDir(t.TempDir()+"/data"), WithoutSecret(),
			WithArgs("--node", fmt.Sprint("stranger-", k), "--join", c.Nodes[0].gossip(), "--bootstrap-expect", "0"))
		require.NoError(t, err)
		t.Cleanup(stranger.Close)
		require.NoError(t, os.WriteFile(stranger.secretFile(), []byte(lines), 0o600))
		stranger.args = append(stranger.args, "--secret-file", stranger.secretFile())
		require.NoError(t, stranger.Launch())
		eventually(t, secs(20), func() error {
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
		c := StartCluster(t, size)
		leader := c.await(t)
		state := func() NodeState {
			states, err := leader.States()
			require.NoError(t, err)
			require.Len(t, states, size)
			return states[slices.IndexFunc(states, func(s NodeState) bool { return s.Self })]
		}
		before := state()
		w := c.startWriters(t)
		greeting := `{"name":"rollcall","cluster":"` + before.Cluster + `"}`
		vote := "\x02\x86\xa4Addr\xa1x\xa2ID\xa1x\xa4Term\xcd\xff\xff\xafProtocolVersion\x03\xa9Candidate\xa1x"
		for name, said := range map[string]string{
			"greeting": "rollcall peer 1\n\x00" + string(rune(len(greeting))) + greeting + vote,
			"vote":     vote,
			"HTTP/2":   "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00",
			"TLS":      "\x16\x03\x01\x00\x05hello",
			"gossip":   "\x06\x84\xa5Nodes\x01\xa9UserState",
		} {
			for _, port := range []int{leader.port - 1000, leader.port - 1001, leader.port + 1001} {
				conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", net.JoinHostPort(leader.host, strconv.Itoa(port)))
				require.NoError(t, err)
				_, err = conn.Write([]byte(said))
				require.NoError(t, err)
				require.NoError(t, conn.SetReadDeadline(time.Now().Add(secs(20))))
				answer, err := io.ReadAll(conn)
				require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "%s at %d stays open", name, port)
				if name != "TLS" { // an alert
					require.Empty(t, answer, "%s at %d", name, port)
				}
				_ = conn.Close()
			}
		}
		for _, one := range w.all {
			one.goesOn(t, 10)
		}
		require.Equal(t, before.Term, state().Term)
	}
}

// Packets between nodes that somebody recorded, among them the news that a node is dead, change nothing
// when they are sent again.
func TestSecret_RecordedPacketsChangeNothing(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	dead := c.Nodes[2]
	dead.Kill(t)
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", dead.gossip())
	require.NoError(t, err)
	var recorded [][]byte
	// The other nodes send gossip to the address of the dead node for a while. It is recorded here.
	for end := time.Now().Add(secs(60)); len(c.Nodes[0].Alive()) == 3 || len(recorded) < 10; {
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
				return fmt.Errorf("%s sees only %v", node.name, alive)
			}
		}
		return nil
	}
	eventually(t, secs(20), complete)
	s := newService(t)
	Connect(t, dead.GRPCAddr()).Register(t, s, Instance("10.0.0.1", 80)).OK(t)
	shown := hostsAre(t, c.Nodes[0], s, "10.0.0.1:80")
	eventually(t, secs(5), shown)

	attacker, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = attacker.Close() }()
	for range 20 {
		for _, packet := range recorded {
			for _, node := range c.Nodes {
				to, err := net.ResolveUDPAddr("udp", node.gossip())
				require.NoError(t, err)
				_, err = attacker.WriteTo(packet, to)
				require.NoError(t, err)
			}
		}
		always(t, 200*time.Millisecond, func() error { return errors.Join(complete(), shown()) })
	}
}

// A gossip key of 16 bytes stands for its SHA-256, as docs/operate/upgrade.md says.
func TestSecret_GossipKeyOfTheLastRelease_ConvertsToAFile(t *testing.T) {
	previous := PreviousBuild(t)
	t.Parallel()
	const key, derived = "MDEyMzQ1Njc4OWFiY2RlZg==", "n59REfeyengfHx3d5evC3St5a/xzZcnCi1SOVkF2kp8="
	c := StartCluster(t, 3, WithProgram(previous), WithoutSecret(), WithEnv("ROLLCALL_GOSSIP_KEY="+key))
	publishConfig(t, c.await(t), "app.yaml", "a: 1")
	for _, n := range c.Nodes {
		n.Stop(t)
		n.program = ""
		require.Error(t, n.Start(), "it must not ignore the key")
		n.env, n.open, n.secret = nil, false, derived
		require.NoError(t, n.Start())
		eventually(t, secs(30), func() error {
			if r := readConfig(t, n, "app.yaml"); r.Body != "a: 1" {
				return fmt.Errorf("%s: %d %s", n.name, r.Status, r.Body)
			}
			return nil
		})
	}
}
