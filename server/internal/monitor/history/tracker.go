package history

import (
	"context"
	"encoding/json"
	"hash/crc32"
	"log/slog"
	"slices"
	"sync"
	"time"

	"rollcall/consistency"
	"rollcall/internal/printable"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

const (
	interval     = time.Second // between two reviews
	saveInterval = 5 * time.Minute

	maxAddresses = 100_000 // that have ended, in all services
	maxGone      = 2000    // services without instances whose history is kept
	maxVersions  = 16      // values of the metadata key version that a service tells apart
)

// service is the history of one service. Its exported fields are saved.
type service struct {
	Timeline timeline
	Ends     ends
	Versions []uint32  // checksums of the values of version that its instances had last
	Emptied  time.Time // since when it has had no instance in traffic; zero: it has one

	changed  bool // since the last review
	gone     bool // it has no instances
	restarts int  // since the last review
}

// Tracker keeps the history at one node. Safe for concurrent use.
type Tracker struct {
	router     *consistency.Router
	log        *slog.Logger
	file       string
	askBegan   fanout.Question[struct{}, time.Time]
	askPage    fanout.Question[naming.ServiceKey, []byte]
	askDismiss fanout.Question[naming.ServiceKey, bool]

	stop context.CancelFunc
	wg   sync.WaitGroup

	mu           sync.Mutex
	loaded       bool
	began        time.Time // of the history, perhaps at another node
	gaps         []gap
	services     map[naming.ServiceKey]*service
	addresses    int             // in all services
	moving       consistency.Key // the instance that the last change removed for another connection
	publications map[Version]*publication
	receipts     int // in all publications
}

// New returns a tracker that keeps its history in file. Call it before the stores start.
func New(file string, router *consistency.Router, nodes *fanout.Nodes, log *slog.Logger) *Tracker {
	t := &Tracker{
		router: router, log: log.With("component", "history"), file: file, stop: func() {},
		services: make(map[naming.ServiceKey]*service), publications: make(map[Version]*publication),
	}
	t.askBegan = fanout.Register(nodes, "history", t.localBegan)
	t.askPage = fanout.Register(nodes, "history.page", t.localPage)
	t.askDismiss = fanout.Register(nodes, "history.dismiss", t.dismissHere)
	router.Watch(t.watch)
	return t
}

// Start starts the goroutine.
func (t *Tracker) Start() error {
	ctx, stop := context.WithCancel(context.Background())
	t.stop = stop
	t.wg.Go(func() { t.run(ctx) })
	return nil
}

// Close saves the history, and returns when the goroutine has ended.
func (t *Tracker) Close() error {
	t.stop()
	t.wg.Wait()
	return nil
}

func (t *Tracker) run(ctx context.Context) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	next := func() bool {
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
		return ctx.Err() == nil
	}
	for t.router.Store(true).Ready() != nil {
		if !next() {
			return
		}
	}
	if !t.load(ctx) {
		return
	}
	for expired, saved := time.Now(), time.Now(); next(); {
		t.review()
		if time.Since(expired) >= time.Minute {
			expired = time.Now()
			t.expire(expired)
		}
		if time.Since(saved) >= saveInterval {
			saved = time.Now()
			problem.HistoryUnwritten.Set(t.log, problem.Self(), t.save())
		}
	}
	t.review()
	if err := t.save(); err != nil {
		problem.Passing(t.log, "the history of services was not saved at the shutdown", "err", err)
	}
}

func (t *Tracker) serviceLocked(k naming.ServiceKey) *service {
	s := t.services[k]
	if s == nil {
		s = &service{changed: true}
		t.services[k] = s
	}
	return s
}

// watch receives the changes of both stores. It runs in the path of every write.
func (t *Tracker) watch(c consistency.Change) {
	if c.Service.Name == "" {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.serviceLocked(c.Service)
	s.changed = true
	switch {
	case c.Collection == consistency.CollectionOverrides && c.Source == consistency.SourceLive:
		if k, err := naming.ParseInstanceKey(c.Name); err == nil && isDrain(c.New) && !isDrain(c.Old) {
			s.Timeline.mark(time.Now(), mark{Kind: markDrain, Value: k.Address()})
		}
	case c.Before == nil && c.After != nil && c.After.Ephemeral:
		t.arrivedLocked(s, &c)
	case c.Before != nil && c.After == nil && c.Before.Ephemeral:
		t.endedLocked(s, &c)
	}
}

func isDrain(override []byte) bool {
	var o naming.Override
	return json.Unmarshal(override, &o) == nil && o.Drain() != nil
}

// arrivedLocked tells an arrival from a client that has reconnected. The store removes the old connection's entry
// just before it adds the new one, or later if that connection is still open.
func (t *Tracker) arrivedLocked(s *service, c *consistency.Change) {
	moved := t.moving == consistency.Key{Service: c.Service, Instance: c.Instance}
	t.moving = consistency.Key{}
	switch {
	case s.Ends.isAway(c.Instance):
		s.restarts++
		s.Ends.arrive(c.Instance, time.Now())
	case s.Ends.Vacancies == 0 || moved || c.Source == consistency.SourceDisk:
	case len(t.router.Store(true).AtAddress(c.Service, c.Instance.IP, c.Instance.Port)) == 1:
		s.Ends.arrive(c.Instance, time.Now())
	}
}

func (t *Tracker) endedLocked(s *service, c *consistency.Change) {
	unannounced := c.Cause == consistency.CauseConnectionClosed || c.Cause == consistency.CauseHeartbeatExpired
	t.moving = consistency.Key{}
	switch {
	case c.Cause == consistency.CauseRegisteredElsewhere:
		t.moving = consistency.Key{Service: c.Service, Instance: c.Instance}
	case c.Source != consistency.SourceLive || c.Before.IsCopy():
	case c.Cause == consistency.CauseClient:
		s.Ends.deregister(time.Now())
	case unannounced && t.wasServing(c) && t.addresses < maxAddresses:
		t.addresses++ // the next review corrects it for a known address
		s.Ends.vanish(c.Instance, time.Now())
	}
}

// wasServing reports whether a removed instance was enabled and had a weight, with the overrides of operators.
func (t *Tracker) wasServing(c *consistency.Change) bool {
	s, _ := t.router.Store(false).ServiceAt(c.Service, c.Instance)
	s.Instances = []*naming.Instance{c.Before}
	i := s.Effective()[0]
	return i.Enabled && i.Weight > 0
}

// review counts the instances of the changed services, and then judges the ends of all.
func (t *Tracker) review() {
	for _, k := range t.takeChanged() {
		now, _ := t.router.Service(k)
		count, versions := len(inTraffic(&now)), versionsOf(&now)
		t.mu.Lock()
		t.serviceLocked(k).observe(count, versions, len(now.Instances) == 0)
		t.mu.Unlock()
	}
	t.mu.Lock()
	now := time.Now()
	t.addresses = 0
	for _, s := range t.services {
		if s.Ends.Addresses != nil {
			s.Ends.review(s.Timeline.InTraffic, now)
			t.addresses += len(s.Ends.Addresses)
		}
	}
	var full error
	if t.addresses >= maxAddresses {
		full = errFull
	}
	t.mu.Unlock()
	problem.HistoryFull.Set(t.log, problem.Self(), full, "limit", maxAddresses)
}

func (t *Tracker) takeChanged() (keys []naming.ServiceKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for k, s := range t.services {
		if s.changed {
			s.changed, keys = false, append(keys, k)
		}
	}
	return keys
}

// inTraffic returns the instances that callers choose. With protection they choose unhealthy ones too.
// The caller must not modify the result.
func inTraffic(s *naming.Service) []*naming.Instance {
	protected := s.Settings != nil && naming.Filter{}.View(s).ReachedProtection
	out := func(i *naming.Instance) bool { return !i.Enabled || i.Weight <= 0 || !i.Healthy && !protected }
	all := s.Effective()
	if slices.ContainsFunc(all, out) {
		return slices.DeleteFunc(slices.Clone(all), out)
	}
	return all
}

// versionsOf returns the first values of the metadata key version, in the order of the instances.
func versionsOf(s *naming.Service) (values []string) {
	for _, i := range s.Instances {
		if v := i.Metadata["version"]; v != "" && len(values) < maxVersions && !slices.Contains(values, v) {
			values = append(values, v)
		}
	}
	return values
}

func checksums(values []string) (sums []uint32) {
	for _, v := range values {
		sums = append(sums, crc32.ChecksumIEEE([]byte(v)))
	}
	return sums
}

// observe records the present state of a service. It marks new values of the metadata key version, except the first
// ones that it sees.
func (s *service) observe(count int, versions []string, gone bool) {
	now := time.Now()
	s.Timeline.record(now, count, s.restarts)
	s.restarts, s.gone = 0, gone
	switch {
	case count > 0:
		s.Emptied = time.Time{}
	case s.Emptied.IsZero():
		s.Emptied = now
	}
	if len(versions) == 0 {
		return
	}
	sums := checksums(versions)
	for n, sum := range sums {
		if s.Versions != nil && !slices.Contains(s.Versions, sum) {
			s.Timeline.mark(now, mark{Kind: markVersion, Value: printable.Clip(versions[n], maxValueBytes)})
		}
	}
	s.Versions = sums
}

// expire forgets what is too old to be shown, and the services that have been gone for longest.
func (t *Tracker) expire(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.gaps = slices.DeleteFunc(t.gaps, func(g gap) bool { return now.Sub(g.To) > day })
	t.expirePublicationsLocked(now)
	var gone []naming.ServiceKey
	for k, s := range t.services {
		s.Timeline.expire(now)
		if s.gone && !s.changed {
			gone = append(gone, k)
		}
	}
	slices.SortFunc(gone, func(a, b naming.ServiceKey) int { return t.services[b].Emptied.Compare(t.services[a].Emptied) })
	for n, k := range gone {
		if n >= maxGone || now.Sub(t.services[k].Emptied) > day {
			delete(t.services, k)
		}
	}
}
