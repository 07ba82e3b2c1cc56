package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"rollcall/internal/address"
)

// Config is the configuration of a measurement. Start from [DefaultConfig].
type Config struct {
	Servers     []string // host:port of HTTP; gRPC uses port + 1000
	Beside      []string // other servers, each measured in turn with the first ones
	Scenario    string   // see [Scenarios]
	Connections int      // over gRPC, or workers over HTTP
	Workers     int      // concurrent calls on one gRPC connection
	Instances   int      // of the service; scenario fill: in total
	Subscribers int      // scenarios fanout, rollout and config-notify; scenario fill: subscriptions
	Slow        int      // scenario fanout: additional subscribers that read nothing
	Rate        int      // calls per second of all workers; 0: unlimited; scenario propagation: one change at a time
	Duration    time.Duration
	WarmUp      time.Duration
	PID         int   // of the server on this machine, to measure its CPU time and memory; 0: none
	BesidePIDs  []int // of the other servers, in their order
	Limits      bool  // also measure a bare server
	Progress    io.Writer
}

// DefaultConfig returns a configuration for registrations at a server on this machine.
func DefaultConfig() Config {
	return Config{
		Servers: []string{"127.0.0.1:8848"}, Scenario: "register",
		Connections: 200, Workers: 1, Instances: 10, Subscribers: 500,
		Duration: 10 * time.Second, WarmUp: 2 * time.Second, Progress: io.Discard,
	}
}

// Validate returns an error that names each invalid value.
func (c Config) Validate() error {
	var errs []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	if s := find(c.Scenario); s == nil {
		var names []string
		for _, x := range Scenarios() {
			names = append(names, x.Name)
		}
		errs = append(errs, fmt.Errorf("scenario is %q: it must be one of %s", c.Scenario, strings.Join(names, ", ")))
	} else {
		check(!c.Limits || s.limit, "limits: scenario %s has no bare server; remove --limits", c.Scenario)
		check(!c.Limits || !s.unpaced || c.Slow == 0, "slow is %d: the bare server would wait for these subscribers; remove --slow or --limits", c.Slow)
		check(c.Rate == 0 || !s.unpaced, "rate is %d: scenario %s does not support it; remove --rate", c.Rate, c.Scenario)
	}
	check(len(c.Servers) > 0, "servers are missing: set host:port")
	for _, servers := range [][]string{c.Servers, c.Beside} {
		for n, server := range servers {
			token, plain := splitToken(server)
			_, err := address.Parse(plain)
			if token == "" && strings.Contains(strings.Join(servers[n:], ""), "@") { // it may be the start of a credential
				check(err == nil, "server %d of the list is invalid: it must be [TOKEN@]host:port, and a token has no comma", n+1)
			} else {
				check(err == nil, "server is %v", err)
			}
		}
	}
	check(c.Connections > 0, "connections is %d: it must be above zero", c.Connections)
	check(c.Workers > 0, "workers is %d: it must be above zero", c.Workers)
	most := 100_000
	if c.Scenario == scenarioFill {
		most = 10_000_000
	}
	check(c.Instances > 0 && c.Instances <= most, "instances is %d: it must be from 1 to %d", c.Instances, most)
	check(c.Subscribers > 0, "subscribers is %d: it must be above zero", c.Subscribers)
	check(c.Slow >= 0 && c.Rate >= 0, "slow is %d and rate is %d: they must not be negative", c.Slow, c.Rate)
	check(c.Duration > 0, "duration is %v: it must be above zero", c.Duration)
	check(c.WarmUp >= 0, "warm-up is %v: it must not be negative", c.WarmUp)
	checkProcess := func(flag string, pid int) {
		_, rss := processUsage(pid)
		found := rss > 0 || runtime.GOOS != "linux" // other systems run the measurement without the figures of a process
		check(pid == 0 || pid > 0 && found, "%s is %d: it must be a process that runs on this machine; correct it or remove --%[1]s", flag, pid)
	}
	checkProcess("pid", c.PID)
	for _, pid := range c.BesidePIDs {
		checkProcess("beside-pid", pid)
	}
	return errors.Join(errs...)
}

// Scenario is one kind of load.
type Scenario struct {
	Name string
	Does string

	limit   bool // a bare server can answer the same calls
	unpaced bool // does not support a rate
	run     func(ctx context.Context, cfg Config) (*Result, error)
}

// Scenarios returns all scenarios in the order of the help text.
func Scenarios() []Scenario {
	calls := func(name, does string, make preparation) Scenario {
		return Scenario{Name: name, Does: does, limit: true, run: inTurns(make)}
	}
	return []Scenario{
		calls("register", "gRPC registrations that change the instance", registerLoad(true)),
		calls("reregister", "gRPC registrations that change nothing", registerLoad(false)),
		calls("churn", "gRPC registrations and deregistrations alternately", churnLoad),
		calls("query", "gRPC queries of a service", queryLoad),
		calls("subscribe", "gRPC subscriptions and unsubscriptions alternately", subscribeLoad),
		calls("http-register", "HTTP registrations", httpRegisterLoad("true")),
		calls("persistent", "HTTP registrations of persistent instances", httpRegisterLoad("false")),
		calls("grpc-persistent", "gRPC registrations of persistent instances", persistentLoad),
		calls("list", "HTTP queries of a service", listLoad),
		calls("beat", "HTTP heartbeats", beatLoad),
		{Name: "mixed", Does: "all of these except persistent ones at once; use it with --rate", run: inTurns(mixedLoad)},
		{Name: "fanout", Does: "repeated changes of one service with many subscribers", limit: true, unpaced: true, run: oneByOne(fanout)},
		{Name: "rollout", Does: "replace the --instances of a service one by one, --rate (20) per second, and measure how late --subscribers know", run: oneByOne(rollout)},
		{Name: "propagation", Does: "time from a registration at the first server to a subscriber of the last one, one at a time or at a --rate", run: func(ctx context.Context, cfg Config) (*Result, error) {
			if cfg.Rate > 0 {
				return measureCalls(ctx, cfg, changesLoad)
			}
			return oneByOne(propagation)(ctx, cfg)
		}},
		{Name: scenarioFill, Does: "register --instances, ten per service, and --subscribers, and measure the idle usage of --pid", unpaced: true, run: oneByOne(fill)},
		calls("config-publish", "gRPC publications of 4 KB of YAML, a configuration for each connection", publishLoad),
		calls("config-read", "gRPC reads of 20 such configurations", readLoad),
		{Name: "config-notify", Does: "changes of one configuration, until all --subscribers have read it", run: inTurns(notifyLoad)},
		{Name: "config-start", Does: "--connections clients start at once: each reads 20 configurations and listens to them", unpaced: true, run: oneByOne(startClients)},
	}
}

func find(name string) *Scenario {
	all := Scenarios()
	at := slices.IndexFunc(all, func(s Scenario) bool { return s.Name == name })
	if at < 0 {
		return nil
	}
	return &all[at]
}

// Result is the result of a measurement. Times are in milliseconds.
type Result struct {
	Scenario string    `json:"scenario"`
	Servers  []string  `json:"servers"`
	Calls    int64     `json:"calls"`
	Errors   int64     `json:"errors"`
	Error    string    `json:"error,omitempty"` // one of the errors
	Seconds  float64   `json:"seconds"`
	Rate     float64   `json:"rate"` // calls per second, the median of all turns
	Times    []Time    `json:"times"`
	Limit    *Result   `json:"limit,omitempty"`  // the bare server
	Ratio    float64   `json:"ratio,omitempty"`  // rate relative to the bare server, or rate of the first server relative to this one
	Beside   []*Result `json:"beside,omitempty"` // the other servers
	Syncs    float64   `json:"syncs,omitempty"`  // disk syncs of 4 KB per second, for persistent writes
	CPU      float64   `json:"cpu,omitempty"`    // cores that the server used
	RSS      int64     `json:"rss,omitempty"`    // memory of the server at the end, in bytes

	CPURatio float64 `json:"cpuRatio,omitempty"` // scenario fanout: processor time relative to the bare server

	Pushes    int64 `json:"pushes,omitempty"`
	PushBytes int64 `json:"pushBytes,omitempty"` // mean size of the JSON of a push
	WireBytes int64 `json:"wireBytes,omitempty"` // mean size of a push on the network
}

// Time is the distribution of durations.
type Time struct {
	What string  `json:"what"`
	Mean float64 `json:"mean"`
	P50  float64 `json:"p50"`
	P90  float64 `json:"p90"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
	Max  float64 `json:"max"`
}

// Run runs a measurement. It blocks for the preparation, the warm-up and the duration, for each
// server including the bare one. Several servers take turns, each with a warm-up. Errors are an
// invalid configuration, a failed preparation, and the end of ctx. Failed calls are counted.
func Run(ctx context.Context, cfg Config) (*Result, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	return find(cfg.Scenario).run(ctx, cfg)
}

// histogram returns a histogram from 1 us to 2 minutes with three significant digits.
func histogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, (2 * time.Minute).Microseconds(), 3)
}

func record(h *hdrhistogram.Histogram, d time.Duration) {
	_ = h.RecordValue(min(max(1, d.Microseconds()), h.HighestTrackableValue())) // it is in range
}

func times(what string, h *hdrhistogram.Histogram) Time {
	ms := func(us int64) float64 { return float64(us) / 1000 }
	return Time{
		What: what, Mean: h.Mean() / 1000, P50: ms(h.ValueAtQuantile(50)), P90: ms(h.ValueAtQuantile(90)),
		P99: ms(h.ValueAtQuantile(99)), P999: ms(h.ValueAtQuantile(99.9)), Max: ms(h.Max()),
	}
}

// load is a set of workers with their connections.
type load struct {
	kind      string // of the bare server, see [ServeLimit]
	onDisk    bool   // the server syncs each write to disk
	answer    []byte // answer to one call, for the bare server
	workers   []worker
	audience  int     // clients that each call notifies
	cleanUp   func()  // runs before the connections are closed; may be nil
	parts     []*load // closed after the connections
	conns     []*conn
	web       *http.Client // nil: none
	listeners sync.WaitGroup
}

func (l *load) close() {
	if l.cleanUp != nil {
		l.cleanUp()
	}
	closeAll(l.conns)
	for _, part := range l.parts {
		part.close()
	}
	if l.web != nil {
		l.web.CloseIdleConnections()
	}
	l.listeners.Wait()
}

// worker makes one call after another.
type worker struct {
	name string // of the calls, in the results
	call func(ctx context.Context) error
}

// preparation creates a load on the servers of a configuration.
type preparation func(context.Context, Config) (*load, error)

// Several servers take turns, so that other activity of the machine affects all of them. Short
// turns even out more of it.
const (
	minTurns = 5
	turnTime = 200 * time.Millisecond
)

// contender is a measured server, or a cluster.
type contender struct {
	cfg   Config
	load  *load
	tally *tally
}

func (c *contender) result() *Result {
	r := c.tally.result(c.cfg)
	r.Pushes = r.Calls * int64(c.load.audience)
	return r
}

// inTurns returns a scenario that measures a load.
func inTurns(prepare preparation) func(context.Context, Config) (*Result, error) {
	return func(ctx context.Context, cfg Config) (*Result, error) { return measureCalls(ctx, cfg, prepare) }
}

// measureCalls measures a load, in turns with the servers beside and the bare limit.
func measureCalls(ctx context.Context, cfg Config, prepare preparation) (*Result, error) {
	var all []*contender
	defer func() {
		for _, c := range all {
			c.load.close()
		}
	}()
	enter := func(cfg Config, prepare preparation) error {
		l, err := prepare(ctx, cfg)
		if err == nil {
			all = append(all, &contender{cfg, l, newTally()})
		}
		return err
	}
	if err := enter(cfg, prepare); err != nil {
		return nil, err
	}
	for _, server := range cfg.Beside {
		if err := enter(cfg.at(server), prepare); err != nil {
			return nil, err
		}
	}
	first := all[0].load
	if cfg.Limits {
		bare, err := startLimit(ctx, first.kind, first.answer)
		if err != nil {
			return nil, err
		}
		defer bare.stop()
		own := cfg.at(bare.addr)
		own.Scenario, own.PID = "bare "+first.kind+" server", bare.cmd.Process.Pid
		if err := enter(own, bareLoad(first.kind)); err != nil {
			return nil, err
		}
	}
	rounds := 1
	if len(all) > 1 {
		rounds = max(minTurns, int(cfg.Duration/max(turnTime, 2*cfg.WarmUp))) // each turn has a warm-up
	}
	for range rounds {
		for _, c := range all {
			c.cfg.Duration = cfg.Duration / time.Duration(rounds)
			if err := c.tally.drive(ctx, c.cfg, c.load); err != nil {
				return nil, err
			}
		}
	}
	r := all[0].result()
	for n, c := range all[1:] {
		other := c.result()
		if n < len(cfg.Beside) {
			other.Ratio = ratio(r.Rate, other.Rate)
			r.Beside = append(r.Beside, other)
			continue
		}
		r.Limit, r.Ratio = other, ratio(r.Rate, other.Rate)
	}
	var err error
	if cfg.Limits && first.onDisk {
		r.Syncs, err = syncRate()
	}
	return r, err
}

// at returns the configuration for another server.
func (c Config) at(server string) Config {
	c.PID = 0
	if n := slices.Index(c.Beside, server); n >= 0 && n < len(c.BesidePIDs) {
		c.PID = c.BesidePIDs[n]
	}
	c.Servers, c.Beside = []string{server}, nil
	return c
}

// oneByOne returns a scenario that measures the other servers after the first one. The result
// has the error of a server that cannot be measured.
func oneByOne(run func(context.Context, Config) (*Result, error)) func(context.Context, Config) (*Result, error) {
	return func(ctx context.Context, cfg Config) (*Result, error) {
		r, err := run(ctx, cfg)
		if err != nil {
			return nil, err
		}
		for _, server := range cfg.Beside {
			beside := cfg.at(server)
			beside.Limits = false
			other, err := run(ctx, beside)
			if err != nil {
				other = &Result{Scenario: cfg.Scenario, Servers: shown(server), Errors: 1, Error: err.Error()}
			}
			r.Beside = append(r.Beside, other)
		}
		return r, ctx.Err()
	}
}

// tally collects the results of a load.
type tally struct {
	calls, failed atomic.Int64
	failure       atomic.Pointer[error]
	measured      time.Duration
	rates         []float64 // of each turn, calls per second
	cpu           time.Duration
	rss           int64

	mu    sync.Mutex
	times map[string]*hdrhistogram.Histogram // by name of the worker
}

func newTally() *tally { return &tally{times: make(map[string]*hdrhistogram.Histogram)} }

// count counts a call, and reports whether it has succeeded.
func (t *tally) count(err error) bool {
	if err != nil {
		t.failed.Add(1)
		t.failure.CompareAndSwap(nil, &err)
		return false
	}
	t.calls.Add(1)
	return true
}

// drive runs the workers for the warm-up and the duration.
func (t *tally) drive(ctx context.Context, cfg Config, l *load) error {
	began, callsBefore := time.Now(), t.calls.Load()
	from, until := began.Add(cfg.WarmUp), began.Add(cfg.WarmUp+cfg.Duration)
	var pace time.Duration // between two calls of one worker
	if cfg.Rate > 0 {
		pace = time.Duration(len(l.workers)) * time.Second / time.Duration(cfg.Rate)
	}
	working, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	var workers sync.WaitGroup
	for n, w := range l.workers {
		workers.Go(func() {
			h := histogram()
			due := began.Add(pace * time.Duration(n) / time.Duration(len(l.workers)))
			for working.Err() == nil {
				at := time.Now()
				if pace > 0 {
					if wait := due.Sub(at); wait > 0 && !pause(working, wait) {
						break
					}
					at, due = due, due.Add(pace)
				}
				err := w.call(working)
				if now := time.Now(); !now.Before(until) || now.Before(from) {
					continue
				}
				if t.count(err) {
					record(h, time.Since(at))
				}
			}
			t.mu.Lock()
			defer t.mu.Unlock()
			if t.times[w.name] == nil {
				t.times[w.name] = histogram()
			}
			t.times[w.name].Merge(h)
		})
	}
	pause(working, cfg.WarmUp)
	before, _ := processUsage(cfg.PID)
	for working.Err() == nil {
		pause(working, time.Second)
		_, _ = fmt.Fprintf(cfg.Progress, "\r%s: %d calls, %d errors ", cfg.Scenario, t.calls.Load(), t.failed.Load())
	}
	after, rss := processUsage(cfg.PID)
	workers.Wait()
	_, _ = fmt.Fprintln(cfg.Progress)
	t.measured += cfg.Duration
	t.rates = append(t.rates, float64(t.calls.Load()-callsBefore)/cfg.Duration.Seconds())
	t.cpu += after - before
	t.rss = rss
	return ctx.Err()
}

func (t *tally) result(cfg Config) *Result {
	seconds := t.measured.Seconds()
	r := &Result{
		Scenario: cfg.Scenario, Servers: shown(cfg.Servers...), Calls: t.calls.Load(), Errors: t.failed.Load(), Seconds: seconds,
		Rate: median(t.rates), CPU: t.cpu.Seconds() / seconds, RSS: t.rss,
	}
	for _, what := range slices.Sorted(maps.Keys(t.times)) {
		r.Times = append(r.Times, times(what, t.times[what]))
	}
	if err := t.failure.Load(); err != nil {
		r.Error = (*err).Error()
	}
	return r
}

// median returns the median, the upper one of two.
func median(values []float64) float64 {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

// ratio returns a/b, and 0 for b = 0, because JSON has no infinity.
func ratio(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}

// pause waits, and returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}
