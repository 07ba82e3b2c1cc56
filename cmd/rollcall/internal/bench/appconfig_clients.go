package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/tidwall/gjson"
)

// startTime is the time limit for a client of scenario config-start.
const startTime = 2 * time.Minute

// read returns the answer with a configuration, and its checksum.
func (s *configSet) read(ctx context.Context, c *conn, n int) (answer []byte, checksum string, err error) {
	if answer, err = c.ask(ctx, s.query(n)); err != nil {
		return nil, "", err
	}
	return answer, gjson.GetBytes(answer, "md5").Str, nil
}

// refresh does what the Java SDK does after a notification: it sends the checksum that it has of the
// first configuration, and reads the content until the server reports no difference.
func (s *configSet) refresh(ctx context.Context, c *conn, checksum string, got func(answer []byte)) (string, error) {
	for {
		answer, err := c.ask(ctx, s.listen(checksum))
		if err != nil || !gjson.GetBytes(answer, "changedConfigs.0").Exists() {
			return checksum, err
		}
		if answer, checksum, err = s.read(ctx, c, 0); err != nil {
			return "", err
		}
		got(answer)
	}
}

// notifyLoad changes one configuration with many listeners. A call ends when all have read the new content.
func notifyLoad(ctx context.Context, cfg Config) (*load, error) {
	s := newConfigSet("notify")
	return withConfigs(ctx, cfg, s, 1, func() (*load, error) {
		listening, fail := context.WithCancelCause(ctx)
		l, read := &load{audience: cfg.Subscribers, cleanUp: func() { fail(nil) }}, new(arrivals)
		var ready sync.WaitGroup
		var err error
		l.conns, err = connectEach(ctx, cfg.Servers, cfg.Subscribers, func(k int, c *conn) {
			notified := make(chan struct{}, 1)
			l.listeners.Go(func() {
				c.listen(func([]byte) {
					select {
					case notified <- struct{}{}:
					default:
					}
				})
			})
			ready.Add(1)
			l.listeners.Go(func() {
				got := func(answer []byte) { read.pushed(k, answer) }
				checksum, err := s.refresh(listening, c, "", got)
				for ready.Done(); err == nil; {
					select {
					case <-notified:
						checksum, err = s.refresh(listening, c, checksum, got)
					case <-listening.Done():
						return
					}
				}
				fail(fmt.Errorf("listen: %w", err))
			})
		})
		if ready.Wait(); err != nil || listening.Err() != nil {
			err = errors.Join(err, context.Cause(listening))
			l.close()
			return nil, err
		}
		l.workers = []worker{{"until all have read it", func(ctx context.Context) error {
			if listening.Err() != nil {
				return context.Cause(listening)
			}
			request, mark := s.publish(0)
			read.expect(mark, cfg.Subscribers)
			if err := l.conns[0].must(ctx, request); err != nil {
				return err
			}
			_, err := read.wait(ctx, time.Now())
			return err
		}}}
		return l, nil
	})
}

// startClients starts all clients at once. Each connects, reads its configurations one after the other, and
// listens to them. All stay connected until the last one has finished.
func startClients(ctx context.Context, cfg Config) (*Result, error) {
	s := newConfigSet("start")
	l, err := s.create(ctx, cfg, configsPerClient)
	if err != nil {
		return nil, err
	}
	defer l.close()
	starting, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	conns := make([]*conn, cfg.Connections)
	defer closeAll(conns) // first, or the removal would notify them
	start := func(k int) (err error) {
		if conns[k], err = connectAs(starting, cfg.Servers[k%len(cfg.Servers)], "config"); err != nil {
			return err
		}
		l.listeners.Go(func() { conns[k].listen(func([]byte) {}) })
		checksums := make([]string, configsPerClient)
		for n := range checksums {
			if _, checksums[n], err = s.read(starting, conns[k], n); err != nil {
				return err
			}
		}
		return conns[k].must(starting, s.listen(checksums...))
	}

	t, took := newTally(), histogram()
	t.times["until a client listens"] = took
	before, _ := processUsage(cfg.PID)
	began := time.Now()
	var clients sync.WaitGroup
	for k := range conns {
		clients.Go(func() {
			if t.count(start(k)) {
				t.mu.Lock()
				defer t.mu.Unlock()
				record(took, time.Since(began))
			}
		})
	}
	clients.Wait()
	t.measured = time.Since(began)
	after, rss := processUsage(cfg.PID)
	t.cpu, t.rss, t.rates = after-before, rss, []float64{float64(t.calls.Load()) / t.measured.Seconds()}
	return t.result(cfg), ctx.Err()
}
