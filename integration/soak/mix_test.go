package soak

import (
	"context"
	"errors"
	"sync"
	"time"

	"rollcall/client"
	"rollcall/internal/admin"
)

// maxRounds bounds the rounds of a part that run at once. Further ones are left out, and count as failed.
const maxRounds = 64

// round is one use of a feature. It returns nil only if it has seen the effect.
type round func(context.Context) error

// part is one feature in the mix.
type part struct {
	name     string
	interval time.Duration
	round    round
	audited  bool // its rounds add lines to the audit

	mu        sync.Mutex
	succeeded []time.Duration // starts of the rounds
	failed    int
	lastErr   error
}

func (c *cluster) mix() []*part {
	return []*part{
		{name: "gRPC clients", interval: 2 * time.Second, round: c.visit(client.ModeGRPC)},
		{name: "HTTP clients", interval: 4 * time.Second, round: c.visit(client.ModeHTTP)},
		{name: "lost connections", interval: 2 * time.Second, round: c.loseConnection},
		{name: "expired heartbeats", interval: 4 * time.Second, round: c.expire},
		{name: "batches", interval: 2 * time.Second, round: c.batch},
		{name: "fuzzy watches", interval: 10 * time.Second, round: c.fuzzyWatch},
		{name: "persistent instances", interval: 5 * time.Second, round: c.persist, audited: true},
		{name: "health checks", interval: 10 * time.Second, round: c.check, audited: true},
		{name: "drains", interval: 10 * time.Second, round: c.drain, audited: true},
		{name: "link", interval: 5 * time.Second, round: c.crossLink},
		{name: "workloads", interval: 4 * time.Second, round: c.runWorkload},
		{name: "DNS", interval: 2 * time.Second, round: c.resolve},
		{name: "listeners over gRPC", interval: 10 * time.Second, round: c.listen(client.ModeGRPC), audited: true},
		{name: "listeners over HTTP", interval: 10 * time.Second, round: c.listen(client.ModeHTTP), audited: true},
		{name: "small configurations", interval: 3 * time.Second, round: c.publishSmall, audited: true},
		{name: "large configurations", interval: 2 * time.Second, round: c.publishLarge, audited: true},
		{name: "proposals", interval: 15 * time.Second, round: c.review, audited: true},
		{name: "crashes", interval: 20 * time.Second, round: c.crash},
		{name: "settings", interval: 4 * time.Second, round: c.changeSettings, audited: true},
		{name: "sessions", interval: 15 * time.Second, round: c.logIn}, // rare: the nodes keep each ended one for an hour
		{name: "users", interval: 20 * time.Second, round: c.addUser, audited: true},
		{name: "console streams", interval: 6 * time.Second, round: c.follow},
		{name: "console pages", interval: 30 * time.Second, round: c.browse},
		{name: "metrics", interval: 5 * time.Second, round: c.scrape},
		{name: "backups", interval: time.Minute, round: c.backUp},
	}
}

// run begins a round after each interval until the context ends, and waits for the last ones.
func (p *part) run(ctx context.Context, start time.Time) {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	running := make(chan struct{}, maxRounds)
	for due := p.interval; pause(ctx, due-time.Since(start)); due += p.interval {
		select {
		case running <- struct{}{}:
			rounds.Go(func() {
				p.record(due, p.round.once(ctx))
				<-running
			})
		default:
			p.record(due, errors.New("too many earlier rounds have not ended"))
		}
	}
}

// once runs a round to its end, also after the end of the context.
func (r round) once(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	return r(ctx)
}

func (p *part) record(at time.Duration, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.failed, p.lastErr = p.failed+1, err
		return
	}
	p.succeeded = append(p.succeeded, at)
}

func (p *part) counts() (succeeded, failed int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.succeeded), p.failed
}

// cleanUp repeats a removal while a node or the leader is missing. The data of a failed round would look
// like a leak otherwise.
func cleanUp(remove round) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_ = await(ctx, func() error {
		if err := remove(ctx); err != nil && !admin.Lasting(err) {
			return err
		}
		return nil
	})
}
