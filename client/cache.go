package client

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/client/internal/work"
	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// cache holds the lists of all services that the application uses.
type cache struct {
	cfg      Config
	log      *slog.Logger
	notifier *work.Queue
	reporter *work.Queue                    // apart from the notifier, so that a slow callback delays no other service
	disk     *diskCache                     // nil: none
	stored   map[naming.ServiceKey]*Service // lists of the disk cache at the start; read only
	redo     refresher

	graceForUnseenOnly, deferred bool // see clienthook.Hooks

	mu       sync.Mutex
	entries  map[naming.ServiceKey]*entry
	failover map[naming.ServiceKey]*Service // shown in place of other lists; nil: failover is off
}

// refresher connects the cache to the server.
type refresher interface {
	refresh(svc naming.ServiceKey) // asks for a list again; does not block
	sendReport(e *entry)
}

// entry holds the list of one service. The application sees shown, which comes from the
// server, the disk cache or the failover files.
type entry struct {
	job           work.Job
	reportJob     work.Job
	logged        []*naming.Instance // list of the last log line; used by logChange only
	cache         *cache
	key           naming.ServiceKey
	shown         atomic.Pointer[snapshot] // nil: no list yet
	subscriptions work.Group

	mu       sync.Mutex
	live     *Service  // from the server or the disk cache; nil: none yet
	failover *Service  // shown in place of live; nil: none
	revision uint64    // number of lists accepted from servers
	session  uint64    // connection that the last one came over; 0: none
	received time.Time // of the last one
	withheld error     // why the server has refused a newer one

	// For reports to the server.
	listed   *Service // see usage
	users    []*Subscription
	passedOn []*naming.Instance // see clienthook.Client.PassedOn
	applied  *Service           // see clienthook.Client.Applied; nil: none
	reported usage

	selections []applied.Selection // see clienthook.Client.Selected

	// During the grace period after a reconnect, live also has the instances that are
	// missing at the server.
	newest     *Service           // list of the server; nil: no grace period
	unseen     []*naming.Instance // in no list since the reconnect
	graceTimer *time.Timer        // nil: no grace period
	expired    bool               // the grace period ends with the next list
}

// sourceServer is the source of a list that is not from a file.
const sourceServer = "server"

// snapshot is one list with its table for selection.
type snapshot struct {
	service Service
	table   atomic.Pointer[table] // nil until it is needed
}

func newCache(cfg Config, n *work.Queue) *cache {
	return &cache{cfg: cfg, log: cfg.logger(), notifier: n, reporter: work.NewQueue(), entries: make(map[naming.ServiceKey]*entry)}
}

// find returns a service's entry, nil if there is none.
func (c *cache) find(key naming.ServiceKey) *entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[key]
}

// get returns a service's entry and creates it if it does not exist.
func (c *cache) get(key naming.ServiceKey) *entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[key]
	if e == nil {
		e = &entry{cache: c, key: key, live: c.stored[key], failover: c.failover[key]}
		e.job.Run = e.logChange
		e.reportJob.Run = func() { c.redo.sendReport(e) }
		e.showLocked()
		c.entries[key] = e
	}
	return e
}

// offline returns a list without a server: from the failover files or, if disk is set,
// from the disk cache. It returns nil if there is none.
func (c *cache) offline(key naming.ServiceKey, disk bool) *Service {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.failover[key]; s != nil || !disk {
		return s
	}
	return c.stored[key]
}

// drop removes an entry.
func (c *cache) drop(e *entry) {
	c.mu.Lock()
	if c.entries[e.key] == e {
		delete(c.entries, e.key)
	}
	c.mu.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.endGraceLocked()
}

// all returns the entries in no particular order.
func (c *cache) all() []*entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Values(c.entries))
}

// each calls a function for all entries, each with its lock held.
func (c *cache) each(locked func(*entry)) {
	for _, e := range c.all() {
		e.mu.Lock()
		locked(e)
		e.mu.Unlock()
	}
}

// setFailover replaces the lists of the failover files; nil switches failover off.
func (c *cache) setFailover(lists map[naming.ServiceKey]*Service) {
	c.mu.Lock()
	c.failover = lists
	c.mu.Unlock()
	c.each(func(e *entry) {
		e.failover = lists[e.key]
		e.showLocked()
	})
}

// startGracePeriods starts the grace period of all entries, see Config.GracePeriod.
func (c *cache) startGracePeriods() { c.each((*entry).startGraceLocked) }

// close stops the timers of all entries.
func (c *cache) close() { c.each((*entry).endGraceLocked) }

// quietTime is the time without a list after which the server may have lost a subscription.
const quietTime = time.Minute

// refreshQuiet subscribes again to the services without a list for some time.
func (c *cache) refreshQuiet(quiet time.Duration) {
	for _, e := range c.all() {
		if _, source, at := e.current(); source == sourceServer && time.Since(at) >= quiet {
			c.redo.refresh(e.key) // does nothing while a call is in progress or paused
		}
	}
}

// update queries a list over a connection and passes it to answer.
func (e *entry) update(session uint64, query func() (*Service, error)) error {
	e.mu.Lock()
	revision := e.revision
	e.mu.Unlock()
	s, err := query()
	if err == nil {
		e.answer(s, session, revision)
	}
	return err
}

// outcome is the result of a received list.
type outcome uint8

const (
	accepted outcome = iota
	ignored
	outdated // older than the current list; the server's clock may have gone back
)

// push handles a list that the server pushed over a connection.
func (e *entry) push(s *Service, session uint64) outcome {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case session < e.session: // a previous connection
		return ignored
	case session == e.session && s.LastRefTimeMs == e.timeLocked():
		return ignored
	case session == e.session && s.LastRefTimeMs < e.timeLocked():
		return outdated
	}
	e.acceptLocked(s, session)
	return accepted
}

// answer handles the answer to a query that was sent at a revision of the entry. Without a
// later push the answer is the newest list, whatever its time: the server's clock may have
// gone back, or the clock of another server may differ.
func (e *entry) answer(s *Service, session, revision uint64) outcome {
	e.mu.Lock()
	defer e.mu.Unlock()
	if session < e.session || e.revision != revision && session == e.session && s.LastRefTimeMs <= e.timeLocked() {
		return ignored
	}
	e.acceptLocked(s, session)
	return accepted
}

// timeLocked returns the time of the newest list.
func (e *entry) timeLocked() int64 {
	switch {
	case e.newest != nil:
		return e.newest.LastRefTimeMs
	case e.live != nil:
		return e.live.LastRefTimeMs
	}
	return 0
}

func (e *entry) acceptLocked(s *Service, session uint64) {
	reconnected := e.session != 0 && session > e.session
	e.revision++
	e.session, e.received, e.listed, e.withheld = session, time.Now(), s, nil
	if e.live != nil && e.cache.cfg.EmptyProtection && !slices.ContainsFunc(s.Instances, selectable) && len(e.live.Instances) > 0 {
		kept := *s
		kept.Instances, kept.ReachedProtection = e.live.Instances, e.live.ReachedProtection
		s = &kept
	}
	switch {
	case reconnected:
		e.startGraceLocked()
	case e.expired:
		e.endGraceLocked()
	}
	if e.graceTimer != nil {
		e.newest, e.unseen = s, missingIn(s.Instances, e.unseen)
		merged, protected := *s, e.live.Instances
		if e.cache.graceForUnseenOnly {
			protected = e.unseen
		}
		merged.Instances = union(s.Instances, protected)
		s = &merged
	}
	e.setLocked(s)
	if s == e.listed {
		e.listed = e.live // equal, and may share the memory of the previous list
	}
}

// setLocked replaces the live list. An unchanged list keeps its memory.
func (e *entry) setLocked(s *Service) {
	if e.live != nil && slices.EqualFunc(e.live.Instances, s.Instances, (*naming.Instance).Equal) {
		kept := *s
		kept.Instances = e.live.Instances
		s = &kept
	} else if e.cache.disk != nil {
		e.cache.disk.changed(s)
	}
	e.live = s
	e.showLocked()
}

// startGraceLocked starts or extends the grace period.
func (e *entry) startGraceLocked() {
	if e.cache.cfg.GracePeriod <= 0 || e.live == nil {
		return
	}
	if e.graceTimer != nil {
		e.graceTimer.Stop()
	}
	if e.newest == nil {
		e.newest = e.live
	}
	e.unseen, e.expired = e.live.Instances, false
	e.graceTimer = time.AfterFunc(e.cache.cfg.GracePeriod, e.expire)
}

// expire ends the grace period. If instances are missing at the server it first asks the
// server again, because the push of their return may be lost or on its way.
func (e *entry) expire() {
	e.mu.Lock()
	newest := e.newest
	e.expired = newest != nil && len(e.live.Instances) > len(newest.Instances)
	missing := e.expired
	if newest != nil && !missing {
		e.endGraceLocked()
		e.setLocked(newest)
	}
	e.mu.Unlock()
	if missing {
		e.cache.redo.refresh(e.key)
	}
}

func (e *entry) endGraceLocked() {
	if e.graceTimer != nil {
		e.graceTimer.Stop()
	}
	e.graceTimer, e.newest, e.unseen, e.expired = nil, nil, nil, false
}

// showLocked publishes the current list and notifies the subscriptions.
func (e *entry) showLocked() {
	s := e.live
	if e.failover != nil {
		s = e.failover
	}
	if s == nil {
		return
	}
	e.cache.reporter.Add(&e.reportJob)
	if old := e.shown.Load(); old != nil && sameList(&old.service, s) {
		return
	}
	service := *s
	service.Key = e.key
	e.shown.Store(&snapshot{service: service})
	e.cache.notifier.AddGroup(&e.subscriptions)
	if e.cache.log.Enabled(context.Background(), slog.LevelInfo) {
		e.cache.notifier.Add(&e.job)
	}
}

// current returns the list that the application sees, its source and its time: that of its
// arrival from a server, or the one in its file. The source is empty while there is no list.
func (e *entry) current() (list []*naming.Instance, source string, at time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.failover != nil:
		return e.failover.Instances, "failover", time.UnixMilli(e.failover.LastRefTimeMs)
	case e.live == nil:
		return nil, "", time.Time{}
	case e.revision == 0:
		return e.live.Instances, "cache", time.UnixMilli(e.live.LastRefTimeMs)
	}
	return e.live.Instances, sourceServer, e.received
}

// logChange logs the difference from the list of the previous log line. The notifier calls it,
// so that a slow logger holds no lock.
func (e *entry) logChange() {
	list, source, _ := e.current()
	added, removed, changed := diff(e.logged, list)
	if e.logged = list; len(added)+len(removed)+len(changed) > 0 {
		e.cache.log.Info("list changed", "service", e.key.Grouped(), "source", source, "instances", len(list),
			"added", summary(added), "removed", summary(removed), "changed", summary(changed))
	}
}

// summary returns the first addresses of a list and the number of the others.
func summary(list []*naming.Instance) string {
	const limit = 10
	var out []string
	for _, i := range list[:min(len(list), limit)] {
		out = append(out, i.Key().Address())
	}
	if len(list) > limit {
		out = append(out, fmt.Sprintf("and %d more", len(list)-limit))
	}
	return strings.Join(out, " ")
}

// sameList reports whether two lists share their instances and have the same time.
func sameList(a, b *Service) bool {
	if a.LastRefTimeMs != b.LastRefTimeMs || len(a.Instances) != len(b.Instances) || a.ReachedProtection != b.ReachedProtection {
		return false
	}
	return len(a.Instances) == 0 || &a.Instances[0] == &b.Instances[0]
}
