package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"rollcall/client/internal/work"
	"rollcall/naming"
)

// ConfigWatch is a subscription to one configuration. Its methods are safe for concurrent use.
type ConfigWatch struct {
	job    work.Job
	client *Client
	item   *redoItem
	fn     func(AppConfig)
	last   *AppConfig // of the last call; only notify uses it
	closed atomic.Bool
}

// WatchConfig calls fn with a configuration at once and after each change of its content, which is empty
// while the configuration does not exist. [Client.Subscribe] describes the calls of fn.
//
// It blocks until a server has answered, or ctx ends. With a copy in [Config.CacheDir] it starts from that
// copy if the client is not connected, or no server answers within [Config.CallTimeout]. The watch survives
// disconnects, until its Close or the client's. On an error there is no watch.
func (c *Client) WatchConfig(ctx context.Context, key ConfigKey, fn func(AppConfig)) (*ConfigWatch, error) {
	k, err := c.configKey(key)
	if fn == nil {
		err = errors.New("fn is nil; pass a function")
	}
	w := &ConfigWatch{client: c, fn: fn}
	w.job.Run = w.notify
	if err == nil {
		w.item, err = c.redo.acquireConfig(ctx, &configEntry{client: c, key: k, now: c.copies.read(k)})
	}
	if err != nil {
		return nil, fmt.Errorf("watch configuration %s: %w", k.Grouped(), err)
	}
	c.notifier.Join(&w.item.config.watches, &w.job)
	return w, nil
}

// Current returns the newest configuration that the client has. It does not block.
func (w *ConfigWatch) Current() AppConfig { return *w.item.config.current() }

// Close ends the watch. It does not wait for a running callback. Further calls do nothing.
func (w *ConfigWatch) Close() {
	if !w.closed.Swap(true) {
		w.client.notifier.Leave(&w.item.config.watches, &w.job)
		w.client.redo.release(w.item)
	}
}

func (w *ConfigWatch) notify() {
	if now := w.Current(); !w.closed.Load() && (w.last == nil || w.last.Content != now.Content) {
		w.last = &now
		w.fn(now)
	}
}

// configEntry holds one watched configuration.
type configEntry struct {
	client  *Client
	key     naming.ServiceKey
	watches work.Group

	mu      sync.Mutex
	now     *AppConfig // immutable; nil: none yet
	session uint64     // connection that it came over; 0: none
	applied string     // see clienthook.Client.AppliedConfig
}

// current returns the configuration, nil if there is none or e is nil.
func (e *configEntry) current() *AppConfig {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.now
}

// sync listens with the checksum of the entry, and reads the configuration until the server agrees with it.
// The last checksum also tells the server that the client has the content. So a deferred client stops after the
// read, and listens again when its owner has applied the content.
func (e *configEntry) sync(ctx context.Context, conn connection) error {
	for range 3 {
		md5, current := e.checksum()
		changed, err := conn.listen(ctx, e.key, md5)
		if err != nil || !changed && current {
			return err
		}
		got, err := conn.config(ctx, e.key)
		if err != nil {
			return err
		}
		// Rollcall reports no change of a configuration that it has never had: the copy stays.
		if got.Content == "" && md5 != "" && !changed {
			return nil
		}
		e.set(got, conn.state().number)
		if e.client.hooks.Deferred {
			return nil
		}
	}
	return errors.New("the server reports one change after another")
}

// checksum returns the checksum to listen with, and whether the entry has that content from a server.
func (e *configEntry) checksum() (md5 string, current bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.now == nil:
		return "", false
	case e.client.hooks.Deferred:
		return e.applied, e.applied == e.now.MD5()
	}
	return e.now.MD5(), !e.now.Cached
}

// confirm sets the checksum of the applied content, and reports whether it has changed.
func (e *configEntry) confirm(md5 string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	changed := e.applied != md5
	e.applied = md5
	return changed
}

func (e *configEntry) set(a AppConfig, session uint64) {
	e.mu.Lock()
	if session < e.session {
		e.mu.Unlock()
		return
	}
	old := e.now
	e.now, e.session = &a, session
	e.mu.Unlock()
	e.client.notifier.AddGroup(&e.watches)
	if old != nil && old.Content != a.Content {
		e.client.log.Info("configuration changed", "dataId", e.key.Grouped(), "md5", a.MD5(), "bytes", len(a.Content))
	}
	e.client.copies.write(e.key, a)
}

// acquireConfig is acquire for a configuration. fresh becomes its entry if it has none.
func (r *redoService) acquireConfig(ctx context.Context, fresh *configEntry) (*redoItem, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, ErrClosed
	}
	x, next := r.useLocked(redoKey{kindConfig, fresh.key})
	if x.config == nil {
		x.config = fresh
	}
	wait, known := ctx, x.config.current() != nil
	if known {
		limit := r.cfg.CallTimeout
		if r.conn == nil {
			limit = 0
		}
		var cancel context.CancelFunc
		wait, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	err := r.doAndWaitLocked(wait, x, next)
	if err != nil && (!known || final(err) || r.closed || ctx.Err() != nil) {
		r.releaseLocked(x)
		return nil, err
	}
	x.keep()
	return x, nil
}

// configEntry returns the entry of a watched configuration, else nil.
func (r *redoService) configEntry(key naming.ServiceKey) *configEntry {
	r.mu.Lock()
	defer r.mu.Unlock()
	if x := r.items[kindConfig][key]; x != nil && x.want {
		return x.config
	}
	return nil
}

// configChanged follows a server's notice about a configuration.
func (r *redoService) configChanged(key naming.ServiceKey) {
	r.event(kindConfig, key, func(x *redoItem) step {
		x.noticed = x.call != 0
		return x.resync()
	})
}
