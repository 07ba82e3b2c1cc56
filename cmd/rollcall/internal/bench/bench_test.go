package bench

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

// TestMain also runs the bare server, in a process of its own.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == LimitCommand {
		if err := ServeLimit(os.Args[2], os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// soon is the time limit for conditions that a test waits for, on a busy machine as well.
const soon = time.Minute

// node starts a node on free ports.
func node(t *testing.T) (addr string) {
	t.Helper()
	cfg := server.DefaultConfig()
	cfg.Auth = "observe" // the tests read metrics
	cfg.DataDir, cfg.Bind = t.TempDir(), "127.0.0.1"
	var n *server.Node
	require.Eventually(t, func() bool {
		cfg.Port = 12000 + rand.IntN(8000)
		var err error
		n, err = server.New(cfg, "test", problem.NewReporter(nil))
		return err == nil
	}, soon, time.Millisecond)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	require.Eventually(t, func() bool { return n.Ready() == nil }, soon, 10*time.Millisecond)
	return n.HTTPAddr()
}

func short(addr, scenario string) Config {
	cfg := DefaultConfig()
	cfg.Servers, cfg.Scenario, cfg.Connections, cfg.Workers = []string{addr}, scenario, 4, 2
	cfg.Subscribers, cfg.Slow = 5, 1
	cfg.Duration, cfg.WarmUp = 500*time.Millisecond, 50*time.Millisecond
	cfg.PID = os.Getpid()
	return cfg
}

// run repeats a measurement until every server has answered a call. On a busy machine none may be
// answered in the duration of one.
func run(t *testing.T, cfg Config) *Result {
	t.Helper()
	for began := time.Now(); ; {
		r, err := Run(t.Context(), cfg)
		if err == nil && fewest(r) > 0 {
			return r
		}
		require.Less(t, time.Since(began), soon, "%v", err)
	}
}

// fewest returns the smallest number of calls at one of the servers.
func fewest(r *Result) int64 {
	n := r.Calls
	for _, o := range append(r.Beside, r.Limit) {
		if o != nil {
			n = min(n, o.Calls)
		}
	}
	return n
}

func TestRun_EveryScenario(t *testing.T) {
	t.Parallel()
	addr := node(t)
	for _, s := range Scenarios() {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			cfg := short(addr, s.Name)
			if !s.limit || s.unpaced { // one change each second
				cfg.Duration = 1500 * time.Millisecond
			}
			r := run(t, cfg)
			require.Zero(t, r.Errors, r.Error)
			require.Positive(t, r.Rate)
			for _, x := range r.Times {
				require.Positive(t, x.P50, x.What)
				require.LessOrEqual(t, x.P50, x.P99, x.What)
				require.LessOrEqual(t, x.P99, x.Max*1.01, x.What)
			}
		})
	}
}

func TestRun_Limits(t *testing.T) {
	t.Parallel()
	addr := node(t)
	for _, name := range []string{"query", "list", "persistent", "grpc-persistent"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := short(addr, name)
			cfg.Limits = true
			r := run(t, cfg)
			require.Zero(t, r.Limit.Errors, r.Limit.Error)
			require.InDelta(t, r.Rate/r.Limit.Rate, r.Ratio, 1e-9)
			require.Equal(t, strings.Contains(name, "persistent"), r.Syncs > 0)
		})
	}
}

// Long lists are compressed, short ones are not.
func TestRun_FanoutLimitSendsTheSameBytes(t *testing.T) {
	t.Parallel()
	for _, instances := range []int{1, 50} {
		cfg := short(node(t), "fanout")
		cfg.Limits, cfg.Slow, cfg.Instances = true, 0, instances
		r := run(t, cfg)
		require.Equal(t, r.Calls*int64(cfg.Subscribers), r.Pushes)
		require.Equal(t, r.Pushes, r.Limit.Pushes)
		require.InEpsilon(t, r.PushBytes, r.Limit.PushBytes, 0.02)
		for _, x := range []*Result{r, r.Limit} {
			require.Equal(t, instances > 1, x.WireBytes < x.PushBytes, x.Scenario)
		}
	}
}

// A node keeps the instances of an earlier run for a moment.
func TestFanout_EachRunHasItsOwnService(t *testing.T) {
	t.Parallel()
	cfg := short(node(t), "fanout")
	var sizes []int
	for _, cfg.Instances = range []int{50, 10} {
		a, err := newAudience(t.Context(), cfg)
		require.NoError(t, err)
		t.Cleanup(a.close)
		_, err = a.sample(t.Context())
		require.NoError(t, err)
		sizes = append(sizes, len(a.push()))
	}
	require.Less(t, sizes[1], sizes[0]/4)
}

func TestRun_Beside(t *testing.T) {
	t.Parallel()
	addr, other := node(t), node(t)
	for _, name := range []string{"query", "fill"} {
		cfg := short(addr, name)
		cfg.Beside = []string{other}
		cfg.Limits = name == "query"
		r := run(t, cfg)
		require.Equal(t, []string{addr}, r.Servers)
		require.Len(t, r.Beside, 1)
		beside := r.Beside[0]
		require.Equal(t, []string{other}, beside.Servers)
		require.Zero(t, beside.RSS, "its process is unknown")
		if name == "query" {
			require.InDelta(t, r.Rate/beside.Rate, beside.Ratio, 1e-9)
			require.InDelta(t, r.Rate/r.Limit.Rate, r.Ratio, 1e-9)
		}
	}
	cfg := short(addr, "query")
	cfg.Beside = []string{"127.0.0.1:1"}
	_, err := Run(t.Context(), cfg)
	require.ErrorContains(t, err, "connect to 127.0.0.1:1")
	cfg.Scenario = "fill" // has a result for the first server
	r, err := Run(t.Context(), cfg)
	require.NoError(t, err)
	require.Positive(t, r.Calls)
	require.Contains(t, r.Beside[0].Error, "connect to 127.0.0.1:1")
}

// JSON has no infinity.
func TestRatio(t *testing.T) {
	t.Parallel()
	require.InDelta(t, 0.5, ratio(100, 200), 1e-9)
	require.Zero(t, ratio(100, 0))
}

// The instances and subscriptions exist until the end of the measurement.
func TestRun_FillsTheServer(t *testing.T) {
	t.Parallel()
	addr := node(t)
	cfg := short(addr, "fill")
	cfg.Instances, cfg.Subscribers = 105, 30
	result := run(t, cfg)
	require.EqualValues(t, 11, result.Calls, "the last service has five")
	require.Positive(t, result.RSS)

	cfg.Duration = time.Hour
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		_, err := Run(ctx, cfg)
		done <- err
	}()
	metric := func(name string) (value string) {
		r, err := http.Get("http://" + addr + "/metrics") //nolint:noctx // in a test
		require.NoError(t, err)
		defer func() { _ = r.Body.Close() }()
		lines := bufio.NewScanner(r.Body)
		for lines.Scan() {
			if text, found := strings.CutPrefix(lines.Text(), name+" "); found {
				return text
			}
		}
		return ""
	}
	require.Eventually(t, func() bool {
		return metric("rollcall_instances") == "105" && metric("rollcall_subscriptions") == "30"
	}, soon, 20*time.Millisecond)
	cancel()
	require.ErrorIs(t, <-done, context.Canceled)
}

func TestRun_Rate(t *testing.T) {
	t.Parallel()
	cfg := short(node(t), "query")
	cfg.Rate = 100
	require.LessOrEqual(t, run(t, cfg).Calls, int64(60), "not above the rate")
}

func TestRun_PropagationAtARate(t *testing.T) {
	t.Parallel()
	cfg := short(node(t), "propagation")
	cfg.Rate, cfg.Duration = 50, 2*time.Second
	r := run(t, cfg)
	require.Zero(t, r.Errors, r.Error)
	require.LessOrEqual(t, r.Calls, int64(125))
	require.Equal(t, "call to push", r.Times[0].What)
}

func TestRun_ErrorsAreCounted(t *testing.T) {
	t.Parallel()
	cfg := short(node(t), "http-register")
	taken := url.Values{"serviceName": {"bench-true-1"}, "ip": {"10.0.0.1"}, "port": {"80"}, "ephemeral": {"false"}}
	r, err := http.PostForm("http://"+cfg.Servers[0]+instancePath, taken) //nolint:noctx // in a test
	require.NoError(t, err)
	require.NoError(t, r.Body.Close())
	require.Equal(t, http.StatusOK, r.StatusCode)
	result := run(t, cfg)
	require.Positive(t, result.Errors, "the service has persistent instances")
	require.Contains(t, result.Error, "is persistent service")
}

func TestRun_Unreachable(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"query", "list", "fanout"} {
		_, err := Run(t.Context(), short("127.0.0.1:1", name))
		require.ErrorContains(t, err, "connection refused")
		require.Less(t, len(err.Error()), 500, "one of many equal errors")
	}
}

func TestRun_EndsWithItsContext(t *testing.T) {
	t.Parallel()
	cfg := short(node(t), "query")
	cfg.Duration = time.Minute
	for _, after := range []time.Duration{0, 300 * time.Millisecond} { // while it connects, and later
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(after, cancel)
		_, err := Run(ctx, cfg)
		require.ErrorIs(t, err, context.Canceled, after)
	}
}

func TestConfig_Validate_MissingProcess_IsRefusedWhereItCanBeSeen(t *testing.T) {
	t.Parallel()
	cfg := DefaultConfig()
	cfg.PID = math.MaxInt32 // above the largest id of Linux
	require.Equal(t, runtime.GOOS == "linux", cfg.Validate() != nil)
}

func TestConfig_Validate(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*Config){
		`scenario is "x": it must be one of register, `: func(c *Config) { c.Scenario = "x" },
		"connections is 0":    func(c *Config) { c.Connections = 0 },
		"workers is 0":        func(c *Config) { c.Workers = 0 },
		"instances is 0":      func(c *Config) { c.Instances = 0 },
		"subscribers is 0":    func(c *Config) { c.Subscribers = 0 },
		"rate is -1":          func(c *Config) { c.Rate = -1 },
		"duration is 0s":      func(c *Config) { c.Duration = 0 },
		"warm-up is -1ns":     func(c *Config) { c.WarmUp = -1 },
		"pid is -7: ":         func(c *Config) { c.PID = -7 },
		"beside-pid is -7: ":  func(c *Config) { c.Beside, c.BesidePIDs = []string{"127.0.0.1"}, []int{-7} },
		"servers are missing": func(c *Config) { c.Servers = nil },
		"has no bare server":  func(c *Config) { c.Scenario, c.Limits = "rollout", true },
		"remove --slow":       func(c *Config) { c.Scenario, c.Limits, c.Slow = "fanout", true, 1 },
		"rate is 5: scenario": func(c *Config) { c.Scenario, c.Rate = "fanout", 5 },
	} {
		cfg := DefaultConfig()
		change(&cfg)
		require.ErrorContains(t, cfg.Validate(), want)
	}
	require.NoError(t, DefaultConfig().Validate())
	_, err := Run(t.Context(), Config{})
	require.Equal(t, 7, strings.Count(err.Error(), "\n")+1, err.Error())
}
