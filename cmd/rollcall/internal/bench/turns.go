package bench

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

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
