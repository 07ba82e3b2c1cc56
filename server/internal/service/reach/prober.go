package reach

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"rollcall/consistency"
	"rollcall/server/internal/service/probe"
)

const (
	// Timeout is the time limit of a probe, and the time between two probes of an unconfirmed instance.
	Timeout = 2 * time.Second
	// pollInterval is how soon the first probe follows the loss of a node.
	pollInterval = Timeout / 8
	// failuresToMark is the number of failures in a row that make an instance unhealthy.
	failuresToMark = 3
	// learningShare is the part of the rate, one in so many, that new instances may take.
	learningShare = 10
)

// Store lists the targets and takes the verdicts; see package replica.
type Store interface {
	NewTargets() []consistency.ProbeTarget
	NeedsProbe(t consistency.ProbeTarget) bool
	Unconfirmed() []consistency.ProbeTarget
	Probed(t consistency.ProbeTarget, reachable bool)
}

// Config of a Prober.
type Config struct {
	Rate, InFlight int
	Connect        func(netip.AddrPort) probe.Class
	Enabled        func() bool // false ends all marks, and stops the probes
	Overloaded     func() bool // true postpones the probes of new instances
}

// Prober probes the ephemeral instances of one node's store.
type Prober struct {
	cfg   Config
	store Store
}

// New returns a prober that is not started.
func New(cfg Config, store Store) *Prober { return &Prober{cfg: cfg, store: store} }

// Run probes until the context ends, and then waits for the probes in progress.
func (p *Prober) Run(ctx context.Context) {
	var learning sync.WaitGroup
	learning.Go(func() { p.learn(ctx) })
	p.check(ctx)
	learning.Wait()
}

// batch has the targets that share each probe.
type batch map[netip.AddrPort][]consistency.ProbeTarget

func addressOf(t consistency.ProbeTarget) netip.AddrPort {
	return netip.AddrPortFrom(parseIP(t.IP), uint16(t.Port)) //nolint:gosec // validated by the registry
}

func (b batch) add(t consistency.ProbeTarget) { b[addressOf(t)] = append(b[addressOf(t)], t) }

// check is the goroutine that probes unconfirmed instances.
func (p *Prober) check(ctx context.Context) {
	var failures map[netip.AddrPort]int
	var nextRound time.Time
	every(ctx, pollInterval, func() {
		if time.Now().Before(nextRound) {
			return
		}
		targets, before := make(batch), failures
		failures = make(map[netip.AddrPort]int)
		unconfirmed := p.store.Unconfirmed()
		if len(unconfirmed) > 0 {
			nextRound = time.Now().Add(Timeout - pollInterval/2) // between two ticks, so that jitter skips none
		}
		for _, t := range unconfirmed {
			if p.cfg.Enabled() {
				targets.add(t)
			} else {
				p.store.Probed(t, true)
			}
		}
		p.connectAll(ctx, targets, 1, func(address netip.AddrPort, result probe.Class) {
			switch result {
			case probe.Passed, probe.Degraded:
				p.report(targets[address], true)
			case probe.Failed, probe.NoAnswer:
				if failures[address] = before[address] + 1; failures[address] >= failuresToMark {
					p.report(targets[address], false)
				}
			default: // a fault of this node
				failures[address] = before[address]
			}
		})
	})
}

func (p *Prober) report(targets []consistency.ProbeTarget, reachable bool) {
	for _, t := range targets {
		p.store.Probed(t, reachable)
	}
}

// connectAll probes each address once, within a share of the limits. It passes the results to take, one at a time.
func (p *Prober) connectAll(ctx context.Context, targets batch, share int, take func(netip.AddrPort, probe.Class)) {
	var (
		probes errgroup.Group
		mu     sync.Mutex
	)
	probes.SetLimit(max(1, p.cfg.InFlight/share))
	limiter := rate.NewLimiter(rate.Limit(p.cfg.Rate)/rate.Limit(share), 1+p.cfg.Rate/share/100)
	for address := range targets {
		if limiter.Wait(ctx) != nil {
			break
		}
		probes.Go(func() error {
			result := p.cfg.Connect(address)
			mu.Lock()
			defer mu.Unlock()
			take(address, result)
			return nil
		})
	}
	_ = probes.Wait() // they return no error
}

func every(ctx context.Context, interval time.Duration, do func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			do()
		}
	}
}
