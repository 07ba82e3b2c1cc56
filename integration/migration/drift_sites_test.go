//go:build linux && !race

package migration

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/naming"
)

const driftPassword = "blue-kettle-73"

// driftSide is a registry with an application that provides one service.
type driftSide struct {
	*moveSide
	namespace string
	app       *client.Client
	ports     [3]int        // of the instances
	slack     time.Duration // how much longer than Rollcall it lists the copies of a silent link
}

func newDriftSide(t *testing.T, side *moveSide, namespace string) *driftSide {
	t.Helper()
	s := &driftSide{moveSide: side, namespace: namespace}
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Namespace = []string{s.nodes[0].Addr()}, namespace
	cfg.Username, cfg.Password = s.addUser(t), driftPassword
	s.call(t, "POST", "auth/permissions", Params{"role": namespace, "resource": namespace + ":*:*", "action": "rw"})
	var err error
	s.app, err = client.New(context.Background(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = s.app.Close() })
	s.replace(t, 0, 1, 2)
	return s
}

func (s *driftSide) call(t *testing.T, method, path string, p Params) Response {
	t.Helper()
	return s.do(t, s.nodes[0], method, "/nacos/v1/"+path, p)
}

// addUser returns a new user that may read and write the namespace.
func (s *driftSide) addUser(t *testing.T) string {
	t.Helper()
	name := fmt.Sprintf("u%d-%d", os.Getpid(), Serial.Add(1))
	s.call(t, "POST", "auth/users", Params{"username": name, "password": driftPassword})
	s.call(t, "POST", "auth/roles", Params{"role": s.namespace, "username": name})
	return name
}

// replace deploys some instances at new ports.
func (s *driftSide) replace(t *testing.T, positions ...int) {
	t.Helper()
	for _, n := range positions {
		s.ports[n] = int(Serial.Add(1))
	}
	var all []naming.Instance
	for _, port := range s.ports {
		all = append(all, naming.NewInstance("127.0.0.1", port))
	}
	require.NoError(t, s.app.RegisterBatch(t.Context(), naming.ServiceKey{Name: s.name}, all))
}

// override changes an instance of either side at this one, as an operator does.
func (s *driftSide) override(t *testing.T, owner *driftSide, position int, change Params) {
	t.Helper()
	svc := Service{Namespace: s.namespace, Name: owner.name}
	s.call(t, "PUT", "ns/instance", svc.At("127.0.0.1", owner.ports[position]).With(change))
}

// weights returns the listed instances of a side's service.
func (s *driftSide) weights(t *testing.T, owner *driftSide) map[int]float64 {
	t.Helper()
	var info ServiceInfo
	s.call(t, "GET", "ns/instance/list", Service{Namespace: s.namespace, Name: owner.name}.Params()).JSON(t, &info)
	out := make(map[int]float64)
	for _, h := range info.Hosts {
		out[h.Port] = max(out[h.Port], h.Weight) // Nacos lists the copies of two links separately while they differ
	}
	return out
}

func (s *driftSide) config() Params {
	return Params{"tenant": s.namespace, "group": "G", "dataId": "shop"}
}

func (s *driftSide) publish(t *testing.T, content string) {
	t.Helper()
	s.call(t, "POST", "cs/configs", s.config().With(Params{"content": content}))
}

func (s *driftSide) content(t *testing.T) string {
	t.Helper()
	if r := s.nodes[0].Do(t, "GET", "/nacos/v1/cs/configs", s.config(), s.options...); r.Status == http.StatusOK {
		return r.Body
	}
	return ""
}

// driftLink is a link with its own user and its own line at each side.
type driftLink struct {
	*LinkProcess
	sides   [2]*driftSide
	users   [2]string
	lines   [2]*MoveBalancer
	token   string
	monitor *Node
}

func startDriftLink(t *testing.T, sides [2]*driftSide) *driftLink {
	t.Helper()
	l := &driftLink{sides: sides}
	for n, s := range sides {
		l.lines[n] = StartMoveBalancer(t, s.nodes)
	}
	l.users = [2]string{fmt.Sprint("link-", Serial.Add(1)), sides[1].addUser(t)}
	l.token = sides[0].nodes[0].AddApplication(t, l.users[0], sides[0].namespace)
	l.start(t)
	return l
}

func (l *driftLink) start(t *testing.T) {
	t.Helper()
	port, err := FreePort()
	require.NoError(t, err)
	l.monitor = NodeAt("127.0.0.1", port)
	l.LinkProcess = StartLinkWith(t, "ROLLCALL_TOKEN="+l.token, driftPassword,
		l.lines[1].Front.Addr(), "--server", l.lines[0].Front.Addr(), "-n", l.sides[0].namespace,
		"--username", l.users[1], "--password-file", "-", "--keep", "15s", "--follow-configs", "--listen", l.monitor.Addr())
	l.Await(t, "linked ")
}

// harm begins a fault of the link. A partition and a lockout concern one side.
func (l *driftLink) harm(t *testing.T, fault string, side int) (repair func()) {
	t.Helper()
	switch s := l.sides[side]; fault {
	case "kill":
		require.NoError(t, l.Cmd.Process.Kill())
		return func() { l.start(t) }
	case "freeze":
		require.NoError(t, l.Cmd.Process.Signal(syscall.SIGSTOP))
		return func() { require.NoError(t, l.Cmd.Process.Signal(syscall.SIGCONT)) }
	case "partition":
		l.lines[side].PointTo(nil)
		l.lines[side].CloseConnections()
		return func() { l.lines[side].PointTo(s.nodes) }
	default:
		binding := Params{"role": s.namespace, "username": l.users[side]}
		s.call(t, "DELETE", "auth/roles", binding)
		return func() { s.call(t, "POST", "auth/roles", binding) }
	}
}
