package monitor

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
)

// plantedFault is a lasting fault that the checker can begin and repair.
type plantedFault struct {
	kind  *problem.Kind
	delay time.Duration // beyond that of the kind
	begin func() (repair func())
}

// faultSite has three nodes, and two links to another site.
type faultSite struct {
	*Cluster
	network     *Network
	there       *Node
	links       []*LinkProcess
	certificate CertificateFiles
	auditDir    string
}

func startFaultSite(t *testing.T) *faultSite {
	t.Helper()
	s := &faultSite{network: StartNetwork(t), there: StartNode(t), certificate: NewCertificate(t), auditDir: t.TempDir()}
	s.Cluster = StartCluster(t, 3, s.network.On(),
		WithArgs("--tls-cert", s.certificate.Cert, "--tls-key", s.certificate.Key,
			"--audit-log", filepath.Join(s.auditDir, "audit")))
	s.there.RequireTool(t, "appconfig", "set", "shop", TextFile(t, "same"))
	for _, n := range s.Nodes[:2] {
		link := StartLinkProcess(t, n, "", s.there.Addr(), "--follow-configs")
		link.Await(t, "linked ")
		s.links = append(s.links, link)
	}
	return s
}

// faults returns groups of faults. Those of one group hide each other, so only one of them is present at a time.
func (s *faultSite) faults(t *testing.T, random *rand.Rand) [][]plantedFault {
	t.Helper()
	moveAway := func(path string) func() func() {
		return func() func() {
			require.NoError(t, os.Rename(path, path+".away"))
			return func() { require.NoError(t, os.Rename(path+".away", path)) }
		}
	}
	refuse := func() func() {
		conn, svc := Connect(t, s.Nodes[random.IntN(3)].GRPCAddr()), Service{Name: "orders"}
		for range 3 { // fewer attempts are only a notice
			require.False(t, conn.Register(t, svc, Instance("127.0.0.1", 80, Fields{"clusterName": "a b"})).Success)
		}
		return func() { conn.Close() }
	}
	change := func() func() {
		s.Nodes[2].RequireTool(t, "appconfig", "set", "shop", TextFile(t, "changed here"))
		content := TextFile(t, strconv.Itoa(random.Int()))
		s.there.RequireTool(t, "appconfig", "set", "shop", content)
		return func() { s.Nodes[2].RequireTool(t, "appconfig", "set", "shop", content) }
	}
	freeze := func() func() {
		link := s.links[random.IntN(2)].Cmd.Process
		require.NoError(t, link.Signal(syscall.SIGSTOP))
		return func() { require.NoError(t, link.Signal(syscall.SIGCONT)) }
	}
	stop := func() func() {
		s.there.Stop(t)
		return func() { require.NoError(t, s.there.Start()) }
	}
	return [][]plantedFault{
		{{problem.CertificateUnread, 0, moveAway(s.certificate.Key)}, {problem.AuditUnopened, 0, moveAway(s.auditDir)}},
		{{problem.RegistrationInvalid, 0, refuse}},
		{
			{problem.LinkConfigChanged, 0, change},
			{problem.LinkSilent, 30 * time.Second, freeze},
			{problem.LinkSideDown, 15 * time.Second, stop},
		},
	}
}

// disturb restarts, kills or partitions a node, scans the ports of all, and waits until the cluster is safe.
func (s *faultSite) disturb(t *testing.T, round int, n *Node) {
	t.Helper()
	switch round % 3 {
	case 0:
		n.Restart(t)
	case 1:
		n.Kill(t)
		require.NoError(t, n.Start())
	default:
		s.network.Isolate(t, n, slices.DeleteFunc(slices.Clone(s.Nodes), func(o *Node) bool { return o == n })...)
		Pause(t, 12*time.Second)
		s.network.Heal(t)
	}
	for _, o := range s.Nodes {
		for _, offset := range []int{-1001, -1000, 0, 1000, 1001} {
			conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", net.JoinHostPort(o.Host, strconv.Itoa(o.Port+offset)))
			require.NoError(t, err)
			_, _ = conn.Write([]byte("HELP\r\n\r\n")) // the node may have closed the connection
			require.NoError(t, conn.Close())
		}
	}
	n.RequireTool(t, "status", "--wait", "2m")
}

var (
	gaugeLine   = regexp.MustCompile(`(?m)^rollcall_problems\{code="(.*)",severity="(?:failing|degraded|warning)"\} ([1-9].*)$`)
	problemLine = regexp.MustCompile(`level=(\w+) .* problem=([\w-]+)`)
)

// logged returns the codes whose last line since the start of a node is not their end.
func (s *faultSite) logged() map[string]int {
	open := make(map[string]int)
	for _, n := range s.Nodes {
		log, last := n.Logs(), make(map[string]string)
		for _, line := range problemLine.FindAllStringSubmatch(log[strings.LastIndex(log, "raft started"):], -1) {
			last[line[2]] = line[1]
		}
		for code, level := range last {
			if level != "INFO" && problemapi.SeverityOf(api.ProblemCode(code)) != api.SeverityNotice {
				open[code] = 1
			}
		}
	}
	return open
}

// agree requires one problem for each fault, and no other. It reads the gauges first, because status updates them.
func (s *faultSite) agree(t *testing.T, present []plantedFault) {
	t.Helper()
	want, delay := make(map[string]int), time.Duration(0)
	for _, f := range present {
		want[f.kind.Code], delay = 1, max(delay, f.delay+f.kind.Delay)
	}
	compare := func(where string, want, got map[string]int) error {
		if maps.Equal(want, got) {
			return nil
		}
		return fmt.Errorf("%s has %v, and the faults are %v", where, got, want)
	}
	Pause(t, delay+20*time.Second)
	var errs []error
	for _, n := range s.Nodes {
		gauge, rows := make(map[string]int), make(map[string]int)
		for _, line := range gaugeLine.FindAllStringSubmatch(n.Do(t, "GET", "/metrics", nil).Body, -1) {
			gauge[line[1]], _ = strconv.Atoi(line[2])
		}
		var o api.Overview
		out, _, code := n.Tool(t, "status", "-o", "json")
		require.NoError(t, json.Unmarshal([]byte(out), &o))
		require.Equal(t, min(len(o.Problems), 1), code)
		for _, p := range o.Problems {
			t.Log(n.Name, p.Code, p.Text)
			rows[string(p.Code)]++
		}
		errs = append(errs, compare("the gauge of "+n.Name, want, gauge), compare("status at "+n.Name, want, rows))
	}
	for code, line := range map[string]string{"link-failing": "does not answer", "link-incomplete": "shop in group"} {
		if want[code] > 0 { // a link prints its own faults
			require.Contains(t, s.links[0].Out.String(), line)
			delete(want, code)
		}
	}
	require.NoError(t, errors.Join(append(errs, compare("the log", want, s.logged()))...))
}

// TestConditions plants each fault at least once. ROLLCALL_TEST_SEED repeats the choices.
func TestConditions(t *testing.T) {
	OnlyAtFullSize(t)
	t.Parallel()
	random := rand.New(rand.NewPCG(TestSeed(t), 0))
	s := startFaultSite(t)
	groups := s.faults(t, random)
	for _, g := range groups {
		random.Shuffle(len(g), func(a, b int) { g[a], g[b] = g[b], g[a] })
	}
	for _, round := range random.Perm(3) {
		var present []plantedFault
		var repairs []func()
		for _, n := range random.Perm(len(groups)) {
			f := groups[n][round%len(groups[n])]
			t.Log("begin", f.kind.Name)
			present, repairs = append(present, f), append(repairs, f.begin())
		}
		s.agree(t, present)
		repairs[0]()
		s.agree(t, present[1:])
		for _, repair := range repairs[1:] {
			repair()
		}
		s.agree(t, nil)
		s.disturb(t, round, s.Nodes[random.IntN(3)])
		s.agree(t, nil)
	}
}
