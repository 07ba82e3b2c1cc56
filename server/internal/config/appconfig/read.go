package appconfig

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

// certainty is the time for the leader's answer. Clients that fail at once ask again at once.
const certainty = time.Second

// errDropped means that a version was deleted after its head was read.
var errDropped = fmt.Errorf("%w: the record of a version is missing: try again, or publish the configuration again", consistency.ErrNotReady)

// snapshot is a configuration at one moment.
type snapshot struct {
	*head  // empty if there is no record
	store  *Store
	key    naming.ServiceKey
	record consistency.Record
	inline []*Version // of a legacy record, the oldest first; they are shared
	lost   bool       // the record cannot be decrypted, and counts as empty
	hot    bool       // live contents go into the cache; a search would displace those that clients read

	tentative bool // of a writer; see [consistency.Tentative]
}

func (s *Store) load(k naming.ServiceKey) (*snapshot, error) {
	return s.snapshotOf(k, s.records.Record(recordKey(k)))
}

// snapshotOf decodes a head. With an error the snapshot is empty.
func (s *Store) snapshotOf(k naming.ServiceKey, r consistency.Record) (*snapshot, error) {
	r.RecordKey = recordKey(k)
	c := &snapshot{head: new(head), store: s, key: k, record: r}
	if r.Value == nil {
		return c, nil
	}
	h, err := s.indexedHead(k, r)
	if err == nil && h.legacy {
		if c.inline, err = s.cached(cacheKey{k, 0}, r, h, s.decodeLegacy); err == nil {
			h = headOf(c.inline, h)
		}
	}
	if err == nil {
		c.head = h
	}
	return c, err
}

// indexedHead is decodeHead that saves the work if the entry has the result.
func (s *Store) indexedHead(k naming.ServiceKey, r consistency.Record) (*head, error) {
	var h *head
	s.mu.Lock()
	if e := s.entries[k]; e != nil && s.sealed[r.Name] == nil {
		h = e.head
	}
	s.mu.Unlock()
	if h != nil && bytes.Equal(h.source, r.Value) {
		return h, nil
	}
	return s.decodeHead(r)
}

// headOf completes the head of a legacy record.
func headOf(versions []*Version, short *head) *head {
	h := &head{Last: int64(len(versions)), ModifiedMs: short.ModifiedMs, source: short.source, legacy: true}
	for _, v := range versions {
		if v.Number == h.Last && v.HasContent() {
			h.Live = gray.Set{{Number: v.Number, Size: int64(len(h.source)), Sum: gray.ParseSum(v.Checksum)}}
		} else {
			h.Former = append(h.Former, former{Number: v.Number})
		}
	}
	return h
}

// version returns the caller's copy of a version that the head lists; nil for the number 0.
func (c *snapshot) version(number int64, content bool) (*Version, error) {
	if number == 0 {
		return nil, nil
	}
	var v *Version
	var err error
	if c.legacy {
		v = c.inline[number-1]
	} else if v, err = c.stored(number, content); err != nil {
		return nil, err
	}
	out := *v
	if out.Live = c.isLive(number); !content {
		out.Content, out.encoded = "", nil
	}
	return &out, nil
}

func (c *snapshot) stored(number int64, content bool) (*Version, error) {
	r := c.store.records.Record(versionKey(c.key, number))
	switch {
	case r.Version == 0:
		return nil, errDropped
	case !content:
		return c.store.decodeVersion(r, false)
	}
	var keepFor *head
	if c.hot && c.isLive(number) {
		keepFor = c.head
	}
	one, err := c.store.cached(cacheKey{c.key, number}, r, keepFor, func(r consistency.Record) ([]*Version, error) {
		v, err := c.store.decodeVersion(r, true)
		return []*Version{v}, err
	})
	return one[0], err
}

// stale reports whether the head has changed since the snapshot.
func (c *snapshot) stale() bool {
	return c.store.records.Record(c.record.RecordKey).Version != c.record.Version
}

// view reads from a snapshot of a configuration, again if a change has dropped a version meanwhile.
func view[T any](s *Store, k naming.ServiceKey, read func(*snapshot) (T, error)) (out T, err error) {
	for {
		c, err := s.load(k)
		if err != nil {
			return out, err
		}
		if out, err = read(c); !errors.Is(err, errDropped) || !c.stale() {
			return out, err
		}
	}
}

// find is view for a version. It returns nil only if it is certain that there is none.
func (s *Store) find(ctx context.Context, k naming.ServiceKey, read func(*snapshot) (*Version, error)) (*Version, error) {
	if v, err := view(s, k, read); v != nil || err != nil {
		return v, err
	}
	if err := s.certain(ctx); err != nil {
		return nil, err
	}
	return view(s, k, read)
}

// certain waits until this node has every write that any node has acknowledged.
func (s *Store) certain(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, certainty)
	defer cancel()
	err := s.waitConsistent(ctx, s.records)
	if err != nil {
		<-ctx.Done()
	}
	return err
}

// Get returns the main content of a configuration; nil if it does not exist. If this node cannot be sure
// of that, it returns an error.
func (s *Store) Get(ctx context.Context, k naming.ServiceKey) (*Version, error) {
	return s.find(ctx, k, func(c *snapshot) (*Version, error) { return c.served(c.Live.Choose(new(Client)), true) })
}

// GetCached is [Store.Get] for a content that clients read often. It stays in the cache.
func (s *Store) GetCached(ctx context.Context, k naming.ServiceKey) (*Version, error) {
	return s.find(ctx, k, func(c *snapshot) (*Version, error) {
		c.hot = true
		return c.version(c.Live.Find("").Number, true)
	})
}

// Certain returns nil once this node may say that something does not exist: it has every acknowledged write, and the
// cluster has lost no data.
func (s *Store) Certain(ctx context.Context) error {
	if err := s.certain(ctx); err != nil {
		return err
	}
	return s.refuseIfLost(ctx)
}

// GetFor is [Store.Get] for a client, which a gray release may match. A release has the type of the main content.
// The content stays in the cache for further clients. While the data may be lost, the result is an error.
func (s *Store) GetFor(ctx context.Context, k naming.ServiceKey, client Client) (*Version, error) {
	v, err := s.find(ctx, k, func(c *snapshot) (*Version, error) {
		l := c.Live.Choose(&client)
		if l.Rule == (Rule{}) && client.Strict {
			return nil, nil
		}
		c.hot = true
		sent := l.Number
		if !c.isLive(c.Last) { // the last change was a removal, or the stop of a gray release
			sent = c.Last
		}
		if sent > 0 {
			s.notices.Sent(k, sent, time.UnixMilli(c.ModifiedMs), client)
		}
		return c.served(l, true)
	})
	if v == nil && err == nil {
		err = s.refuseIfLost(ctx)
	}
	return v, err
}

// served returns a live version as clients get it.
func (c *snapshot) served(l gray.Live, content bool) (*Version, error) {
	v, err := c.version(l.Number, content)
	if err != nil || l.Rule == (Rule{}) {
		return v, err
	}
	main, err := c.version(c.Live.Find("").Number, false)
	if main != nil {
		v.Type = main.Type
	}
	return v, err
}
