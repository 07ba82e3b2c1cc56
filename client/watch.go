package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/client/internal/work"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// fullSync is the interval at which a watch is compared with the server.
const fullSync = 3 * time.Minute

// ServicesChange is a change of the services that a watch matches. Its slices are sorted.
// Do not change them.
type ServicesChange struct {
	Services []naming.ServiceKey // after the change
	// Added and Removed are the differences from the previous change of the watch.
	Added, Removed []naming.ServiceKey
}

// Watch is a subscription to the names of services. Its methods are safe for concurrent
// use.
type Watch struct {
	job    work.Job
	client *Client
	item   *redoItem
	fn     func(ServicesChange)
	closed atomic.Bool

	// Used by notify only.
	notified bool
	last     []naming.ServiceKey // of the last change
}

// Watch calls fn with the services that match, once the server has sent all of them, and
// after each change. A service exists while it has an instance. group and service are
// patterns: a text with an optional * at the start and at the end; an empty pattern is *.
//
// It blocks until a server has accepted the watch, or ctx ends. The watch survives
// disconnects, until its Close or the client's. [Client.Subscribe] describes the calls of
// fn. Servers before 3.0 and [ModeHTTP] do not support it ([ErrUnsupported]). A server
// refuses too many patterns with a [*ServerError], and may report only some hundred
// services of one pattern, which the client logs.
func (c *Client) Watch(ctx context.Context, group, service string, fn func(ServicesChange)) (*Watch, error) {
	if fn == nil {
		return nil, errors.New("watch: fn is nil; pass a function")
	}
	for _, p := range []*string{&group, &service} {
		if *p == "" {
			*p = "*"
		}
		if strings.Contains(*p, ">>") || strings.Contains(strings.TrimSuffix(strings.TrimPrefix(*p, "*"), "*"), "*") {
			return nil, fmt.Errorf("watch: pattern is %q: a * is allowed only at its start and end", *p)
		}
	}
	item, err := c.redo.acquire(ctx, redoKey{kindWatch, naming.ServiceKey{Namespace: c.cfg.Namespace, Group: group, Name: service}})
	if err != nil {
		return nil, fmt.Errorf("watch %s in %s: %w", service, group, err)
	}
	w := &Watch{client: c, item: item, fn: fn}
	w.job.Run = w.notify
	c.notifier.Join(&item.pattern.watches, &w.job)
	return w, nil
}

// Close ends the watch. It does not wait for a running callback, and no callback starts
// after it.
func (w *Watch) Close() {
	if !w.closed.Swap(true) {
		w.client.notifier.Leave(&w.item.pattern.watches, &w.job)
		w.client.redo.release(w.item)
	}
}

// notify reports the current services if they differ from the last ones.
func (w *Watch) notify() {
	now, complete := w.item.pattern.list()
	change := ServicesChange{Services: now}
	change.Added, change.Removed, _ = diffSorted(w.last, now, naming.ServiceKey.Compare, nil)
	if w.closed.Load() || !complete || w.notified && len(change.Added)+len(change.Removed) == 0 {
		return
	}
	w.notified, w.last = true, now
	w.fn(change)
}

// pattern holds the names of the services that match a pattern.
type pattern struct {
	key         naming.ServiceKey // group and name may have a * at their ends
	notifier    *work.Queue
	gracePeriod time.Duration
	watches     work.Group

	mu       sync.Mutex
	services map[naming.ServiceKey]struct{}
	sorted   []naming.ServiceKey // nil: to be sorted again
	complete bool                // the server has sent all services
	session  uint64              // connection of the last update

	// During the grace period after a reconnect, services that the server has removed stay
	// in services until the timer fires.
	removed    map[naming.ServiceKey]struct{}
	graceTimer *time.Timer // nil: no grace period
}

func newPattern(key naming.ServiceKey, cfg Config, n *work.Queue) *pattern {
	return &pattern{key: key, notifier: n, gracePeriod: cfg.GracePeriod, services: make(map[naming.ServiceKey]struct{})}
}

// String returns the pattern as in requests.
func (p *pattern) String() string { return p.key.Namespace + ">>" + p.key.Group + ">>" + p.key.Name }

// matches reports whether the pattern matches a service.
func (p *pattern) matches(svc naming.ServiceKey) bool {
	return svc.Namespace == p.key.Namespace && naming.Matches(p.key.Group, svc.Group) && naming.Matches(p.key.Name, svc.Name)
}

// close stops the timer.
func (p *pattern) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endGraceLocked()
}

func (p *pattern) endGraceLocked() {
	if p.graceTimer != nil {
		p.graceTimer.Stop()
	}
	p.graceTimer, p.removed = nil, nil
}

// list returns the sorted services, and whether they are complete.
func (p *pattern) list() ([]naming.ServiceKey, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sorted == nil {
		p.sorted = slices.AppendSeq(make([]naming.ServiceKey, 0, len(p.services)), maps.Keys(p.services))
		slices.SortFunc(p.sorted, naming.ServiceKey.Compare)
	}
	return p.sorted, p.complete
}

// begin prepares for the updates over a connection.
func (p *pattern) begin(session uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.session != 0 && session > p.session && p.gracePeriod > 0 {
		p.endGraceLocked()
		p.removed = make(map[naming.ServiceKey]struct{})
		p.graceTimer = time.AfterFunc(p.gracePeriod, p.expire)
	}
	p.session = max(p.session, session)
}

// expire ends the grace period and removes the services that have not returned.
func (p *pattern) expire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for k := range p.removed {
		delete(p.services, k)
	}
	p.endGraceLocked()
	p.notifyLocked()
}

// update applies an update that the server sent over a connection. finished reports that
// the services are complete.
func (p *pattern) update(session uint64, added, removed []naming.ServiceKey, finished bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if session < p.session {
		return
	}
	for _, k := range added {
		p.services[k] = struct{}{}
		delete(p.removed, k)
	}
	for _, k := range removed {
		if _, ok := p.services[k]; ok && p.graceTimer != nil {
			p.removed[k] = struct{}{}
			continue
		}
		delete(p.services, k)
	}
	p.complete = p.complete || finished
	p.notifyLocked()
}

func (p *pattern) notifyLocked() {
	p.sorted = nil
	p.notifier.AddGroup(&p.watches)
}

// received returns the services that the server has sent, as in a request.
func (p *pattern) received() (keys []string, complete bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	keys = []string{}
	for k := range p.services {
		if _, removed := p.removed[k]; !removed {
			keys = append(keys, k.Namespace+naming.Separator+k.Grouped())
		}
	}
	return keys, p.complete
}

// watch sends the known services with the request, and the server answers with the
// differences.
func (s *grpcSession) watch(ctx context.Context, p *pattern) error {
	if !s.abilities[abilityFuzzyWatch] {
		return ErrUnsupported
	}
	p.begin(s.number)
	keys, complete := p.received()
	err := s.fuzzyWatch(ctx, p, request{"watchType": wire.WatchFuzzy, "initializing": !complete, "receivedGroupKeys": keys})
	if refusal, ok := errors.AsType[*ServerError](err); ok && refusal.Code == wire.CodeTooManyMatches {
		s.log.Warn("watch matches more services than the server reports", "pattern", p.String(), "err", err)
		return nil
	}
	return err
}

func (s *grpcSession) unwatch(ctx context.Context, p *pattern) error {
	if !s.abilities[abilityFuzzyWatch] {
		return nil
	}
	return s.fuzzyWatch(ctx, p, request{"watchType": wire.CancelWatchFuzzy, "initializing": false, "receivedGroupKeys": []string{}})
}

func (s *grpcSession) fuzzyWatch(ctx context.Context, p *pattern, q request) error {
	q["namespace"], q["groupKeyPattern"], q["module"] = p.key.Namespace, p.String(), "naming"
	_, err := s.call(ctx, wire.TypeFuzzyWatch, q)
	return err
}

// watched handles an update of watched services.
func (c *Client) watched(number uint64, typ string, body []byte) error {
	type change struct {
		Service wire.Str `json:"serviceKey"`
		Type    wire.Str `json:"changedType"`
	}
	var update struct {
		Sync     wire.Str `json:"syncType"`
		Pattern  wire.Str `json:"groupKeyPattern"`
		Contexts []change `json:"contexts"`
		change
	}
	if err := json.Unmarshal(body, &update); err != nil {
		return err
	}
	changes := update.Contexts
	if typ == wire.TypeFuzzyChange {
		changes = []change{update.change}
	}
	var key naming.ServiceKey
	var added, removed []naming.ServiceKey
	for _, ch := range changes {
		var ok bool
		key, ok = wire.ParseServiceKey(string(ch.Service))
		switch {
		case !ok:
			return fmt.Errorf("serviceKey is %q: it must be namespace@@group@@service", naming.Clip(string(ch.Service)))
		case ch.Type == wire.FuzzyDeleted:
			removed = append(removed, key)
		default:
			added = append(added, key)
		}
	}
	for _, p := range c.redo.patterns() {
		switch {
		case typ == wire.TypeFuzzyChange: // has one service and no pattern
			if p.matches(key) {
				p.update(number, added, removed, false)
			}
		case string(update.Pattern) == p.String():
			p.update(number, added, removed, update.Sync == wire.FuzzyFinish)
		}
	}
	return nil
}
