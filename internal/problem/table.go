package problem

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"rollcall/internal/text/printable"
)

const (
	refreshInterval = time.Second
	reminder        = 10 * time.Minute // between two lines about a condition
	seenFor         = 15 * time.Minute // see [Kind.Seen]

	maxKept   = 10_000 // entries of a kind; further ones are ignored
	maxListed = 100    // subjects of a kind, and its log lines between two reminders
	maxText   = 1 << 10
)

// Table holds the conditions of a process. Safe for concurrent use. Parts write to it through a [Reporter].
type Table struct {
	probing sync.Mutex // held while probes run, so that an older result cannot replace a newer one
	probes  []func()

	mu      sync.Mutex
	shelves []shelf // by the index of the kind
	streaks map[string]streak
}

// shelf holds the conditions of one kind.
type shelf struct {
	size    atomic.Int32 // of entries; it may be read without the mutex
	entries map[Subject]*entry
	lines   *rate.Limiter
}

type entry struct {
	report          // the latest
	since, loggedAt time.Time
	reports         int
}

// report is one call about a fault.
type report struct {
	log     *slog.Logger
	attrs   []slog.Attr
	at      time.Time
	expires bool
}

func newReport(log *slog.Logger, err error, args []any, expires bool) report {
	attrs := slog.Group("", args...).Value.Group()
	if err != nil {
		attrs = append(attrs, slog.Any("err", err))
	}
	for n, a := range attrs {
		if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
			attrs[n].Value = slog.StringValue(clip(a.Value.String()))
		}
	}
	return report{log, attrs, time.Now(), expires}
}

func cut(text string) string { return printable.Clip(text, maxText) }

// clip returns a bounded copy of a text, which may be part of a large request.
func clip(text string) string { return strings.Clone(cut(text)) }

func (s Subject) mapped(f func(string) string) Subject {
	for _, text := range []*string{&s.Name, &s.Node, &s.Source, &s.Key.Namespace, &s.Key.Group, &s.Key.Name} {
		*text = f(*text)
	}
	return s
}

func (e *entry) expired(now time.Time) bool { return e.expires && now.Sub(e.at) >= seenFor }

func (e *entry) shown(k *Kind, now time.Time) bool {
	if e.expires {
		return !e.expired(now) && e.at.Sub(e.since) >= k.Delay
	}
	return now.Sub(e.since) >= k.Delay
}

// NewTable returns a table without conditions.
func NewTable() *Table {
	return &Table{shelves: make([]shelf, len(kinds)), streaks: make(map[string]streak)}
}

// Watch adds a function that reports conditions which follow from a state, and not from an attempt.
// It runs in every [Table.Refresh], and must not wait.
func (t *Table) Watch(probe func()) {
	t.probing.Lock()
	defer t.probing.Unlock()
	t.probes = append(t.probes, probe)
}

// Run refreshes the table every second until ctx ends.
func (t *Table) Run(ctx context.Context) {
	for ctx.Err() == nil {
		t.Refresh()
		select {
		case <-ctx.Done():
		case <-time.After(refreshInterval):
		}
	}
}

// Refresh runs the probes, ends the expired conditions, and logs those whose line is due.
func (t *Table) Refresh() {
	t.probe()
	var due lines
	now := time.Now()
	t.mu.Lock()
	for _, k := range kinds {
		s := &t.shelves[k.index]
		for about, e := range s.entries {
			if e.expired(now) {
				due = append(due, s.remove(k, about)...)
			} else {
				due = append(due, s.announce(k, e, now)...)
			}
		}
	}
	maps.DeleteFunc(t.streaks, func(_ string, s streak) bool { return s.broken(now) })
	t.mu.Unlock()
	due.write()
}

func (t *Table) probe() {
	t.probing.Lock()
	defer t.probing.Unlock()
	for _, probe := range t.probes {
		probe()
	}
}

func (t *Table) raise(k *Kind, about Subject, r report) {
	about = about.mapped(clip)
	t.mu.Lock()
	due := t.shelves[k.index].put(k, about, r)
	t.mu.Unlock()
	due.write()
}

func (t *Table) end(k *Kind, about Subject) {
	about = about.mapped(cut)
	t.mu.Lock()
	due := t.shelves[k.index].remove(k, about)
	t.mu.Unlock()
	due.write()
}

func (t *Table) subjects(k *Kind) []Subject {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.shelves[k.index].entries))
}

func (s *shelf) put(k *Kind, about Subject, r report) lines {
	if s.entries == nil {
		s.entries, s.lines = make(map[Subject]*entry), rate.NewLimiter(rate.Every(reminder/maxListed), maxListed)
	}
	e := s.entries[about]
	if e == nil && len(s.entries) >= maxKept {
		return nil
	}
	if e == nil || e.expired(r.at) {
		e = &entry{since: r.at}
		s.entries[about] = e
		s.size.Store(int32(len(s.entries)))
	}
	e.report = r
	e.reports++
	return s.announce(k, e, r.at)
}

// announce returns the first line or the reminder of a condition, if it is due.
func (s *shelf) announce(k *Kind, e *entry, now time.Time) lines {
	isNews := !e.expires || e.at.After(e.loggedAt)
	if !isNews || !e.shown(k, now) || now.Sub(e.loggedAt) < reminder || !s.lines.AllowN(now, 1) {
		return nil
	}
	e.loggedAt = now
	return lines{{e.log, k, max(k.Level, slog.LevelWarn), k.Log, e.attrs}}
}

// remove returns the last line of a condition, if it had a first one.
func (s *shelf) remove(k *Kind, about Subject) lines {
	e := s.entries[about]
	delete(s.entries, about)
	s.size.Store(int32(len(s.entries)))
	if e == nil || e.loggedAt.IsZero() {
		return nil
	}
	attrs := slices.DeleteFunc(slices.Clone(e.attrs), func(a slog.Attr) bool { return a.Key == "err" })
	attrs = append(attrs, slog.Duration("after", time.Since(e.since).Round(time.Second)))
	return lines{{e.log, k, slog.LevelInfo, cmp.Or(k.Ended, "problem has ended"), attrs}}
}

// lines are collected under the mutex, and written after it.
type lines []struct {
	log     *slog.Logger
	kind    *Kind
	level   slog.Level
	message string
	attrs   []slog.Attr
}

func (all lines) write() {
	for _, l := range all {
		attrs := append(slices.Clip(l.attrs), slog.String("problem", l.kind.Code))
		l.log.LogAttrs(context.WithValue(context.Background(), handled{}, true), l.level, l.message, attrs...)
	}
}
