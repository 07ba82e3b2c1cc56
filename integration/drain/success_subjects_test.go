package drain

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

const (
	claimClock = "15:04:05.000"
	// claimedIP is the address of the instances of a scene.
	claimedIP = "127.1.0.1"
)

// noCaches ends a drain with the last acknowledgement, so that no pause hides a false one.
const noCaches = "--settle=0s"

// drainable returns the number of instances that a service has for its claims.
func drainable() int {
	if FullSize() {
		return 150
	}
	return 40
}

// claimSubject is a service or a configuration, with its clients. Its claims are numbered, and made one at a time.
type claimSubject struct {
	command   string // drain, set, apply, gray or status
	name      string
	ip        string // of its instances, which no other service has. Claim number n drains port n.
	dir       string // has the file of a configuration
	witnesses []*witness
	random    *rand.Rand
	number    int
	proved    atomic.Int64 // start of the last successful claim, in Unix nanoseconds
	last      atomic.Value // the text of the last claim
}

func (s *claimSubject) isConfig() bool { return s.command != "drain" && s.command != "status" }

// outdated reports whether a client holds what the present claim says that nobody holds.
func (s *claimSubject) outdated(held []int) bool {
	if s.isConfig() {
		return held[0] < s.number
	}
	return slices.Contains(held, s.number)
}

func (s *claimSubject) instance(port int) Params {
	return Service{Name: s.name}.At(s.ip, port).With(Params{"ephemeral": "false"})
}

func writeInstance(node *Node, method string, p Params) error {
	r, err := node.TryRaw(method, V1Instance, p.Encode(), "")
	if err == nil && r.Status != http.StatusOK {
		err = fmt.Errorf("%s %v: status %d", method, p, r.Status)
	}
	return err
}

// addSubject creates a subject with two clients at each node, and waits until they hold it.
func (c *claimChecker) addSubject(t *testing.T, command string) *claimSubject {
	t.Helper()
	c.subjects++
	s := &claimSubject{command: command, name: fmt.Sprint(command, "-", c.subjects), dir: t.TempDir()}
	s.ip = fmt.Sprint("127.1.0.", c.subjects)
	s.random = rand.New(rand.NewPCG(c.random.Uint64(), 0))
	want := []int{0}
	if s.isConfig() {
		s.name += ".yaml"
		prepareClaims(t, c.Nodes[0], "appconfig", "set", s.name, s.writeFile(t))
	} else {
		want = []int{drainable() + 1} // is never drained by a claim
		for port := drainable(); port > 0 && command == "drain"; port-- {
			want = slices.Insert(want, 0, port)
		}
		prepareClaims(t, c.Nodes[0], "service", "set", s.name, "--create", "--kind", "persistent")
		prepareClaims(t, c.Nodes[0], "checks", "set", s.name, "--type", "none")
		for _, port := range want {
			awaitClaims(t, func() error { return writeInstance(c.Nodes[0], http.MethodPost, s.instance(port)) })
		}
	}
	for _, node := range c.Nodes {
		overGRPC, overHTTP := c.addWitness(t, s, "gRPC"), c.addWitness(t, s, "1.x")
		if s.isConfig() {
			c.clients.Go(func() { overGRPC.listenOverGRPC(t.Context(), node) })
			c.clients.Go(func() { overHTTP.longPoll(t.Context(), node) })
			continue
		}
		socket, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(overHTTP.ip)})
		require.NoError(t, err)
		c.clients.Go(func() { overGRPC.subscribeOverGRPC(t.Context(), node) })
		c.clients.Go(func() { overHTTP.subscribeOverUDP(t.Context(), node, socket) })
	}
	awaitClaims(t, func() error {
		for _, w := range s.witnesses {
			if got := w.testify(); !slices.Equal(got.held, want) {
				return fmt.Errorf("%s client of %s holds %v: %q", w.kind, s.name, got.held, got.log)
			}
		}
		return nil
	})
	return s
}

// addWitness gives each client an address of its own, because nodes tell long polls apart by nothing else.
func (c *claimChecker) addWitness(t *testing.T, s *claimSubject, kind string) *witness {
	t.Helper()
	w := &witness{kind: kind, ip: c.network.Address(TestHost - 1 - len(c.witnesses)), subject: s.name, nodes: c.Nodes}
	require.NoError(t, RunCommand("ip", "addr", "add", w.ip+"/24", "dev", fmt.Sprintf("rc%dx", c.network.Subnet)))
	s.witnesses, c.witnesses = append(s.witnesses, w), append(c.witnesses, w)
	return w
}

func (s *claimSubject) writeFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(s.dir, s.name)
	if err := os.WriteFile(path, []byte(VersionedContent(s.number)), 0o600); err != nil {
		t.Error(err)
	}
	return path
}

// claim is one run of a command.
type claim struct {
	began, ended time.Time
	code         int
	output       string
	text         string // for a report: command, times and output
}

func (c claim) err() error {
	if c.code != 0 {
		return errors.New(c.text)
	}
	return nil
}

// anyNode returns a running node, which may be frozen or partitioned.
func (c *claimChecker) anyNode(s *claimSubject) *Node {
	running := c.Running()
	return running[int(s.random.Uint32())%len(running)]
}

func (s *claimSubject) ask(t *testing.T, node *Node, args ...string) claim {
	t.Helper()
	result := runClaim(t, node, args...)
	s.last.Store(result.text)
	return result
}

func runClaim(t *testing.T, node *Node, args ...string) claim {
	t.Helper()
	began := time.Now()
	stdout, stderr, code := node.Tool(t, args...)
	ended := time.Now()
	text := fmt.Sprintf("`%s` at %s, from %s to %s, exit code %d:\n%s%s",
		strings.Join(args, " "), node.Name, began.Format(claimClock), ended.Format(claimClock), code, stdout, stderr)
	return claim{began, ended, code, stdout + stderr, text}
}

// claimChange makes the present change of a subject with --wait, and verifies a success against its clients.
func (c *claimChecker) claimChange(t *testing.T, s *claimSubject, wait time.Duration) claim {
	t.Helper()
	args := []string{"instance", "drain", s.name, s.ip + ":" + strconv.Itoa(s.number), noCaches}
	switch s.command {
	case "set":
		args = []string{"appconfig", "set", s.name, s.writeFile(t)}
	case "gray":
		args = []string{"appconfig", "gray", "set", s.name, s.writeFile(t), "--address", c.network.Address(0) + "/24"}
	case "apply":
		args = []string{"appconfig", "apply", filepath.Dir(s.writeFile(t)), "--force-conflicts"}
	}
	result := s.ask(t, c.anyNode(s), append(args, "--wait="+wait.String())...)
	if result.code != 0 {
		c.count(s.command + " incomplete")
		return result
	}
	evidence, excused := "", false
	for _, w := range s.witnesses {
		got := w.testify()
		switch {
		case !s.outdated(got.held):
		case !c.covers(result, got.visits):
			excused = true
		default:
			evidence += fmt.Sprintf("%s client %s has held the outdated state since %s:\n  %s\n",
				w.kind, w.ip, got.since.Format(claimClock), strings.Join(got.log, "\n  "))
		}
	}
	if excused && evidence == "" {
		c.count("excused: a client may have had no connection")
	}
	c.judge(t, s, result, evidence)
	return result
}

// claimStatus runs status, and verifies a success against the partitions. During an outage of the
// subject it also verifies it against the clients.
func (c *claimChecker) claimStatus(t *testing.T, s *claimSubject, node *Node, outage bool) claim {
	t.Helper()
	partitioned, empty := c.partitioned.Load(), outage && s.allEmpty()
	result := s.ask(t, node, "status")
	evidence := ""
	if partitioned != nil && partitioned == c.partitioned.Load() {
		c.count("status during a partition")
		evidence += *partitioned + "\n"
	}
	if empty && s.allEmpty() {
		c.count("status during an outage")
		evidence += "no subscriber of " + s.name + " has had an instance in traffic since before the call\n"
	}
	if result.code == 0 {
		c.judge(t, s, result, evidence)
	}
	return result
}

func (c *claimChecker) judge(t *testing.T, s *claimSubject, success claim, evidence string) {
	t.Helper()
	s.proved.Store(success.began.UnixNano())
	if evidence == "" {
		c.verified.Add(1)
		c.count(s.command + " verified")
		return
	}
	const reported = 3 // for each command
	if c.count(s.command+" FALSE") <= reported {
		t.Errorf("false success with seed %d: %s%s", c.seed, success.text, evidence)
	}
}

func (s *claimSubject) allEmpty() bool {
	return !slices.ContainsFunc(s.witnesses, func(w *witness) bool { return len(w.testify().held) > 0 })
}

// outageCause is a request that takes the only instance of a service out of traffic.
type outageCause struct {
	method string
	params Params
}

func outageCauses() []outageCause {
	return []outageCause{{http.MethodDelete, nil}, {http.MethodPut, Params{"enabled": "false"}}, {http.MethodPut, Params{"weight": "0"}}}
}

// claimOutage runs status while the subject has no instance in traffic. It waits at most the given time
// for the clients to learn that.
func (c *claimChecker) claimOutage(t *testing.T, s *claimSubject, cause outageCause, wait time.Duration) {
	t.Helper()
	write := func(node *Node, method string, p Params) bool {
		return writeInstance(node, method, s.instance(drainable()+1).With(p)) == nil
	}
	node := c.anyNode(s) // another one may not have the write yet
	if write(node, cause.method, cause.params) {
		for end := time.Now().Add(wait); !s.allEmpty() && time.Now().Before(end); {
			Pause(t, 20*time.Millisecond)
		}
		c.claimStatus(t, s, node, true)
	}
	for end := time.Now().Add(claimPatience); t.Context().Err() == nil &&
		time.Now().Before(end); Pause(t, 200*time.Millisecond) {
		node = c.anyNode(s)
		if write(node, http.MethodPost, nil) && write(node, http.MethodPut, Params{"enabled": "true", "weight": "1"}) {
			return
		}
	}
}

// keepClaiming makes claims about a subject until ctx ends. After a failure it repeats the command or goes on.
func (c *claimChecker) keepClaiming(ctx context.Context, t *testing.T, s *claimSubject) {
	t.Helper()
	waits := []time.Duration{2 * time.Second, 8 * time.Second, 25 * time.Second}
	for failed := false; ctx.Err() == nil; sleepUnlessDone(ctx, time.Duration(s.random.Int64N(int64(3*time.Second)))) {
		choice, repeat := s.random.IntN(len(waits)), s.random.IntN(2) == 0
		switch {
		case s.command != "status":
			if !failed || !repeat {
				s.number = min(s.number+1, drainable())
			}
			failed = c.claimChange(t, s, waits[choice]).code != 0
		case choice == 0:
			causes := outageCauses()
			c.claimOutage(t, s, causes[s.random.IntN(len(causes))], time.Second)
		default:
			c.claimStatus(t, s, c.anyNode(s), false)
		}
	}
}

// claimWithoutFault makes the claims of a cluster without faults, and returns the last one that must succeed.
func (c *claimChecker) claimWithoutFault(t *testing.T, s *claimSubject) (result claim) {
	t.Helper()
	if s.command != "status" {
		s.number = min(s.number+1, drainable())
		return c.claimChange(t, s, claimPatience)
	}
	for _, cause := range outageCauses() {
		result = c.awaitStatus(t, s) // so that the outage is the only problem
		c.claimOutage(t, s, cause, claimPatience)
	}
	return result
}

func (c *claimChecker) awaitStatus(t *testing.T, s *claimSubject) claim {
	t.Helper()
	for end := time.Now().Add(claimPatience); ; Pause(t, 500*time.Millisecond) {
		if result := c.claimStatus(t, s, c.anyNode(s), false); result.code == 0 || time.Now().After(end) {
			return result
		}
	}
}
