package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/tidwall/gjson"
)

// pushTime is the time limit for a push.
const pushTime = 30 * time.Second

// arrivals records the times at which subscribers receive a version of a list or of a configuration.
type arrivals struct {
	mu    sync.Mutex
	mark  []byte // text of the expected version
	body  []byte // of a push with that version
	have  map[int]time.Time
	want  int
	allCh chan struct{}
}

func (a *arrivals) expect(mark string, want int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.mark = []byte(mark)
	a.have, a.want, a.allCh = make(map[int]time.Time), want, make(chan struct{})
}

func (a *arrivals) pushed(subscriber int, body []byte) {
	now := time.Now()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.mark == nil || !bytes.Contains(body, a.mark) || !a.have[subscriber].IsZero() {
		return
	}
	a.body = body
	if a.have[subscriber] = now; len(a.have) == a.want {
		close(a.allCh)
	}
}

// wait blocks until all subscribers have received the version, and returns the durations.
func (a *arrivals) wait(ctx context.Context, began time.Time) ([]time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, pushTime)
	defer cancel()
	select {
	case <-a.allCh:
	case <-ctx.Done():
		a.mu.Lock()
		defer a.mu.Unlock()
		return nil, fmt.Errorf("%d of %d subscribers received the change: %w", len(a.have), a.want, ctx.Err())
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	took := make([]time.Duration, 0, len(a.have))
	for _, at := range a.have {
		took = append(took, at.Sub(began))
	}
	return took, nil
}

// watched is a service with a publisher and subscribers.
type watched struct {
	service   string
	publisher *conn
	conns     []*conn
	arrivals  *arrivals
	listeners sync.WaitGroup
}

const watchedService = "bench-watched"

// watch connects a publisher to a server, and subscribers to others.
func watch(ctx context.Context, service, publisher string, subscribers []string, n, slow int) (*watched, error) {
	w := &watched{service: service, arrivals: new(arrivals)}
	var err error
	if w.publisher, err = connect(ctx, publisher); err != nil {
		return nil, err
	}
	w.listeners.Go(func() { w.publisher.listen(func([]byte) {}) })
	w.conns, err = connectEach(ctx, subscribers, n+slow, func(k int, c *conn) {
		if k < n {
			w.listeners.Go(func() { c.listen(func(body []byte) { w.arrivals.pushed(k, body) }) })
		}
	})
	if err != nil {
		w.close()
		return nil, err
	}
	for _, c := range w.conns {
		if err := c.must(ctx, subscribeRequest(service, true)); err != nil {
			w.close()
			return nil, fmt.Errorf("subscribe: %w", err)
		}
	}
	return w, nil
}

func (w *watched) close() {
	closeAll(append(w.conns, w.publisher))
	w.listeners.Wait()
}

// change publishes a version of the instances, and returns the time until each of n subscribers
// received it.
func (w *watched) change(ctx context.Context, instances, version, n int) ([]time.Duration, error) {
	w.arrivals.expect(fmt.Sprintf(`"weight":%d.0`, weightOf(version)), n)
	request := batchRequest(w.service, 0, instances, version)
	if instances == 1 {
		request = instanceRequest("registerInstance", w.service, 0, version)
	}
	began := time.Now()
	if err := w.publisher.must(ctx, request); err != nil {
		return nil, err
	}
	return w.arrivals.wait(ctx, began)
}

// quiet is the pause between changes. It is longer than servers merge changes.
const quiet = time.Second

// rounds calls change with rising versions until the end of the duration, with a pause after each call.
// The calls of the warm-up are not measured.
func rounds(ctx context.Context, cfg Config, rest time.Duration, change func(version int, measured bool) error) (changes int64, err error) {
	began := time.Now()
	for version := 1; time.Since(began) < cfg.WarmUp+cfg.Duration; version++ {
		measured := time.Since(began) >= cfg.WarmUp
		if err := change(version, measured); err != nil {
			return changes, err
		}
		if measured {
			changes++
			_, _ = fmt.Fprintf(cfg.Progress, "\r%s: %5.1f s, %d changes ", cfg.Scenario, time.Since(began).Seconds(), changes)
		}
		if !pause(ctx, rest) {
			return changes, ctx.Err()
		}
	}
	_, _ = fmt.Fprintln(cfg.Progress)
	if changes == 0 {
		return 0, errors.New("no change was measured: use a longer duration")
	}
	return changes, nil
}

// propagation measures changes with one subscriber at the last server.
func propagation(ctx context.Context, cfg Config) (*Result, error) {
	w, err := watch(ctx, watchedService, cfg.Servers[0], cfg.Servers[len(cfg.Servers)-1:], 1, 0)
	if err != nil {
		return nil, err
	}
	defer w.close()
	h := histogram()
	changes, err := rounds(ctx, cfg, quiet, func(version int, measured bool) error {
		took, err := w.change(ctx, cfg.Instances, version, 1)
		if err == nil && measured {
			record(h, took[0])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return &Result{
		Scenario: cfg.Scenario, Servers: shown(cfg.Servers...), Calls: changes, Seconds: cfg.Duration.Seconds(),
		Rate: float64(changes) / cfg.Duration.Seconds(), Times: []Time{times("call to push", h)},
	}, nil
}

// changesLoad changes each service once a second, so that servers do not merge changes: the
// number of services is the rate. A call ends when the subscriber has received the change.
func changesLoad(ctx context.Context, cfg Config) (*load, error) {
	publisher, err := connect(ctx, cfg.Servers[0])
	if err != nil {
		return nil, err
	}
	subscriber, err := connect(ctx, cfg.Servers[len(cfg.Servers)-1])
	if err != nil {
		publisher.close()
		return nil, err
	}
	name := func(n int) string { return watchedService + "-" + strconv.Itoa(n) }
	received := make(map[string]chan int, cfg.Rate) // newest weight by service
	for n := range cfg.Rate {
		received[name(n)] = make(chan int, 1)
	}
	l := &load{conns: []*conn{publisher, subscriber}}
	l.listeners.Go(func() { publisher.listen(func([]byte) {}) })
	l.listeners.Go(func() {
		subscriber.listen(func(body []byte) {
			info := gjson.GetManyBytes(body, "serviceInfo.name", "serviceInfo.hosts.0.weight")
			ch := received[info[0].Str]
			select {
			case <-ch: // an earlier version that no worker received
			default:
			}
			if ch != nil {
				ch <- int(info[1].Num)
			}
		})
	})
	for n := range cfg.Rate {
		if err := subscriber.must(ctx, subscribeRequest(name(n), true)); err != nil {
			l.close()
			return nil, fmt.Errorf("subscribe: %w", err)
		}
	}
	for n := range cfg.Rate {
		service, version := name(n), 0
		l.workers = append(l.workers, worker{"call to push", func(ctx context.Context) error {
			version++
			err := publisher.must(ctx, instanceRequest("registerInstance", service, 0, version))
			for want := weightOf(version); err == nil; {
				select {
				case v := <-received[service]:
					if v == want {
						return nil
					}
				case <-time.After(pushTime):
					return fmt.Errorf("the subscriber did not receive a change of %s within %v", service, pushTime)
				case <-ctx.Done():
					return ctx.Err()
				}
			}
			return err
		}})
	}
	return l, nil
}
