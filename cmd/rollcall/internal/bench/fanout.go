package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// turnPause separates the changes of a server and of the bare one, for the last acknowledgements. It is
// short, because the processor time of a server includes its idle work.
const turnPause = 30 * time.Millisecond

// audience measures the changes of a service at one server.
type audience struct {
	*watched
	cfg                     Config
	each, first, half, last *hdrhistogram.Histogram

	// At the first measured change.
	began    time.Time
	cpu      time.Duration
	received int64
}

func newAudience(ctx context.Context, cfg Config) (*audience, error) {
	service := "bench-" + rand.Text()[:7] // the instances of an earlier run may still be there
	w, err := watch(ctx, service, cfg.Servers[0], cfg.Servers, cfg.Subscribers, cfg.Slow)
	return &audience{watched: w, cfg: cfg, each: histogram(), first: histogram(), half: histogram(), last: histogram()}, err
}

// tell makes a change and waits until all subscribers have it.
func (a *audience) tell(ctx context.Context, version int, measured bool) error {
	if measured && a.began.IsZero() {
		a.began, a.received = time.Now(), received(a.conns[:a.cfg.Subscribers])
		a.cpu, _ = processUsage(a.cfg.PID)
	}
	took, err := a.change(ctx, a.cfg.Instances, version, a.cfg.Subscribers)
	if err != nil || !measured {
		return err
	}
	one := histogram()
	for _, d := range took {
		record(one, d)
	}
	a.each.Merge(one)
	for q, h := range map[float64]*hdrhistogram.Histogram{0: a.first, 50: a.half, 100: a.last} {
		record(h, time.Duration(one.ValueAtQuantile(q))*time.Microsecond)
	}
	return nil
}

// push returns the JSON of the last push.
func (a *audience) push() []byte {
	a.arrivals.mu.Lock()
	defer a.arrivals.mu.Unlock()
	return a.arrivals.body
}

func (a *audience) result(changes int64) *Result {
	cpu, rss := processUsage(a.cfg.PID)
	seconds, pushes := time.Since(a.began).Seconds(), changes*int64(a.cfg.Subscribers)
	return &Result{
		Scenario: a.cfg.Scenario, Servers: shown(a.cfg.Servers...), Calls: changes, Seconds: seconds, Rate: float64(changes) / seconds,
		Times:  []Time{times("each subscriber", a.each), times("the first", a.first), times("half of them", a.half), times("the last", a.last)},
		Pushes: pushes, PushBytes: int64(len(a.push())), WireBytes: (received(a.conns[:a.cfg.Subscribers]) - a.received) / pushes,
		CPU: (cpu - a.cpu).Seconds() / seconds, RSS: rss,
	}
}

// fanout measures changes of a service with many subscribers.
func fanout(ctx context.Context, cfg Config) (*Result, error) {
	a, err := newAudience(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer a.close()
	if cfg.Limits {
		return a.besideBare(ctx)
	}
	changes, err := rounds(ctx, cfg, quiet, func(version int, measured bool) error { return a.tell(ctx, version, measured) })
	if err != nil {
		return nil, err
	}
	return a.result(changes), nil
}

// sample registers the instances, of which only one will change, and returns the kind of bare server
// that sends their list as this server does. The last push then has version 1.
func (a *audience) sample(ctx context.Context) (kind string, err error) {
	if a.cfg.Instances > 1 {
		if err := a.conns[0].must(ctx, batchRequest(a.service, 1, a.cfg.Instances-1, 0)); err != nil {
			return "", err
		}
		a.cfg.Instances = 1
	}
	if err := a.tell(ctx, 2, false); err != nil { // all earlier pushes arrive before this one
		return "", err
	}
	before := a.conns[0].received.Load()
	if err := a.tell(ctx, 1, false); err != nil {
		return "", err
	}
	if a.conns[0].received.Load()-before < int64(len(a.push())) {
		return barePushGzip, nil
	}
	return barePush, nil
}

// besideBare measures changes in turns with a bare server, which repeats the push of version 1.
func (a *audience) besideBare(ctx context.Context) (*Result, error) {
	kind, err := a.sample(ctx)
	if err != nil {
		return nil, err
	}
	process, err := startLimit(ctx, kind, a.push())
	if err != nil {
		return nil, err
	}
	defer process.stop()
	at, err := netip.ParseAddrPort(process.addr)
	if err != nil {
		return nil, fmt.Errorf("address of the bare server: %w", err)
	}
	cfg := a.cfg.at(netip.AddrPortFrom(at.Addr(), at.Port()-portOffset).String())
	cfg.Scenario, cfg.PID = "bare "+kind+" server", process.cmd.Process.Pid
	bare, err := newAudience(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer bare.close()
	changes, err := rounds(ctx, a.cfg, turnPause, func(version int, measured bool) error {
		if err := a.tell(ctx, 1+version, measured); err != nil {
			return err
		}
		pause(ctx, turnPause)
		return bare.tell(ctx, 1, measured)
	})
	if err != nil {
		return nil, err
	}
	r := a.result(changes)
	r.Limit = bare.result(changes)
	r.CPURatio = ratio(r.CPU*r.Seconds, r.Limit.CPU*r.Limit.Seconds)
	return r, nil
}
