package link

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"rollcall/internal/problem"
	"rollcall/internal/protocol/nacos"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// Config is the configuration of a link.
type Config struct {
	Sides [2]Registry
	// Namespace is the id of the namespace at both sides; empty: all, including those that appear later.
	Namespace string
	// Unlisted are further namespaces of a link for all: those that were never created and may have no services.
	Unlisted []string
	// Services are patterns for the names of services, with a group if they contain @@; empty: all.
	Services []string
	// OneWay copies only from there to here.
	OneWay bool
	// Hold copies every instance to both sides, and keeps one that is registered at neither for this time; 0: no hold.
	Hold time.Duration
	// Keep is the time for which the last lists of a side that does not answer are valid, and for which the link
	// tries to withdraw a copy before it closes its connection.
	Keep time.Duration
	// Interval is the shortest time between two readings of the names. The other periods of a link follow from it.
	Interval time.Duration

	// NewTask returns further work for a namespace; nil: there is none.
	NewTask func(namespace string) Task
	// Unpublished selects the services whose persistent instances [Check] does not compare; nil: none.
	Unpublished func(context.Context, naming.ServiceKey) bool
	// Problems holds the conditions of one link and its tasks.
	Problems *problem.Table
	// Print prints a line about progress. A fault is a condition, which reaches it through [Lines]. The text may come
	// from a server, and is not escaped. Calls can overlap.
	Print func(line string)
	// Observe gets the state of the link twice in each Interval; it may be nil.
	Observe func(Status)
}

// DefaultConfig returns the configuration without sides and callbacks.
func DefaultConfig() Config {
	return Config{
		Namespace: naming.DefaultNamespace, Keep: 3 * time.Minute, Interval: 2 * time.Second,
		Problems: problem.NewTable(),
	}
}

// say prints a line with the time.
func (c Config) say(line string) { c.Print(time.Now().Format("15:04:05 ") + line) }

// Task is further work for one namespace, such as following its configurations. Its methods run concurrently.
type Task interface {
	// Run works until ctx ends. An error before that stops the link.
	Run(ctx context.Context) error
	// Ready returns nil while the task is up to date, and else the reason. A reason other than [ErrStarting] becomes
	// a condition of the link. Ready must not block.
	Ready() error
	// BeforeCopy is called with new and changed copies before they are first sent to a side. ctx ends after 2 s.
	// The call delays only this service. The instances must not be changed.
	BeforeCopy(ctx context.Context, svc naming.ServiceKey, copies []*naming.Instance, to Side)
	// Unpublished reports whether the persistent instances of a service are meant to stay there. It must not block.
	Unpublished(svc naming.ServiceKey) bool
}

// ErrStarting is the reason why a link or a [Task] is not ready before its first pass.
var ErrStarting = errors.New("the link is starting")

// sideError is the failure of a call at one side.
type sideError struct {
	side Side
	err  error
}

func (e *sideError) Error() string {
	switch {
	case denied(e.err) && e.side == There:
		return fmt.Sprintf("%v; name a user with --username that may read and write the services", e.err)
	case denied(e.err):
		return fmt.Sprintf("%v; set ROLLCALL_TOKEN to a token from `rollcall token add` that may read and write the services", e.err)
	}
	return e.err.Error()
}

func (e *sideError) Unwrap() error { return e.err }

// link is a running link or comparison.
type link struct {
	cfg      Config
	rules    rules
	readOnly bool
	readers  [2]*connection         // for names and reports
	starting [2]*semaphore.Weighted // see maxStarting
	stop     context.CancelCauseFunc
	wg       sync.WaitGroup

	supervisedAt atomic.Pointer[time.Time] // nil: never

	mu          sync.Mutex
	namespaces  map[string]*namespace
	connections [2][]*connection
	invalid     []fault // namespaces that cannot be linked
	err         error   // of the last reading of the namespaces
}

// Run links two registries until ctx ends, and then closes its connections and returns nil. It fails if a side cannot
// be used at the start, or a [Task] fails. It reports later faults, and keeps trying.
func Run(ctx context.Context, cfg Config) error {
	err := open(ctx, cfg, false, func(ctx context.Context, l *link) error {
		r, wakeSenders := &reporter{cfg: cfg}, l.startSenders(ctx)
		repairedAt := time.Now()
		for pause.For(ctx, cfg.Interval/2) {
			now := time.Now()
			if l.paused() {
				l.resume(ctx)
			}
			l.supervisedAt.Store(&now)
			repair := now.Sub(repairedAt) >= l.repairInterval()
			if repair {
				repairedAt = now
			}
			r.report(l.supervise(now, repair), now)
			wakeSenders()
		}
		return context.Cause(ctx)
	})
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the caller has stopped the link
	}
	return err
}

// open starts a link, calls use, and stops the link.
func open(ctx context.Context, cfg Config, readOnly bool, use func(context.Context, *link) error) (err error) {
	l := &link{
		cfg: cfg, readOnly: readOnly, namespaces: make(map[string]*namespace),
		starting: [2]*semaphore.Weighted{semaphore.NewWeighted(maxStarting), semaphore.NewWeighted(maxStarting)},
		rules:    rules{nacos: cfg.Sides[There].Nacos, oneWay: cfg.OneWay, hold: cfg.Hold},
	}
	ctx, l.stop = context.WithCancelCause(ctx)
	defer l.close()
	for _, side := range sides() {
		if l.readers[side], err = l.connect(ctx, side, naming.DefaultNamespace); err != nil {
			return err
		}
	}
	for _, side := range sides() {
		if err := l.awaitConnection(ctx, side); err != nil {
			return err
		}
	}
	if cfg.Namespace != "" {
		n := l.addNamespace(cfg.Namespace)
		if err := n.readNames(ctx); err != nil {
			return err
		}
		if err := n.checkVisible(ctx); err != nil {
			return err
		}
		l.startNamespace(ctx, n)
		return use(ctx, l)
	}
	catalogs := l.catalogs()
	read := func(ctx context.Context) error { return l.readNamespaces(ctx, catalogs) }
	if err := read(ctx); err != nil {
		return err
	}
	l.wg.Go(func() { l.poll(ctx, read) })
	return use(ctx, l)
}

// awaitConnection blocks until a side is connected, or has had the time to try each of its servers.
func (l *link) awaitConnection(ctx context.Context, side Side) error {
	deadline := time.Now().Add(callTimeout)
	for {
		err := l.readers[side].hooks.Outdated()
		switch {
		case err == nil:
			return nil
		case errors.Is(err, errNoCopies), errors.Is(err, errSwitched):
			return err
		case time.Now().After(deadline):
			return fmt.Errorf("%w; a link also needs the gRPC port, which is 1000 above the main port", err)
		case !pause.For(ctx, 10*time.Millisecond):
			return context.Cause(ctx)
		}
	}
}

// close ends the connections, and with them the copies. It returns when all goroutines have ended.
func (l *link) close() {
	l.stop(nil)
	for _, s := range l.services() {
		s.mu.Lock() // no goroutine starts after this, because the context of the service has ended
		if s.holdTimer != nil {
			s.holdTimer.Stop()
		}
		s.mu.Unlock()
	}
	l.wg.Wait()
	for _, c := range slices.Concat(l.connections[:]...) {
		l.wg.Go(func() { _ = c.Close() })
	}
	l.wg.Wait()
}

func (l *link) catalogs() [2]*nacos.Client {
	return [2]*nacos.Client{l.readers[Here].catalog(), l.readers[There].catalog()}
}

// readNamespaces starts the namespaces of both sides that are new. It never stops one.
func (l *link) readNamespaces(ctx context.Context, catalogs [2]*nacos.Client) (err error) {
	var invalid []fault
	ids := slices.Clone(l.cfg.Unlisted)
	defer func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.invalid, l.err = invalid, err
	}()
	for _, side := range sides() {
		more, err := catalogs[side].NamespaceIDs(ctx)
		if err != nil {
			return &sideError{side, fmt.Errorf("list all namespaces: %w", err)}
		}
		ids = append(ids, more...)
	}
	for _, id := range ids {
		if err := naming.CheckNamespace(id); err != nil {
			invalid = append(invalid, invalidName(problem.Named(id), "the namespace "+id, err))
		} else if n := l.addNamespace(id); n != nil {
			l.wg.Go(func() {
				_ = n.readNames(ctx) // the supervisor reports it
				l.startNamespace(ctx, n)
			})
		}
	}
	return nil
}

// addNamespace returns a new namespace, or nil if the link has it already.
func (l *link) addNamespace(id string) *namespace {
	l.mu.Lock()
	known := l.namespaces[id] != nil
	l.mu.Unlock()
	if known {
		return nil
	}
	n := &namespace{link: l, id: id, catalogs: l.catalogs(), load: make(map[*shard]int), services: make(map[naming.ServiceKey]*service)}
	if l.cfg.NewTask != nil && !l.readOnly {
		n.task = l.cfg.NewTask(id)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.namespaces[id] = n
	return n
}

// startNamespace starts the goroutines of a namespace.
func (l *link) startNamespace(ctx context.Context, n *namespace) {
	l.wg.Go(func() { l.poll(ctx, n.readNames) })
	if n.task != nil {
		l.wg.Go(func() {
			if err := n.task.Run(ctx); err != nil {
				l.stop(fmt.Errorf("namespace %s: %w", n.id, err))
			}
		})
	}
}

// poll calls read until ctx ends. It uses at most a tenth of a slow server's time.
func (l *link) poll(ctx context.Context, read func(context.Context) error) {
	for delay := l.cfg.Interval; pause.For(ctx, delay); {
		began := time.Now()
		delay = l.cfg.Interval
		if read(ctx) == nil {
			delay = min(max(delay, 10*time.Since(began)), l.repairInterval())
		}
	}
}

func (l *link) repairInterval() time.Duration { return 15 * l.cfg.Interval }

func (l *link) allNamespaces() []*namespace {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Values(l.namespaces))
}

func (l *link) services() (all []*service) {
	for _, n := range l.allNamespaces() {
		all = append(all, n.all()...)
	}
	return all
}

// nameOf returns the name of a service for people, without the parts that are implied.
func (l *link) nameOf(svc naming.ServiceKey) string {
	name := svc.Grouped()
	if svc.Group == naming.DefaultGroup {
		name = svc.Name
	}
	if l.cfg.Namespace == "" {
		return svc.Namespace + "/" + name
	}
	return name
}
