package appconfig

import (
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
	"weak"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"rollcall/consistency"
	"rollcall/internal/quirks"
	"rollcall/naming"
)

// Collection is the collection of the records.
const Collection = "appconfig"

// Records are the persistent records; see [consistency.Router].
type Records interface {
	Record(k consistency.RecordKey) consistency.Record
	Records(svc naming.ServiceKey, collection string) []consistency.Record
	Update(ctx context.Context, u consistency.Update) error
	UntilUnchanged(ctx context.Context, write func() error) error
	WaitConsistent(ctx context.Context) error
}

// Keys make the key that encrypts the records; see [access.Guard].
type Keys interface {
	Derive(label string) ([]byte, error)
	MakeAuthority(ctx context.Context) error
}

// Store keeps configurations. Safe for concurrent use.
type Store struct {
	records Records
	keys    Keys
	limit   int64
	log     *slog.Logger
	unknown prometheus.Counter
	notices *rate.Limiter
	skips   *skips

	compressors   sync.Pool // of *flate.Writer, which take 600 KB each
	decompressors sync.Pool // 40 KB each

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	wg     sync.WaitGroup

	turns [256]chan struct{} // locks of writers, by the hash of the record's name

	noteMu sync.Mutex // one reads a record at a time, so that the last one has the newest

	mu         sync.Mutex
	closed     bool
	entries    map[naming.ServiceKey]*entry
	counts     map[string]int // of entries with content, by namespace
	size       int64
	sealed     map[string]error // why a record cannot be read, by its name
	joins      map[naming.ServiceKey]*joining
	watches    int
	told       []*watch            // that may have to be told again
	unverified map[*watch]struct{} // that differ, until the leader confirms that this node is up to date
	withheld   map[*watch]struct{} // that differ, while their clients may not read them
	timing     bool                // remind will run
}

// entry is the part of a record that stays in memory. An entry without a record has watches.
type entry struct {
	key     naming.ServiceKey
	stored  bool // there is a record
	sum     sum  // zero also after a removal
	size    int64
	watches []*watch
	// decoded serves a fleet that reads one record at the same time. It lasts until the next garbage
	// collection, so it needs no size limit.
	decoded weak.Pointer[stored]
}

// stored is the value of a record. After a removal it has no content, but the history.
type stored struct {
	Config
	History []Config `json:"history,omitempty"` // the newest first
	source  []byte   // the value that it was decoded from
	lost    bool     // the stored value cannot be decrypted
}

const (
	versions      = 5                   // that the history keeps, if they fit
	certainty     = time.Second         // for the leader's answer; clients that fail at once ask again at once
	removalMemory = 30 * 24 * time.Hour // how long removals are recorded, for clients that are offline
	cleanInterval = time.Hour
	smallest      = 1 << 10 // bytes that a record counts for at least
)

// New returns a store that is not started. Register Changed with the records before they start. limit is
// the size of all records in bytes.
func New(records Records, keys Keys, limit int64, log *slog.Logger, reg prometheus.Registerer) *Store {
	s := &Store{
		records: records, keys: keys, limit: limit, log: log.With("component", "appconfig"), notices: rate.NewLimiter(rate.Every(time.Minute), 1),
		entries: make(map[naming.ServiceKey]*entry), joins: make(map[naming.ServiceKey]*joining), sealed: make(map[string]error),
		unverified: make(map[*watch]struct{}), withheld: make(map[*watch]struct{}), skips: newSkips(), counts: make(map[string]int),
		unknown: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "rollcall_appconfig_unknown_total", Help: "Listeners with a configuration that was never here: it should be imported.",
		}),
		decompressors: sync.Pool{New: func() any { return flate.NewReader(nil) }},
		compressors: sync.Pool{New: func() any {
			w, _ := flate.NewWriter(nil, flate.BestSpeed) // fails only for an unknown level
			return w
		}},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	for k := range s.turns {
		s.turns[k] = make(chan struct{}, 1)
	}
	if reg != nil {
		gauge := func(name, help string, value func() int64) prometheus.Collector {
			return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
				s.mu.Lock()
				defer s.mu.Unlock()
				return float64(value())
			})
		}
		reg.MustRegister(s.unknown, s.skips.total,
			gauge("rollcall_appconfig_bytes", "Size of the configurations of applications; appconfig-limit is the most.", func() int64 { return s.size }),
			gauge("rollcall_appconfig_listeners", "Configurations that the clients of this node listen to.", func() int64 { return int64(s.watches) }))
	}
	return s
}

// Start starts to forget old removals.
func (s *Store) Start() error {
	s.wg.Go(func() {
		ticker := time.NewTicker(cleanInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				s.clean()
			case <-s.ctx.Done():
				return
			}
		}
	})
	return nil
}

// Close stops all goroutines and waits for them.
func (s *Store) Close() error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.cancel()
	s.wg.Wait()
	return nil
}

func recordKey(k naming.ServiceKey) consistency.RecordKey {
	return consistency.RecordKey{Collection: Collection, Name: k.Namespace + "/" + k.Group + "/" + k.Name}
}

// ID returns the number by which Nacos's answers identify a configuration. It follows from the name, and
// is small enough for JavaScript.
func ID(k naming.ServiceKey) uint64 {
	h := sumOf(recordKey(k).Name)
	return binary.BigEndian.Uint64(h[:]) >> 11
}

func keyOf(record string) (k naming.ServiceKey) {
	k.Namespace, record, _ = strings.Cut(record, "/")
	k.Group, k.Name, _ = strings.Cut(record, "/")
	return k
}

// background runs a function unless the store is closed. The caller holds the lock.
func (s *Store) background(fn func()) {
	if !s.closed {
		s.wg.Go(fn)
	}
}

// Changed is a listener of the records.
func (s *Store) Changed(e consistency.ServiceChanged) {
	switch {
	case e.Collection != Collection:
	case e.Record != "":
		s.note(e.Record)
	default:
		s.Reload()
	}
}

// Reload reads all records again, in the background. Call it when their key may have changed.
func (s *Store) Reload() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.background(s.noteAll)
}

func (s *Store) noteAll() {
	names := make(map[string]bool)
	for _, r := range s.records.Records(naming.ServiceKey{}, Collection) {
		names[r.Name] = true
	}
	s.mu.Lock()
	for k, e := range s.entries {
		if e.stored { // it may be gone
			names[recordKey(k).Name] = true
		}
	}
	for name := range s.sealed {
		names[name] = true
	}
	s.mu.Unlock()
	for name := range names {
		s.note(name)
	}
}

// note reads the present state of a record, and notifies its listeners. Those of a record that cannot
// be read keep what they have.
func (s *Store) note(name string) {
	s.noteMu.Lock()
	defer s.noteMu.Unlock()
	r := s.records.Record(consistency.RecordKey{Collection: Collection, Name: name})
	r.Name = name
	h, _, err := s.head(r)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.sealed[name] = err
		return
	}
	delete(s.sealed, name)
	e := s.enter(keyOf(name))
	size := sizeOf(r.Value)
	s.size += size - e.size
	s.countLocked(e, -1)
	e.stored, e.size = r.Version != 0, size
	if e.sum != h.sum {
		e.sum = h.sum
		for _, w := range e.watches {
			s.tell(w, time.Now())
		}
	}
	s.countLocked(e, 1)
	s.leave(e)
}

// sizeOf returns what a value counts.
func sizeOf(value []byte) int64 {
	if value == nil {
		return 0
	}
	return max(int64(len(value)), smallest)
}

// enter returns the entry of a key, a new one if needed.
func (s *Store) enter(k naming.ServiceKey) *entry {
	e := s.entries[k]
	if e == nil {
		e = &entry{key: naming.ServiceKey{Namespace: strings.Clone(k.Namespace), Group: strings.Clone(k.Group), Name: strings.Clone(k.Name)}}
		s.entries[e.key] = e
	}
	return e
}

// leave removes an entry that is of no use.
func (s *Store) leave(e *entry) {
	if !e.stored && len(e.watches) == 0 {
		delete(s.entries, e.key)
	}
}

// load returns the record of a key and its decoded value, which is shared and must not be changed.
func (s *Store) load(k naming.ServiceKey) (r consistency.Record, v *stored, err error) {
	r = s.records.Record(recordKey(k))
	s.mu.Lock()
	e := s.entries[k]
	if e != nil {
		v = e.decoded.Value()
	}
	s.mu.Unlock()
	if v != nil && bytes.Equal(v.source, r.Value) {
		return r, v, nil
	}
	if v, err = s.decode(r); err == nil && e != nil {
		s.mu.Lock()
		e.decoded = weak.Make(v)
		s.mu.Unlock()
	}
	return r, v, err
}

// decode reads a value; nil: there is none.
func (s *Store) decode(r consistency.Record) (*stored, error) {
	_, rest, err := s.head(r)
	if err != nil || rest == nil {
		return nil, err
	}
	c, err := s.cipher()
	if err != nil {
		return nil, err
	}
	b, err := c.Open(nil, nil, rest, []byte(r.Name))
	if err != nil {
		return nil, errOtherKey
	}
	text := s.decompressors.Get()
	defer s.decompressors.Put(text)
	_ = text.(flate.Resetter).Reset(bytes.NewReader(b), nil) // never fails
	b, err = io.ReadAll(text.(io.Reader))
	out := &stored{source: r.Value}
	if err == nil {
		err = json.Unmarshal(b, out)
	}
	return out, err
}

// encode returns the value of a record, with as much of the history as fits.
func (s *Store) encode(key []byte, name string, v *stored) ([]byte, error) {
	c, err := newCipher(key)
	if err != nil {
		return nil, err
	}
	w := s.compressors.Get().(*flate.Writer)
	defer s.compressors.Put(w)
	for {
		var text bytes.Buffer
		w.Reset(&text)
		if err := errors.Join(json.NewEncoder(w).Encode(v), w.Close()); err != nil {
			return nil, err
		}
		if text.Len() <= maxRecord {
			h := make([]byte, headSize)
			if v.Content != "" {
				sum := sumOf(v.Content)
				copy(h, sum[:])
			}
			binary.BigEndian.PutUint64(h[len(sum{}):], uint64(v.ModifiedMs)) //nolint:gosec // it is read as what it was
			return c.Seal(c.Seal(nil, nil, h, []byte(name)), nil, text.Bytes(), []byte(name)), nil
		}
		if len(v.History) == 0 {
			return nil, invalid("content", "content has %d bytes after compression: the limit is %d. Divide it into several configurations", text.Len(), maxRecord)
		}
		v.History = v.History[:len(v.History)-1]
	}
}

// read returns what this node has; nil: nothing.
func (s *Store) read(k naming.ServiceKey) (*stored, error) {
	_, v, err := s.load(k)
	if err != nil || v == nil || v.Content == "" {
		return nil, err
	}
	return v, nil
}

// Get returns a configuration; nil if it does not exist. If this node cannot be sure of that, it returns an
// error.
func (s *Store) Get(ctx context.Context, k naming.ServiceKey) (*Config, error) {
	v, err := s.read(k)
	if v == nil && err == nil {
		if err = s.certain(ctx); err == nil {
			v, err = s.read(k)
		}
	}
	if v == nil || err != nil {
		return nil, err
	}
	return new(v.Config), nil
}

// certain waits until this node has every write that any node has acknowledged.
func (s *Store) certain(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, certainty)
	defer cancel()
	err := s.records.WaitConsistent(ctx)
	if err != nil {
		<-ctx.Done()
	}
	return err
}

// Set writes a configuration. Unless ifMD5 is empty, it fails with [ErrChanged] if there is one with
// another checksum. Empty tags stay what they were.
func (s *Store) Set(ctx context.Context, k naming.ServiceKey, c Config, ifMD5 string) error {
	if err := cmp.Or(CheckKey(k), c.check()); err != nil {
		return err
	}
	if quirks.IsDubboMapping(k) && ifMD5 != "" {
		if names, ok := quirks.DubboApplications(c.Content); ok {
			return s.join(ctx, k, c, names, ifMD5)
		}
	}
	return s.change(ctx, k, func(old *stored) (*stored, error) {
		if ifMD5 != "" && old.Content != "" && ifMD5 != old.MD5() {
			return nil, ErrChanged
		}
		next := c
		if ifMD5 == "" && quirks.SameDubboDefinition(k, old.Content, c.Content) {
			next.Content = old.Content
		}
		return old.with(next), nil
	})
}

// with returns the value after an update; nil if that changes nothing.
func (v *stored) with(c Config) *stored {
	c.Tags = cmp.Or(c.Tags, v.Tags)
	return v.replaced(c)
}

// replaced returns the value in which c has replaced every field; nil if that changes nothing.
func (v *stored) replaced(c Config) *stored {
	if v.same(&c) {
		return nil
	}
	c.ModifiedMs = time.Now().UnixMilli()
	c.CreatedMs = cmp.Or(v.CreatedMs, c.CreatedMs, c.ModifiedMs)
	return &stored{Config: c, History: v.past()}
}

// audited returns the value for the audit, which is only the checksum; nil if there is no content.
func (v *stored) audited() any {
	if v.Content == "" {
		return nil
	}
	h := sumOf(v.Content)
	return map[string]string{"md5": hex.EncodeToString(h[:])}
}

// past returns the history after the next change.
func (v *stored) past() []Config {
	out := v.History
	if v.Content != "" {
		out = slices.Concat([]Config{v.Config}, out)
	}
	return out[:min(len(out), versions)]
}

// Remove removes a configuration, if there is one.
func (s *Store) Remove(ctx context.Context, k naming.ServiceKey, user, from string) error {
	if err := s.RemoveExisting(ctx, k, user, from); !errors.Is(err, ErrMissing) {
		return err
	}
	return nil
}

// RemoveExisting removes a configuration. It fails with [ErrMissing] if there is none.
func (s *Store) RemoveExisting(ctx context.Context, k naming.ServiceKey, user, from string) error {
	if err := CheckKey(k); err != nil {
		return err
	}
	missing := ErrMissing
	return s.change(ctx, k, func(old *stored) (*stored, error) {
		if old.Content == "" && !old.lost {
			return nil, missing
		}
		missing = nil // a repetition may find the removal of this attempt
		return &stored{Config: Config{ModifiedMs: time.Now().UnixMilli(), User: user, From: from}, History: old.past()}, nil
	})
}

// change writes what next returns for the present value, which is empty if there is none. It repeats that
// if another write came in between.
func (s *Store) change(ctx context.Context, k naming.ServiceKey, next func(old *stored) (*stored, error)) error {
	key := recordKey(k)
	turn := s.turns[uint(crc32.ChecksumIEEE([]byte(key.Name)))%uint(len(s.turns))]
	return s.records.UntilUnchanged(ctx, func() error {
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := s.keys.MakeAuthority(ctx); err != nil {
			return err
		}
		secret, err := s.keys.Derive(Collection)
		if err != nil {
			return err
		}
		r, old, err := s.load(k)
		if errors.Is(err, errOtherKey) { // unless this node is applying a restore, whose key it sees a moment later
			if err := s.records.WaitConsistent(ctx); err != nil {
				return err
			}
			r, old, err = s.load(k)
		}
		if err != nil && !errors.Is(err, errOtherKey) {
			return err
		}
		if old == nil {
			old = &stored{lost: err != nil}
		}
		v, err := next(old)
		if err != nil || v == nil {
			return err
		}
		value, err := s.encode(secret, key.Name, v)
		if err != nil {
			return err
		}
		s.mu.Lock()
		size := s.size + sizeOf(value) - sizeOf(r.Value)
		s.mu.Unlock()
		if v.Content != "" && len(value) > len(r.Value) && size > s.limit {
			return invalid("content", "the configurations of all applications would have %d bytes: the limit is %d. Remove some, or start the nodes with a larger --appconfig-limit", size, s.limit)
		}
		note := &consistency.Note{Key: key, Before: old.audited(), After: v.audited()}
		err = s.records.Update(ctx, consistency.Update{RecordKey: key, Value: value, IfVersion: &r.Version, Note: note})
		if errors.Is(err, consistency.ErrConflict) { // the next writer must not read the same stale version
			return cmp.Or(s.records.WaitConsistent(ctx), err)
		}
		if now, _ := s.keys.Derive(Collection); err == nil && !bytes.Equal(now, secret) {
			return consistency.ErrConflict // a restore has replaced the key: encrypt again
		}
		return err
	})
}

// Listed is a configuration in a list.
type Listed struct {
	naming.ServiceKey
	Config
}

// List returns the configurations that a filter accepts, sorted by their names. It fails if this node
// cannot decrypt their key.
func (s *Store) List(accept func(naming.ServiceKey) bool) ([]Listed, error) {
	var out []Listed
	for _, r := range s.records.Records(naming.ServiceKey{}, Collection) {
		k := keyOf(r.Name)
		if !accept(k) {
			continue
		}
		v, err := s.decode(r)
		switch {
		case errors.Is(err, errOtherKey):
			s.log.Error("configuration cannot be read", "name", r.Name, "err", err)
		case err != nil:
			return nil, err
		case v.Content != "":
			out = append(out, Listed{k, v.Config})
		}
	}
	return out, nil
}

// clean deletes the marks of old removals. All nodes do so, and one of them succeeds.
func (s *Store) clean() {
	for _, r := range s.records.Records(naming.ServiceKey{}, Collection) {
		h, _, err := s.head(r)
		if err != nil || h.sum != (sum{}) || time.Since(time.UnixMilli(h.modifiedMs)) < removalMemory {
			continue
		}
		err = s.records.Update(s.ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version})
		if err != nil && !errors.Is(err, consistency.ErrConflict) {
			s.log.Debug("forget a removal", "name", r.Name, "err", err)
			return
		}
	}
}
