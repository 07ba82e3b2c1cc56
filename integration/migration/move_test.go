//go:build linux && !race

package migration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// TestMove_RealNacos moves applications of Spring Cloud Alibaba and Dubbo from a running Nacos to three nodes and
// back, while they call each other. No call may fail. Each subtest begins and ends at Nacos, and can run alone.
//
//	ROLLCALL_TEST_NACOS           HOST:PORT of each Nacos node on this machine, separated by commas
//	ROLLCALL_TEST_NACOS_USER      its administrator, if it requires credentials
//	ROLLCALL_TEST_NACOS_PASSWORD  the password of that user
//
// The test leaves a new namespace at Nacos.
func TestMove_RealNacos(t *testing.T) {
	Long(t)
	Alone(t)
	if os.Getenv("ROLLCALL_TEST_NACOS") == "" {
		t.Skip("SKIP: set ROLLCALL_TEST_NACOS to HOST:PORT of each node of a Nacos 2.2 or later, separated by commas")
	}
	m := startMove(t)
	t.Run("control", func(t *testing.T) {
		m.measure(t, "restarts at Nacos", m.nacos, func() { m.restartAll(t, m.nacos, nil) })
	})
	m.links = []*moveLink{m.startLink(t, "linked "), m.startLink(t, "linked ")}
	for _, way := range []struct {
		name  string
		move  func(t *testing.T, to *moveSide, fault func())
		fault func(t *testing.T) (repair func())
	}{
		{"restarts", m.restartAll, nil},
		{"closed connections", m.closeConnections, nil},
		{"reloadClient", m.reloadClients, nil},
		{"reloadClient and a killed link", m.reloadClients, m.killLink},
		{"reloadClient and a killed node", m.reloadClients, m.killNode},
		{"restarts and a killed link", m.restartAll, m.killLink},
		{"restarts and a killed node", m.restartAll, m.killNode},
	} {
		t.Run(way.name, func(t *testing.T) {
			for _, to := range []*moveSide{m.rollcall, m.nacos} {
				repair := func() {}
				m.measure(t, "to "+to.name, to, func() {
					way.move(t, to, func() {
						if way.fault != nil {
							repair = way.fault(t)
						}
					})
				})
				repair()
			}
		})
	}
}

// moveSide is one of the two registries.
type moveSide struct {
	name       string
	nodes      []*Node
	servers    string       // the addresses for an application that starts at this side
	registered string       // what a link prints when all applications are at this side
	options    []HTTPOption // the credentials of an administrator
	v3         bool         // it has only the administrative API of Nacos 3
}

// move is a fleet with its two registries. Applications reach Nacos through the balancer.
type move struct {
	fleet           *external.CallingFleet
	cluster         *Cluster
	nacos, rollcall *moveSide
	balancer        *MoveBalancer
	links           []*moveLink
	linkArgs        []string
	random          *rand.Rand
}

func startMove(t *testing.T) *move {
	t.Helper()
	namespace := UniqueName(t)
	user := os.Getenv("ROLLCALL_TEST_NACOS_USER")
	password := os.Getenv("ROLLCALL_TEST_NACOS_PASSWORD")
	m := &move{
		fleet:   newCallingFleet(t, "NAMESPACE="+namespace, "LOGIN_USER="+user, "LOGIN_PASSWORD="+password),
		cluster: StartCluster(t, 3, WithArgs("--auth", "observe-clients")),
		nacos:   openNacosSide(t, namespace, user, password),
		random:  rand.New(rand.NewPCG(TestSeed(t), 1)),
	}
	m.balancer = StartMoveBalancer(t, m.nacos.nodes)
	m.nacos.servers = m.balancer.Front.Addr()
	m.nacos.registered = fmt.Sprintf("registered there: %d, here: 0", len(m.fleet.Members))
	m.rollcall = &moveSide{
		name: "Rollcall", nodes: m.cluster.Nodes,
		registered: fmt.Sprintf("registered there: 0, here: %d", len(m.fleet.Members)),
		servers:    strings.TrimPrefix(external.ServersVariable(m.cluster.Nodes, (*Node).Addr), "SERVERS="),
	}
	for _, member := range m.fleet.Members {
		m.fleet.Start(t, member, m.nacos.servers)
	}
	for _, member := range m.fleet.Members {
		member.Process.Await(t, member.Process.Ready)
	}
	m.fleet.AwaitCallers(t, m.fleet.Members...)
	m.fleet.TakeCounts() // the first members had nobody to call

	var credentials []string
	if user != "" {
		file := filepath.Join(t.TempDir(), "password")
		require.NoError(t, os.WriteFile(file, []byte(password), 0o600))
		credentials = []string{"--username", user, "--password-file", file}
	}
	t.Log(m.cluster.Nodes[0].RequireTool(t, append([]string{"migrate", "--from", m.nacos.nodes[0].Addr()}, credentials...)...))
	m.linkArgs = append([]string{"link", os.Getenv("ROLLCALL_TEST_NACOS"), "-n", namespace}, credentials...)
	return m
}

// openNacosSide logs in at Nacos, and creates the namespace.
func openNacosSide(t *testing.T, namespace, user, password string) *moveSide {
	t.Helper()
	s := &moveSide{name: "Nacos"}
	for address := range strings.SplitSeq(os.Getenv("ROLLCALL_TEST_NACOS"), ",") {
		host, text, err := net.SplitHostPort(address)
		require.NoError(t, err, "ROLLCALL_TEST_NACOS")
		port, err := strconv.Atoi(text)
		require.NoError(t, err, "ROLLCALL_TEST_NACOS")
		s.nodes = append(s.nodes, NodeAt(host, port))
	}
	if user != "" {
		var login struct{ AccessToken string }
		s.do(t, s.nodes[0], "POST", "/nacos/v1/auth/users/login", Params{"username": user, "password": password}).JSON(t, &login)
		s.options = []HTTPOption{WithHeader("Authorization", "Bearer "+login.AccessToken)}
	}
	s.v3 = s.nodes[0].Do(t, "GET", "/nacos/v3/admin/core/namespace/list", nil, s.options...).Status == http.StatusOK
	if s.v3 {
		s.do(t, s.nodes[0], "POST", "/nacos/v3/admin/core/namespace", Params{"namespaceId": namespace, "namespaceName": namespace})
	} else {
		s.do(t, s.nodes[0], "POST", "/nacos/v1/console/namespaces", Params{"customNamespaceId": namespace, "namespaceName": namespace})
	}
	return s
}

func (s *moveSide) do(t *testing.T, n *Node, method, path string, p Params) Response {
	t.Helper()
	r := n.Do(t, method, path, p, s.options...)
	require.Equal(t, http.StatusOK, r.Status, "%s: %s", path, r.Body)
	return r
}

// measure runs a step that ends with the fleet at one side, and requires that no call has failed since the last step.
func (m *move) measure(t *testing.T, name string, at *moveSide, step func()) {
	t.Helper()
	began := time.Now()
	step()
	if len(m.links) > 0 {
		Eventually(t, external.MoveTimeout, func() error {
			out, reason, code := m.cluster.Running()[0].Tool(t, append(slices.Clone(m.linkArgs), "--check")...)
			if code != 0 || !strings.Contains(out, at.registered) {
				return fmt.Errorf("link --check exits with %d: %s%s", code, out, reason)
			}
			return nil
		})
	}
	Pause(t, 12*time.Second) // longer than the grace period of a link, which could hide a missing instance
	m.fleet.AwaitCallers(t, m.fleet.Members...)
	answered, failures := m.fleet.TakeCounts()
	t.Logf("%s: %d of %d calls failed in %v", name, len(failures), answered+len(failures), time.Since(began).Round(time.Second))
	if len(failures) > 0 { // the test goes on, so that the fleet returns to Nacos
		t.Errorf("the first failed calls:\n%s", strings.Join(failures[:min(len(failures), 30)], "\n"))
	}
}

// restartAll replaces the processes in a random order. Like a rolling deployment, it stops a process a fixed time
// after its successor is ready, whether or not the callers know the successor.
func (m *move) restartAll(t *testing.T, to *moveSide, fault func()) {
	t.Helper()
	const overlap = 5 * time.Second
	var replaced []*external.MemberProcess
	for step, k := range m.random.Perm(len(m.fleet.Members)) {
		if fault != nil && step == len(m.fleet.Members)/2 {
			fault()
		}
		member := m.fleet.Members[k]
		previous := member.Process
		// The first Dubbo application that moves brings a new interface for the one that stays behind.
		behind := slices.IndexFunc(m.fleet.Members, func(other *external.FleetMember) bool {
			return member.Client == "dubbo" && other.Client == "dubbo" && other != member && other.Process.Servers != to.servers
		})
		name := fmt.Sprint("shop.New", Serial.Add(1))
		if behind >= 0 {
			member.Offers = append(member.Offers, name)
		}
		m.fleet.Start(t, member, to.servers)
		member.Process.Await(t, member.Process.Ready)
		t.Logf("%s %s:%s is ready at %s", time.Now().Format(time.TimeOnly), member.Service, member.Process.Port, to.name)
		time.AfterFunc(overlap, func() { _ = previous.Targets.Close() })
		replaced = append(replaced, previous)
		if behind >= 0 {
			m.fleet.CallNewInterface(t, m.fleet.Members[behind], member, name)
		}
		m.fleet.AwaitCallers(t, member)
	}
	for _, p := range replaced {
		p.Await(t, p.Exited)
	}
}

// hold points the balancer to a side, and runs a link with --hold until reconnect has moved the clients.
func (m *move) hold(t *testing.T, to *moveSide, reconnect func()) {
	t.Helper()
	link := m.startLink(t, "holding ", "--hold", "15s")
	m.balancer.PointTo(to.nodes)
	reconnect()
	link.awaitOutput(t, to.registered)
	require.NoError(t, link.end(syscall.SIGTERM))
}

func (m *move) closeConnections(t *testing.T, to *moveSide, _ func()) {
	t.Helper()
	m.hold(t, to, m.balancer.CloseConnections)
}

// reloadClients asks the clients of the balancer to reconnect, one by one. The connections of the links stay.
func (m *move) reloadClients(t *testing.T, to *moveSide, fault func()) {
	t.Helper()
	from, path, method := m.nacos, "/nacos/v2/core/loader/", "GET"
	if to == m.nacos {
		from = m.rollcall
	}
	if from.v3 {
		path, method = "/nacos/v3/admin/core/loader/", "POST"
	}
	m.hold(t, to, func() {
		nodes := make(map[string]*Node)
		for _, n := range from.nodes {
			answer := from.do(t, n, "GET", path+"current", nil)
			if from.v3 {
				answer.Body = string(answer.Result(t).Data)
			}
			var connections map[string]struct{ MetaInfo struct{ RemotePort int } }
			answer.JSON(t, &connections)
			for id, c := range connections {
				if m.balancer.Carries(c.MetaInfo.RemotePort) {
					nodes[id] = n
				}
			}
		}
		require.GreaterOrEqual(t, len(nodes), len(m.fleet.Members), "connections through the balancer")
		step := 0
		for id, n := range nodes {
			if step == len(nodes)/2 {
				fault()
			}
			step++
			if from == m.nacos || n.Running() {
				from.do(t, n, method, path+"reloadClient", Params{"connectionId": id})
			}
			Pause(t, time.Second/2)
		}
	})
}

func (m *move) killLink(t *testing.T) (repair func()) {
	t.Helper()
	k := m.random.IntN(len(m.links))
	t.Logf("%s killing link %d", time.Now().Format(time.TimeOnly), k+1)
	require.Error(t, m.links[k].end(syscall.SIGKILL))
	return func() { m.links[k] = m.startLink(t, "linked ") }
}

func (m *move) killNode(t *testing.T) (repair func()) {
	t.Helper()
	n := m.cluster.Nodes[m.random.IntN(len(m.cluster.Nodes))]
	t.Logf("%s killing node %s (leader: %t)", time.Now().Format(time.TimeOnly), n.Name, n == m.cluster.Leader())
	n.Kill(t)
	return func() { require.NoError(t, n.Start()) }
}

// moveLink is a running rollcall link.
type moveLink struct {
	cmd  *exec.Cmd
	wait func() error
	log  LogBuffer
}

// startLink starts a link that ends with the fleet, and waits until it prints ready.
func (m *move) startLink(t *testing.T, ready string, flags ...string) *moveLink {
	t.Helper()
	path, err := Binary()
	require.NoError(t, err)
	cmd := exec.CommandContext(context.Background(), path, slices.Concat(m.linkArgs, []string{"--server", m.rollcall.servers}, flags)...)
	l := &moveLink{cmd: cmd, wait: sync.OnceValue(cmd.Wait)}
	cmd.Env = append(CleanEnv(), "ROLLCALL_TOKEN="+m.cluster.Nodes[0].AddApplication(t, UniqueName(t), "writer"))
	cmd.Stdout = &l.log
	cmd.Stderr = &l.log
	cmd.SysProcAttr = ChildAttr()
	require.NoError(t, cmd.Start())
	m.fleet.T.Cleanup(func() {
		_ = l.end(syscall.SIGKILL)
		m.fleet.T.Logf("output of a link %v:\n%s", flags, l.log.Tail())
	})
	l.awaitOutput(t, ready)
	return l
}

func (l *moveLink) awaitOutput(t *testing.T, text string) {
	t.Helper()
	Eventually(t, external.MoveTimeout, func() error {
		if !strings.Contains(l.log.String(), text) {
			return fmt.Errorf("the link does not print %q:\n%s", text, l.log.Tail())
		}
		return nil
	})
}

// end sends a signal, and returns the result of the process.
func (l *moveLink) end(signal syscall.Signal) error {
	_ = l.cmd.Process.Signal(signal) // fails if the process has exited
	return l.wait()
}
