package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"
)

// defaultRolloutRate is the number of replacements per second without [Config].Rate.
const defaultRolloutRate = 20

// deployment records when subscribers learn of replaced instances. Replacement n is due at start +
// n * pace and the publishers take turns. Its new instance has the version n.
type deployment struct {
	pace        time.Duration
	publishers  int
	first, last int           // measured replacements, from 1
	doneCh      chan struct{} // closed when all subscribers know all of them

	mu            sync.Mutex
	start         time.Time // zero during the preparation
	missing       int64     // ages that are not recorded yet
	ages          *hdrhistogram.Histogram
	pushes, bytes int64
}

func (d *deployment) due(n int) time.Time { return d.start.Add(time.Duration(n) * d.pace) }

// subscriber returns the receiver of one subscriber's pushes. It records the age of each replacement
// that is new to the subscriber. Decoding the lists would take longer than sending them.
func (d *deployment) subscriber() func(body []byte) {
	known := make([]int, d.publishers) // newest version
	return func(body []byte) {
		now := time.Now()
		var news []int
		// The search is faster from a rare letter than from the opening quote.
		for part := range bytes.SplitSeq(body, []byte(`weight":`)) {
			text, _, _ := bytes.Cut(part[:min(len(part), 8)], []byte("."))
			weight, _ := strconv.Atoi(string(text)) // 0 before the first instance
			version := max(0, weight-weightOf(0))
			k := version % d.publishers
			for n := version; n > known[k] && n >= d.first; n -= d.publishers {
				news = append(news, n)
			}
			known[k] = max(known[k], version)
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		if !d.start.IsZero() && !now.Before(d.due(d.first)) {
			d.pushes++
			d.bytes += int64(len(body))
		}
		for _, n := range news {
			record(d.ages, now.Sub(d.due(n)))
			if d.missing--; d.missing == 0 {
				close(d.doneCh)
			}
		}
	}
}

// rollout replaces the instances of a service one after the other, each by a registration with a
// new version. Meanwhile it changes another service with one subscriber.
func rollout(ctx context.Context, cfg Config) (*Result, error) {
	pace := max(1, time.Second/time.Duration(cmp.Or(cfg.Rate, defaultRolloutRate)))
	d := &deployment{first: int(cfg.WarmUp/pace) + 1, pace: pace, publishers: cfg.Instances, ages: histogram(), doneCh: make(chan struct{})}
	d.last = d.first + int((cfg.Duration-1)/pace)
	if d.last >= maxWeight {
		return nil, fmt.Errorf("rate and duration give %d replacements: the limit is %d; lower --rate or --duration", d.last, maxWeight-1)
	}
	calls := int64(d.last - d.first + 1)
	d.missing = calls * int64(cfg.Subscribers)
	// A server may still list the instances of an earlier run.
	service := fmt.Sprintf("rollout-%05d", time.Now().UnixMilli()%100_000)

	conns, err := connectAll(ctx, cfg.Servers, cfg.Instances+cfg.Subscribers)
	if err != nil {
		return nil, err
	}
	l := &load{conns: conns}
	defer l.close()
	publishers, subscribers := conns[:cfg.Instances], conns[cfg.Instances:]
	for k, c := range publishers {
		l.listeners.Go(func() { c.listen(func([]byte) {}) })
		if err := c.must(ctx, instanceRequest("registerInstance", service, k, 0)); err != nil {
			return nil, fmt.Errorf("register: %w", err)
		}
	}
	for _, c := range subscribers {
		l.listeners.Go(func() { c.listen(d.subscriber()) })
		if err := c.must(ctx, subscribeRequest(service, true)); err != nil {
			return nil, fmt.Errorf("subscribe: %w", err)
		}
	}
	other, err := watch(ctx, service+"-other", cfg.Servers[0], cfg.Servers, 1, 0)
	if err != nil {
		return nil, err
	}
	defer other.close()

	d.mu.Lock()
	d.start = time.Now()
	d.mu.Unlock()
	otherAges := histogram()
	g, ctx := errgroup.WithContext(ctx)
	for k, c := range publishers {
		g.Go(func() error {
			for n := k + 1; n <= d.last && pause(ctx, time.Until(d.due(n))); n += d.publishers {
				if err := c.must(ctx, instanceRequest("registerInstance", service, k, n)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	g.Go(func() error {
		select {
		case <-d.doneCh:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Until(d.due(d.last)) + pushTime):
			return fmt.Errorf("some subscribers did not receive the last change within %v", pushTime)
		}
	})
	g.Go(func() error {
		pause(ctx, cfg.WarmUp)
		for version := 1; version == 1 || time.Since(d.start) < cfg.WarmUp+cfg.Duration; version++ {
			took, err := other.change(ctx, 1, version, 1)
			if err != nil {
				return err
			}
			record(otherAges, took[0])
			pause(ctx, quiet/8)
		}
		return nil
	})
	pause(ctx, time.Until(d.due(d.first)))
	cpuBefore, _ := processUsage(cfg.PID)
	bytesBefore := received(subscribers)
	if err := g.Wait(); err != nil {
		return nil, err
	}
	cpu, rss := processUsage(cfg.PID)
	d.mu.Lock()
	defer d.mu.Unlock()
	seconds := time.Since(d.due(d.first)).Seconds()
	return &Result{
		Scenario: cfg.Scenario, Servers: shown(cfg.Servers...), Calls: calls, Seconds: seconds, Rate: float64(calls) / seconds,
		Times:  []Time{times("age of a change", d.ages), times("another service", otherAges)},
		Pushes: d.pushes, PushBytes: d.bytes / d.pushes, WireBytes: (received(subscribers) - bytesBefore) / d.pushes,
		CPU: (cpu - cpuBefore).Seconds() / seconds, RSS: rss,
	}, nil
}

// received returns the bytes that connections have read from the network.
func received(conns []*conn) (sum int64) {
	for _, c := range conns {
		sum += c.received.Load()
	}
	return sum
}
