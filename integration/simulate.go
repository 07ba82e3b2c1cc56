package integration

import (
	"bytes"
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

	"rollcall/integration/internal/simnet"
	"rollcall/internal/program"
	"rollcall/internal/socket"
)

// simulatedEnv has the name of the test that this process simulates.
const simulatedEnv = "ROLLCALL_TEST_SIMULATED"

//nolint:gochecknoglobals // both belong to the process
var (
	simulation  *simnet.Network                         // nil: nodes are processes
	simulations = make(chan struct{}, runtime.NumCPU()) // that run at once
)

// Simulate runs a parallel test on simulated time and a simulated network. Its nodes and commands are the program
// itself, called in the process of the test. Waiting costs almost nothing, and a busy machine changes no result.
//
// The test must open its sockets with package socket, and cannot have subtests or pause a node. The clock stands
// still while a goroutine waits for a mutex, so none may be held during a request. The test binary must import
// rollcall/cmd/rollcall/inprocess. With ROLLCALL_TEST_PROCESSES=1, the test uses real processes instead.
//
// Each simulation has a process of its own, because libraries keep timers and channels in global variables. So
// whatever precedes the call runs twice.
func Simulate(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	switch {
	case os.Getenv("ROLLCALL_TEST_PROCESSES") == "1":
		test(t)
	case os.Getenv(simulatedEnv) == t.Name():
		runBubble(t, test)
	default:
		runAgain(t)
	}
}

// runAgain runs the test in a new process. That has no real deadlines, so it gives way to all others.
func runAgain(t *testing.T) {
	t.Helper()
	simulations <- struct{}{}
	defer func() { <-simulations }()
	only := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := exec.CommandContext(t.Context(), "nice", os.Args[0], "-test.v", "-test.run", only)
	// With GOGC, nodes leave the garbage collector alone.
	cmd.Env = append(os.Environ(), simulatedEnv+"="+t.Name(), "GOGC=400", "TMPDIR="+t.TempDir())
	cmd.SysProcAttr = childAttr()
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "--- PASS: "+t.Name()+" ")
	logCost(t, cpuTimeOf(cmd))
}

func runBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	require.NotNil(t, program.Run, "import rollcall/cmd/rollcall/inprocess")
	runtime.GOMAXPROCS(1)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // starts the goroutine of signals outside the bubble
	simulation = simnet.New()
	socket.Simulate(simulation)
	http.DefaultTransport = &http.Transport{DialContext: socket.Dial}
	go detectStandstill()
	defer func() {
		// Killed nodes and idle connections leave goroutines behind, which end with the process.
		if p := recover(); p != nil && !strings.Contains(fmt.Sprint(p), "main bubble goroutine has exited") {
			panic(p)
		}
	}()
	now := time.Now()
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(now)) // a bubble begins in the year 2000
		test(t)
	})
}

// detectStandstill ends the process with all stacks if nothing in the bubble can run, and its clock cannot advance.
func detectStandstill() {
	// A goroutine that helps the garbage collector is not shown as a part of its bubble.
	active := regexp.MustCompile(`\[(runnable|GC |preempted|syscall[^\]]*synctest bubble)`)
	var stacks []byte
	for unchanged := 0; unchanged < 3; unchanged++ {
		<-time.After(10 * time.Second)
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

// Simulating reports whether this process runs one test of [Simulate].
func Simulating() bool { return os.Getenv(simulatedEnv) != "" }
