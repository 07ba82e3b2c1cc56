package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"time"

	"rollcall/internal/text/address"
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

// Run runs a measurement. It blocks for the preparation, the warm-up and the duration, for each
// server including the bare one. Several servers take turns, each with a warm-up. Errors are an
// invalid configuration, a failed preparation, and the end of ctx. Failed calls are counted.
func Run(ctx context.Context, cfg Config) (*Result, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	result, err := find(cfg.Scenario).run(ctx, cfg)
	if err != nil && ctx.Err() != nil && !errors.Is(err, ctx.Err()) { // the errors of gRPC do not wrap it
		return nil, fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return result, err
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
