package appconfig

import (
	"bytes"
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"rollcall/consistency"
	"rollcall/naming"
)

// cacheBytes bounds the decrypted contents that a node keeps for its readers.
const cacheBytes = 32 << 20

// cacheKey names a live version, or with the number 0 a legacy record.
type cacheKey struct {
	config naming.ServiceKey
	number int64
}

// decoded holds the versions in a record.
type decoded struct {
	source   []byte
	versions []*Version
	bytes    int // that the cache has counted for it
}

// attributeBytes estimates the memory of a version without its content.
const attributeBytes = 1 << 10

// cache has the records that were read most recently. [Store.mu] guards it.
type cache struct {
	records *simplelru.LRU[cacheKey, *decoded]
	bytes   int
}

func newCache() *cache {
	c := new(cache)
	c.records, _ = simplelru.NewLRU(math.MaxInt, func(_ cacheKey, d *decoded) { c.bytes -= d.bytes }) // the size is valid
	return c
}

func (c *cache) add(k cacheKey, d *decoded) {
	c.records.Remove(k)
	c.records.Add(k, d)
	for _, v := range d.versions {
		c.count(k, d, attributeBytes+len(v.Content))
	}
}

// count adds to the size of a record, if the cache still has it.
func (c *cache) count(k cacheKey, d *decoded, bytes int) {
	if have, _ := c.records.Peek(k); have != d {
		return
	}
	d.bytes += bytes
	c.bytes += bytes
	for c.bytes > cacheBytes {
		c.records.RemoveOldest()
	}
}

// forget removes the versions of a head that is being replaced. The head may be nil.
func (c *cache) forget(k naming.ServiceKey, h *head) {
	if h == nil {
		return
	}
	c.records.Remove(cacheKey{k, 0})
	for _, l := range h.Live {
		c.records.Remove(cacheKey{k, l.Number})
	}
}

// decoder decrypts and unpacks the versions in a record.
type decoder func(consistency.Record) ([]*Version, error)

// cached decodes a record, unless the cache has it or another reader is decoding it. The versions are shared.
// They stay in the cache as long as the index has the head keepFor; nil keeps nothing.
func (s *Store) cached(k cacheKey, r consistency.Record, keepFor *head, decode decoder) ([]*Version, error) {
	if d := s.lookUp(k, r); d != nil {
		return d.versions, nil
	}
	for {
		shared, err, _ := s.decoding.Do(versionKey(k.config, k.number).Name, func() (any, error) {
			if d := s.lookUp(k, r); d != nil { // a decoding has just ended
				return d, nil
			}
			return s.fill(k, r, keepFor, decode)
		})
		// A restore, or a write of a legacy record, puts other bytes under the same name.
		if d := shared.(*decoded); bytes.Equal(d.source, r.Value) {
			return d.versions, err
		}
	}
}

// lookUp returns nil unless the cache has exactly this record.
func (s *Store) lookUp(k cacheKey, r consistency.Record) *decoded {
	s.mu.Lock()
	d, ok := s.cache.records.Get(k)
	s.mu.Unlock()
	if !ok || !bytes.Equal(d.source, r.Value) {
		return nil
	}
	return d
}

// fill decodes a record for [Store.cached]. The result is never nil.
func (s *Store) fill(k cacheKey, r consistency.Record, keepFor *head, decode decoder) (*decoded, error) {
	versions, err := decode(r)
	d := &decoded{source: r.Value, versions: versions}
	if err != nil {
		return d, err
	}
	count := func(bytes int) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.cache.count(k, d, bytes)
	}
	for _, v := range versions {
		v.encoded = &encoded{content: v.Content, count: count}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[k.config]; e != nil && e.head == keepFor {
		s.cache.add(k, d)
	}
	return d, nil
}

// encoded is the encoding of a content, which the copies of a version share.
type encoded struct {
	content string
	count   func(bytes int) // adds the encoding to the size of the cache
	once    sync.Once
	bytes   []byte
}

// EncodedContent returns what encode appends for the content. The result is kept while the version is in the cache,
// so all callers must pass the same function, and must not modify the result.
func (v *Version) EncodedContent(encode func(b []byte, content string) []byte) []byte {
	encodeNow := func() []byte { return encode(make([]byte, 0, len(v.Content)+len(v.Content)/8), v.Content) }
	e := v.encoded
	if e == nil || e.content != v.Content {
		return encodeNow()
	}
	e.once.Do(func() {
		e.bytes = encodeNow()
		e.count(cap(e.bytes))
	})
	return e.bytes
}
