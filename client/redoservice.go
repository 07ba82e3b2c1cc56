package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"time"

	"rollcall/naming"
)

// redoService records what the application registers, subscribes to and watches, sends it
// to the server, and sends it again over every new connection.
type redoService struct {
	cfg     Config
	log     *slog.Logger
	cache   *cache
	metrics *metrics
	ctx     context.Context // ends with close
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	mu      sync.Mutex
	conn    connection // nil: not connected
	items   [kinds]map[naming.ServiceKey]*redoItem
	queues  [2][]redoCall // registrations are sent first, so that subscribers see them at once
	calling int           // calls in progress
	queued  *sync.Cond    // signals a new call
	changed *sync.Cond    // signals the end of calls, items and the connection
	closed  bool
	drained map[naming.ServiceKey][]string // addresses that Drain has deregistered, until it succeeds
}

// redoKey identifies an item. svc is the service, or the pattern of a watch.
type redoKey struct {
	kind kind
	svc  naming.ServiceKey
}

// kind is the kind of an item.
type kind uint8

const (
	kindRegistration kind = iota
	kindSubscription
	kindWatch
	kindConfig
	kinds
)

// String returns the name in logs and metrics.
func (k kind) String() string {
	return [kinds]string{"registration", "subscription", "watch", "configuration"}[k]
}

// redoItem is one registration, subscription or watch.
type redoItem struct {
	redoState
	key          redoKey
	users        int          // of a subscription or watch
	entry        *entry       // of a subscription, else nil
	pattern      *pattern     // of a watch, else nil
	compareTimer *time.Timer  // of a watch or configuration: the next full sync
	config       *configEntry // of a watched configuration, else nil
	noticed      bool         // the configuration or report has changed during the call in progress

	// Of a registration: the instances that the application wants, those of the call in
	// progress, and those that a server accepted last.
	instances, sentInstances, acceptedInstances []naming.Instance

	waiters    []*waiter
	pauses     backoff
	pauseTimer *time.Timer // nil: none
	lastErr    error
}

// waiter blocks a caller until a server has accepted a revision.
type waiter struct {
	rev    uint64
	doneCh chan struct{} // closed when err is set
	err    error
}

// redoCall is a call to the server.
type redoCall struct {
	item   *redoItem
	step   step
	number uint64
}

func newRedoService(cfg Config, log *slog.Logger, cache *cache, m *metrics) *redoService {
	r := &redoService{cfg: cfg, log: log, cache: cache, metrics: m, drained: make(map[naming.ServiceKey][]string)}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.queued, r.changed = sync.NewCond(&r.mu), sync.NewCond(&r.mu)
	for k := range r.items {
		r.items[k] = make(map[naming.ServiceKey]*redoItem)
	}
	cache.redo = r
	return r
}

// all returns all items.
func (r *redoService) all() iter.Seq[*redoItem] {
	return func(yield func(*redoItem) bool) {
		for _, items := range r.items {
			for _, x := range items {
				if !yield(x) {
					return
				}
			}
		}
	}
}

func (r *redoService) start() {
	for range r.cfg.Calls {
		r.wg.Go(r.work)
	}
}

// close cancels the calls in progress and waits for the goroutines.
func (r *redoService) close() {
	r.mu.Lock()
	r.closed = true
	for x := range r.all() {
		x.close()
		x.stopTimers()
		x.finish(ErrClosed, func(*waiter) bool { return true })
	}
	r.mu.Unlock()
	r.cancel()
	r.queued.Broadcast()
	r.changed.Broadcast()
	r.wg.Wait()
}

// connected sends everything over a new connection, which replaces the previous one.
func (r *redoService) connected(conn connection) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disconnectLocked()
	r.conn = conn
	for x := range r.all() {
		x.pauses.reset()
		r.doLocked(x, x.connect())
	}
}

// disconnected follows the end of the connection.
func (r *redoService) disconnected() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disconnectLocked()
}

func (r *redoService) disconnectLocked() {
	if r.conn == nil {
		return
	}
	r.conn = nil
	r.queues = [2][]redoCall{}
	for x := range r.all() {
		x.stopPause()
		r.doLocked(x, x.disconnect())
	}
	r.changed.Broadcast()
}

// waitIdle blocks until all calls over the current connection have ended, the connection
// is replaced, or ctx ends.
func (r *redoService) waitIdle(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	conn := r.conn
	r.waitLocked(ctx, func() bool {
		return r.closed || r.conn != conn || r.calling+len(r.queues[0])+len(r.queues[1]) == 0
	})
}

// waitLocked blocks until done returns true, or returns false at the end of ctx.
func (r *redoService) waitLocked(ctx context.Context, done func() bool) bool {
	stop := context.AfterFunc(ctx, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.changed.Broadcast()
	})
	defer stop()
	for !done() {
		if ctx.Err() != nil {
			return false
		}
		r.changed.Wait()
	}
	return true
}

// register replaces the instances that are registered in a service by the result of
// change. It blocks until a server has accepted or refused them, or ctx ends; after the
// end of ctx they are still sent.
func (r *redoService) register(ctx context.Context, svc naming.ServiceKey, change func([]naming.Instance) []naming.Instance) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return ErrClosed
	}
	x := r.itemLocked(redoKey{kindRegistration, svc})
	x.instances = change(slices.Clone(x.instances))
	if len(x.instances) == 0 {
		return r.doAndWaitLocked(ctx, x, x.deregister())
	}
	return r.doAndWaitLocked(ctx, x, x.register())
}

// acquire adds a user to a subscription or watch and blocks until a server has accepted
// it, or the list of the subscription is known. Each acquire needs a release, unless it
// fails.
func (r *redoService) acquire(ctx context.Context, key redoKey) (*redoItem, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, ErrClosed
	}
	x, next := r.useLocked(key)
	if x.entry != nil && x.entry.shown.Load() != nil {
		x.keep()
		r.doLocked(x, next)
		return x, nil
	}
	if err := r.doAndWaitLocked(ctx, x, next); err != nil {
		r.releaseLocked(x)
		return nil, err
	}
	return x, nil
}

// useLocked adds a user to an item, and returns it with its next step.
func (r *redoService) useLocked(key redoKey) (*redoItem, step) {
	x := r.itemLocked(key)
	if x.users++; x.want {
		return x, stepNone
	}
	return x, x.register()
}

// release removes a user. The last one ends the subscription or watch at the server.
func (r *redoService) release(x *redoItem) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.releaseLocked(x)
}

func (r *redoService) releaseLocked(x *redoItem) {
	if x.users--; x.users <= 0 && x.want && !r.closed {
		r.doLocked(x, x.deregister())
	}
}

// itemLocked returns the item with a key and creates it if it does not exist.
func (r *redoService) itemLocked(key redoKey) *redoItem {
	x := r.items[key.kind][key.svc]
	if x != nil {
		return x
	}
	x = &redoItem{key: key, pauses: backoff{min: r.cfg.BackoffMin, max: r.cfg.BackoffMax}}
	x.online = r.conn != nil
	if key.kind == kindSubscription {
		x.entry = r.cache.get(key.svc)
	}
	if key.kind == kindWatch {
		x.pattern = newPattern(key.svc, r.cfg, r.cache.notifier)
	}
	if key.kind >= kindWatch {
		x.compareTimer = time.AfterFunc(fullSync, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.items[key.kind][key.svc] == x && !r.closed {
				x.compareTimer.Reset(fullSync)
				r.doLocked(x, x.resync())
			}
		})
	}
	r.items[key.kind][key.svc] = x
	return x
}

// event passes an event to an item, if it exists.
func (r *redoService) event(k kind, svc naming.ServiceKey, event func(*redoItem) step) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if x := r.items[k][svc]; x != nil {
		r.doLocked(x, event(x))
	}
}

// refresh asks the server for a service's list again.
func (r *redoService) refresh(svc naming.ServiceKey) {
	r.event(kindSubscription, svc, (*redoItem).resync)
}

// refreshAll asks the server for all lists again.
func (r *redoService) refreshAll() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, x := range r.items[kindSubscription] {
		r.doLocked(x, x.resync())
	}
}

// deregisterAll deregisters everything and blocks until that is done, ctx ends, or the
// connection does, which deregisters as well.
func (r *redoService) deregisterAll(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var left []*redoItem
	for _, x := range r.items[kindRegistration] {
		// Copies end with the connection. A withdrawal would tell the nodes that their instances have stopped.
		if len(x.instances) > 0 && x.instances[0].IsCopy() {
			continue
		}
		if x.instances = nil; x.want {
			r.doLocked(x, x.deregister())
		}
		left = append(left, x)
	}
	conn := r.conn
	done := r.waitLocked(ctx, func() bool {
		left = slices.DeleteFunc(left, func(x *redoItem) bool { return x.synced(x.rev) })
		return len(left) == 0 || conn == nil || r.conn != conn
	})
	if done {
		return nil
	}
	return errors.Join(fmt.Errorf("%d services, including %s: %w", len(left), left[0].key.svc.Grouped(), context.Cause(ctx)), left[0].lastErr)
}

// counts returns the number of registrations and subscriptions, and the number of items
// that no server has accepted yet.
func (r *redoService) counts() (registrations, subscriptions, pending int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for x := range r.all() {
		if x.want && x.key.kind == kindRegistration {
			registrations++
		}
		if x.want && x.key.kind == kindSubscription {
			subscriptions++
		}
		if !x.synced(x.rev) {
			pending++
		}
	}
	return registrations, subscriptions, pending
}

// patterns returns the patterns of all watches.
func (r *redoService) patterns() []*pattern {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []*pattern
	for _, x := range r.items[kindWatch] {
		out = append(out, x.pattern)
	}
	return out
}

// doAndWaitLocked takes the next step of an item and blocks until a server has accepted
// or refused its current revision, or ctx ends. It unlocks mu while it blocks.
func (r *redoService) doAndWaitLocked(ctx context.Context, x *redoItem, next step) error {
	w := &waiter{rev: x.rev, doneCh: make(chan struct{})}
	x.waiters = append(x.waiters, w)
	r.doLocked(x, next)
	r.mu.Unlock()
	select {
	case <-w.doneCh:
	case <-ctx.Done():
	}
	r.mu.Lock()
	select {
	case <-w.doneCh:
		return w.err
	default:
	}
	x.waiters = slices.DeleteFunc(x.waiters, func(o *waiter) bool { return o == w })
	reason := x.lastErr
	if r.conn == nil {
		reason = ErrNotConnected
	}
	if reason == nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("%w (%w)", context.Cause(ctx), reason)
}

// doLocked carries out the next step of an item.
func (r *redoService) doLocked(x *redoItem, next step) {
	x.finish(nil, func(w *waiter) bool { return x.synced(w.rev) })
	switch next {
	case stepRegister, stepDeregister:
		x.stopPause()
		if next == stepRegister {
			x.sentInstances = x.instances
		}
		q := &r.queues[0]
		if x.key.kind != kindRegistration {
			q = &r.queues[1]
		}
		*q = append(*q, redoCall{x, next, x.call})
		r.queued.Signal()
	case stepRemove:
		delete(r.items[x.key.kind], x.key.svc)
		x.stopTimers()
		if x.entry != nil {
			r.cache.drop(x.entry)
		}
		r.changed.Broadcast()
	case stepPause:
		x.stopPause()
		call := x.lastCall
		x.pauseTimer = time.AfterFunc(x.pauses.next(), func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			if x.paused && x.lastCall == call {
				r.doLocked(x, x.retry())
			}
		})
	case stepNone:
	}
}

// work makes one call after another until close.
func (r *redoService) work() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for {
		for len(r.queues[0])+len(r.queues[1]) == 0 && !r.closed {
			r.queued.Wait()
		}
		if r.closed {
			return
		}
		q := &r.queues[0]
		if len(*q) == 0 {
			q = &r.queues[1]
		}
		c := (*q)[0]
		if *q = (*q)[1:]; c.item.call != c.number || r.conn == nil {
			continue // abandoned
		}
		conn, sent := r.conn, c.item.sentInstances
		r.calling++
		r.mu.Unlock()
		err := r.send(conn, c, sent)
		r.mu.Lock()
		r.calling--
		r.endLocked(conn, c, err)
		r.changed.Broadcast()
	}
}

func (r *redoService) send(conn connection, c redoCall, instances []naming.Instance) error {
	ctx, cancel := context.WithTimeout(r.ctx, r.cfg.CallTimeout)
	defer cancel()
	x, register := c.item, c.step == stepRegister
	switch {
	case x.config != nil && register:
		return x.config.sync(ctx, conn)
	case x.config != nil:
		return conn.unlisten(ctx, x.key.svc)
	case x.pattern != nil && register:
		return conn.watch(ctx, x.pattern)
	case x.pattern != nil:
		return conn.unwatch(ctx, x.pattern)
	case x.entry != nil && register:
		return conn.subscribe(ctx, x.entry)
	case x.entry != nil:
		return conn.unsubscribe(ctx, x.key.svc)
	case register:
		return conn.register(ctx, x.key.svc, instances)
	}
	return conn.deregister(ctx, x.key.svc, instances)
}

// endLocked follows the end of a call.
func (r *redoService) endLocked(conn connection, c redoCall, err error) {
	x := c.item
	if x.call != c.number || r.closed {
		return // over a previous connection
	}
	x.lastErr = err
	switch {
	case err == nil:
		x.pauses.reset()
		x.acceptedInstances = nil
		if c.step == stepRegister {
			x.acceptedInstances = x.sentInstances
		}
		r.doLocked(x, x.succeeded(c.number))
		if x.noticed {
			x.noticed = false
			r.doLocked(x, x.resync())
		}
	case final(err):
		rev := x.callRev
		next, back := x.refused(c.number)
		if back {
			if x.instances = x.acceptedInstances; !x.want {
				x.instances, x.users = nil, 0
			}
			if len(x.waiters) == 0 { // no caller gets the error
				r.log.Error("request refused and given up", "kind", x.key.kind, "service", x.key.svc.Grouped(), "err", err)
			}
		} else {
			r.log.Warn("request refused, will retry", "kind", x.key.kind, "service", x.key.svc.Grouped(), "err", err)
		}
		x.finish(err, func(w *waiter) bool { return w.rev <= rev })
		r.doLocked(x, next)
	default:
		r.log.Debug("request failed, will retry", "kind", x.key.kind, "service", x.key.svc.Grouped(), "err", err)
		r.doLocked(x, x.failed(c.number))
		conn.callFailed(err)
	}
	r.metrics.call(x.key.kind.String(), err)
}

// finish returns err to the waiters that match.
func (x *redoItem) finish(err error, match func(*waiter) bool) {
	x.waiters = slices.DeleteFunc(x.waiters, func(w *waiter) bool {
		if !match(w) {
			return false
		}
		w.err = err
		close(w.doneCh)
		return true
	})
}

func (x *redoItem) stopPause() {
	if x.pauseTimer != nil {
		x.pauseTimer.Stop()
		x.pauseTimer = nil
	}
}

func (x *redoItem) stopTimers() {
	x.stopPause()
	if x.compareTimer != nil {
		x.compareTimer.Stop()
	}
	if x.pattern != nil {
		x.pattern.close()
	}
}
