package watch

import (
	"maps"
	"slices"
	"time"

	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/config/gray"
)

// listenerBatch is the number of watches that are read while the lock is held.
const listenerBatch = 1024

// Listener is a client of this node that listens to a configuration, or did a short time ago.
type Listener struct {
	*gray.Client
	Serial  uint64        // identifies its watcher on this node
	Since   time.Time     // of its first request
	Absence *push.Absence // nil while it listens
	Paused  bool          // see [Watcher.Pause]
	Told    bool          // it was notified after its last report or read, or has left with an outdated content
	Denied  bool          // its notice is withheld
	// FailingSince is zero unless the client is a renderer that cannot write or load its file.
	FailingSince time.Time

	has    gray.Sum
	wanted gray.Live
}

// Current reports whether the client has confirmed the content that it would get.
func (l *Listener) Current() bool { return !l.Told && l.has == l.wanted.Sum }

// BetweenPolls reports whether the client's long poll was answered so recently that it still counts as present.
func (l *Listener) BetweenPolls() bool {
	const longestPause = 3 * time.Second
	return l.Paused && time.Since(l.Absence.Left) < longestPause
}

// MD5 returns the checksum that the client has reported or read last; empty: it has no content, or sent no checksum.
func (l *Listener) MD5() string { return l.has.Shown() }

// Wanted returns the version that the client would get; the number 0 if there is none.
func (l *Listener) Wanted() (number int64, md5 string) { return l.wanted.Number, l.wanted.Sum.Shown() }

// Rule returns the rule of the gray release that applies to the client.
func (l *Listener) Rule() gray.Rule { return l.wanted.Rule }

// Listeners visits the listeners of a configuration and compares them with some live versions, without holding
// a lock. The argument of visit is reused. Further listeners may be absent until unknownUntil, because
// the table had no space for them.
func (t *Table) Listeners(k naming.ServiceKey, live gray.Set, visit func(*Listener)) (unknownUntil time.Time) {
	var all []*watch
	t.mu.Lock()
	if e := t.entries[k]; e != nil {
		all = slices.Clone(e.watches)
	}
	t.mu.Unlock()
	batch := make([]Listener, 0, min(len(all), listenerBatch))
	for part := range slices.Chunk(all, listenerBatch) {
		batch = batch[:0]
		t.mu.Lock()
		for _, x := range part {
			if w := x.watcher; x.place >= 0 {
				batch = append(batch, Listener{
					Client: w.client, Serial: w.serial, Since: w.since, Absence: w.absence, Paused: w.paused,
					Told: !x.proven(), Denied: x.state == withheld, has: x.sum, FailingSince: w.failingSince,
				})
			}
		}
		t.mu.Unlock()
		for n := range batch {
			batch[n].wanted = live.Choose(batch[n].Client)
			visit(&batch[n])
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unknownUntil
}

// Listened visits each configuration that each of the selected clients listens to, with the checksum of
// [Listener.MD5]. It holds no lock meanwhile.
func (t *Table) Listened(selects func(*gray.Client) bool, visit func(k naming.ServiceKey, md5 string)) {
	t.mu.Lock()
	watchers := slices.AppendSeq(make([]*Watcher, 0, len(t.watchers)), maps.Keys(t.watchers))
	t.mu.Unlock()
	for _, w := range watchers {
		t.mu.Lock()
		client := w.client
		t.mu.Unlock()
		if !selects(client) {
			continue
		}
		t.mu.Lock()
		watches := make([]watch, 0, len(w.watches))
		for _, x := range w.watches {
			watches = append(watches, *x)
		}
		t.mu.Unlock()
		for _, x := range watches {
			visit(x.entry.key, x.sum.Shown())
		}
	}
}
