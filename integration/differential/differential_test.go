package differential

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// trial is one case: a variant of a call with its own names.
type trial struct {
	call
	variant
	exists bool // the request finds what prepare creates
	inForm bool
	fill   func(string) string // replaces the placeholders of values
}

// run is what the calls of a test share.
type run struct {
	nacos, ours   *integration.Node
	seed          uint64
	id            string // makes the names differ from those of other runs
	names, trials atomic.Int64
	writes        sync.Mutex // see server

	mu    sync.Mutex
	found map[string]int // differences by the subject of their kind
}

func TestNacos(t *testing.T) {
	host, text, err := net.SplitHostPort(os.Getenv("ROLLCALL_TEST_NACOS"))
	if os.Getenv("ROLLCALL_TEST_NACOS") == "" {
		t.Skip("SKIP: set ROLLCALL_TEST_NACOS to HOST:PORT of a Nacos 2.5.1; see the documentation of this package")
	}
	require.NoError(t, err, "ROLLCALL_TEST_NACOS")
	port, err := strconv.Atoi(text)
	require.NoError(t, err, "ROLLCALL_TEST_NACOS")
	now := strconv.FormatInt(time.Now().Unix(), 10)
	r := &run{nacos: integration.NodeAt(host, port), id: now, found: make(map[string]int)}
	r.seed, err = strconv.ParseUint(cmp.Or(os.Getenv("ROLLCALL_TEST_SEED"), now), 10, 64)
	require.NoError(t, err, "ROLLCALL_TEST_SEED")
	t.Logf("seed %d: repeat with ROLLCALL_TEST_SEED=%[1]d", r.seed)
	t.Cleanup(integration.RemoveBinary)
	r.ours = integration.StartNode(t, integration.WithArgs("--auth", "observe", "--empty-service-expiry", "1h", "--detect", "1m"))
	for _, n := range []*integration.Node{r.nacos, r.ours} {
		for _, request := range []string{
			"PUT v1/ns/operator/switches?entry=check&value=false",
			"POST v1/console/namespaces?customNamespaceId=ns{run}&namespaceName=ns{run}",
			"POST v1/cs/configs?tenant=ns{run}&group=grp&dataId=source{run}&content=text: cloned&type=yaml&desc=cloned&appName=cloned",
			"POST v1/cs/configs?tenant=Ns{run}&group=grp&dataId=any&content=any", // namespaces that were not created
			"POST v1/cs/configs?tenant=NS{run}&group=grp&dataId=any&content=any",
		} {
			got := server{Node: n}.do(t, &trial{fill: r.filler(0)}, request)
			require.True(t, succeeded(got), "%s: %s", request, got.Body)
		}
	}

	t.Run("minute", r.compareMinutes)
	calls := append(httpCalls(t, r.ours), grpcCalls(t)...)
	for _, phase := range []string{"reads", "writes"} { // some writes leave data that break the lists of Nacos
		t.Run(phase, func(t *testing.T) {
			for n, c := range calls {
				if c.is(reads) == (phase == "reads") {
					t.Run(strings.ReplaceAll(c.String(), "/", "."), func(t *testing.T) {
						t.Parallel()
						r.compare(t, c, rand.New(rand.NewPCG(r.seed, uint64(n))))
					})
				}
			}
		})
	}
	t.Logf("%d calls, %d cases", len(calls), r.trials.Load())
	for _, k := range accepted() {
		t.Logf("%4d %s", r.found[k.subject], k.subject)
		if r.found[k.subject] == 0 && !strings.Contains(flag.Lookup("test.run").Value.String(), "/") {
			t.Errorf("%q no longer occurs: remove it here and from docs/contribute/protocol/differences.md", k.subject)
		}
	}
}

// filler returns the replacement of the placeholders for a new case.
func (r *run) filler(digit int) func(string) string {
	number := fmt.Sprintf("%s%05d", r.id, r.names.Add(1))
	return strings.NewReplacer("##", "##", "#false", "#false", "#", number, "{run}", r.id, "{n}", strconv.Itoa(digit)).Replace
}

// trialsOf returns the cases of a call. The cases of a read share their data, which the first one prepares.
func (r *run) trialsOf(c call, random *rand.Rand) (out []*trial) {
	shuffled := slices.Clone(c.params)
	random.Shuffle(len(shuffled), func(a, b int) { shuffled[a], shuffled[b] = shuffled[b], shuffled[a] })
	plain := variant{name: "nothing", change: "changed", params: shuffled}
	add := func(v variant, exists bool) {
		next := &trial{c, v, exists, random.IntN(2) == 0, r.filler(1 + random.IntN(9))}
		if fill := next.fill; c.is(`^ServiceListRequest`) { // other calls fill the usual group at different times
			next.fill = func(text string) string { return strings.ReplaceAll(fill(text), "grp", "listed") }
		}
		out = append(out, next)
	}
	add(plain, true)
	add(plain, false)
	for _, v := range vary(c.path, shuffled, recaser(random)) {
		add(v, true)
		if c.is(reads) {
			out[len(out)-1].fill = out[0].fill
		} else if c.is(`^POST|/beat| register|Publish`) {
			add(v, false)
		}
	}
	rest := out[2:]
	random.Shuffle(len(rest), func(a, b int) { rest[a], rest[b] = rest[b], rest[a] })
	return out
}

// reads is the pattern of the calls that store nothing.
const reads = `^GET|/statuses|/listener|login|(Check|Setup|Query|List|Listen)Request|^Subscribe`

// compare sends all cases of a call to both servers, and reports each difference that is not accepted.
func (r *run) compare(t *testing.T, c call, random *rand.Rand) {
	t.Helper()
	trials := r.trialsOf(c, random)
	r.trials.Add(int64(len(trials)))
	withData := trials
	if c.is(reads) {
		withData = trials[:2]
	}
	var answers [2][]answer
	var states [2][]state
	for side, s := range []server{{Node: r.nacos, writes: &r.writes}, {Node: r.ours}} {
		delayed := s.Node == r.nacos && c.is(aboutServices+"|"+aboutConfigs)
		connect := func() {
			if c.method == "" && (s.conn == nil || !s.conn.Alive()) { // a busy server may close an idle one
				s.conn = integration.Connect(t, s.GRPCAddr(), unknownClient())
			}
		}
		connect()
		for _, one := range withData {
			if one.exists {
				s.prepare(t, one)
			}
		}
		before := s.stable(t, withData[:1], delayed)
		if c.is(aboutServices + "|" + aboutConfigs + "|" + aboutNamespaces + "|" + aboutUsers) {
			require.NotEmpty(t, before[0], "the prepared state is not read")
		}
		connect()
		for _, one := range trials {
			answers[side] = append(answers[side], s.send(t, one))
		}
		states[side] = append(s.stable(t, withData, delayed), make([]state, len(trials)-len(withData))...)
	}
	for n, one := range trials {
		theirs, ours := answers[0][n], answers[1][n]
		found := differences(states[0][n], states[1][n])
		maps.Copy(found, differences(theirs.shown, ours.shown))
		if theirs.ok != ours.ok { // the states differ in consequence
			found = map[string]string{map[bool]string{true: "only Nacos succeeds", false: "only Rollcall succeeds"}[theirs.ok]: fmt.Sprint(found)}
		}
		for what, details := range found {
			line := fmt.Sprintf("%s [%s] %s %s: %s", c, map[bool]string{true: "exists", false: "new"}[one.exists], one.name, one.change, what)
			if !r.accept(line) {
				t.Errorf("%s\n\tNacos: %.200q\n\tRollcall: %.200q\n\t%s", line, theirs.text, ours.text, details)
			}
		}
	}
}

// stable returns the states of cases. If the server applies writes with a delay, it reads until a pause changes nothing.
func (s server) stable(t *testing.T, trials []*trial, delayed bool) []state {
	t.Helper()
	var last []state
	for range 20 {
		if delayed {
			<-time.After(time.Second) // twice the delay of Nacos
		}
		var now []state
		for _, c := range trials {
			now = append(now, s.read(t, c))
		}
		if !delayed || slices.EqualFunc(last, now, maps.Equal) {
			return now
		}
		last = now
	}
	require.FailNow(t, "the state does not become stable")
	return nil
}

// differences returns the values of the fields in which two states differ. An object that only Nacos has is
// -kind, and one that only Rollcall has is +kind.
func differences(theirs, ours state) map[string]string {
	found := make(map[string]string)
	for _, key := range slices.Concat(slices.Collect(maps.Keys(theirs)), slices.Collect(maps.Keys(ours))) {
		name, location, _ := strings.Cut(key, " ")
		kind, _, isField := strings.Cut(name, ".")
		switch whole := kind + " " + location; {
		case theirs[key] == ours[key], isField && theirs[whole] != ours[whole]:
			continue
		case ours[whole] == "":
			name = "-" + name
		case theirs[whole] == "":
			name = "+" + name
		}
		found[name] = fmt.Sprintf("%s: %q in Nacos, %q in Rollcall", location, theirs[key], ours[key])
	}
	return found
}

// accept counts a difference for the first kind that matches it, and reports whether there is one.
func (r *run) accept(line string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, k := range accepted() {
		if slices.ContainsFunc(k.patterns, func(p string) bool { return regexp.MustCompile(p).MatchString(line) }) {
			r.found[k.subject]++
			return true
		}
	}
	return false
}

func TestAccepted_AreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/contribute/protocol/differences.md")
	require.NoError(t, err)
	for _, k := range accepted() {
		require.Contains(t, string(page), "\n| "+k.subject+" |")
	}
}
