package simulation

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
)

// simulatedEnv has the name of the test that this process simulates.
const simulatedEnv = "ROLLCALL_TEST_SIMULATED"

//nolint:gochecknoglobals // both belong to the process
var (
	current *Network
	slots   = make(chan struct{}, runtime.NumCPU()) // for the simulations that run at once
)

// Active reports whether this process was started to run one simulated test.
func Active() bool { return os.Getenv(simulatedEnv) != "" }

// Current returns the network of the running simulation.
func Current() *Network { return current }

// Run runs a parallel test in a bubble of package testing/synctest, on a network of its own.
//
// The test must open its sockets with package socket, and cannot have subtests. The clock stands still while a
// goroutine waits for a mutex, so none may be held during a request.
//
// Each simulation has a process of its own, because libraries keep timers and channels in global variables. So
// whatever precedes the call runs twice.
func Run(t *testing.T, test func(*testing.T)) {
	t.Helper()
	run(t, test, func() {}, os.Args[0])
}

// RunAtLowPriority is [Run] for packages whose other tests have real deadlines. The simulation starts when admit
// returns.
func RunAtLowPriority(t *testing.T, test func(*testing.T), admit func()) {
	t.Helper()
	run(t, test, admit, "nice", os.Args[0])
}

func run(t *testing.T, test func(*testing.T), admit func(), program string, args ...string) {
	t.Helper()
	t.Parallel()
	if os.Getenv(simulatedEnv) == t.Name() {
		runBubble(t, test)
		return
	}
	slots <- struct{}{}
	defer func() { <-slots }()
	admit()
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	if deadline, ok := t.Deadline(); ok { // the process must not outlive this one, and its stacks must be printed
		args = append(args, "-test.timeout", (time.Until(deadline) / 10 * 9).String())
	}
	if testing.Short() {
		args = append(args, "-test.short")
	}
	cmd := exec.CommandContext(t.Context(), program, append(args, "-test.v", "-test.run", only)...)
	// With GOGC, nodes leave the garbage collector alone.
	cmd.Env = append(os.Environ(), simulatedEnv+"="+t.Name(), "GOGC=400", "GOMAXPROCS=1", "TMPDIR="+dataDir(t))
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "--- PASS: "+t.Name()+" ")
	if testing.Verbose() {
		t.Logf("%s", out)
	}
}

func runBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	runtime.GOMAXPROCS(1)                                  // TestMain may have raised it
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // starts the goroutine of signals outside the bubble
	current = newNetwork()
	socket.Simulate(current)
	http.DefaultTransport = &http.Transport{DialContext: socket.Dial}
	go detectStandstill(t.Context())
	defer func() {
		// Killed nodes leave goroutines behind, which end with the process. TestMain can still look for leaks.
		if p := recover(); p != nil && !strings.Contains(fmt.Sprint(p), "main bubble goroutine has exited") {
			panic(p)
		}
	}()
	// Timelines and rates count by the minute, so a test must not depend on the second at which it is started.
	start := time.Now().Truncate(time.Minute).Add(time.Minute)
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(start))                 // a bubble begins in the year 2000
		t.Cleanup(func() { <-time.After(time.Second) }) // clients see their connections end
		test(t)
	})
}

// detectStandstill ends the process with all stacks if nothing in the bubble can run, and its clock cannot advance.
func detectStandstill(ctx context.Context) {
	// A goroutine that helps the garbage collector is not shown as a part of its bubble.
	active := regexp.MustCompile(`\[(runnable|GC |preempted|syscall[^\]]*synctest bubble)`)
	var stacks []byte
	for unchanged := 0; unchanged < 3; unchanged++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(5 * time.Second):
		}
		previous := stacks
		stacks = make([]byte, 16<<20)
		stacks = stacks[:runtime.Stack(stacks, true)]
		if !bytes.Equal(stacks, previous) || active.Match(stacks) || !bytes.Contains(stacks, []byte("synctest bubble")) {
			unchanged = 0
		}
	}
	fmt.Fprintf(os.Stderr, "the simulation stands still: look for goroutines that are not durably blocked\n%s", stacks)
	os.Exit(1)
}
