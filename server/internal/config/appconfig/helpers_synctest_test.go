package appconfig

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
)

// records are persistent records whose leader can be away, and that count writes.
type records struct {
	*consistency.Router
	persistent *storetest.Fake
	away       atomic.Bool
	writes     atomic.Int64
	written    atomic.Int64 // bytes
	delay      time.Duration
	before     func(consistency.Update) error // runs before a write, and can fail it
	between    func()                         // runs after all records were read
}

func (r *records) Records(svc naming.ServiceKey, collection string) []consistency.Record {
	all := r.Router.Records(svc, collection)
	if r.between != nil {
		r.between()
	}
	return all
}

// Update writes as another node would.
func (r *records) Update(ctx context.Context, u consistency.Update) error {
	return r.Direct().Update(ctx, u)
}

// observed is the persistent store of some records.
type observed struct {
	*storetest.Fake
	records *records
}

func (o observed) WaitConsistent(ctx context.Context) error {
	if o.records.away.Load() {
		return consistency.ErrNoLeader
	}
	return o.Fake.WaitConsistent(ctx)
}

func (o observed) Update(ctx context.Context, u consistency.Update) error {
	r := o.records
	if u.RecordKey == consistency.DataKeyRecord() {
		return o.Fake.Update(ctx, u)
	}
	if r.away.Load() {
		return consistency.ErrNoLeader
	}
	r.writes.Add(1)
	r.written.Add(int64(writeSize(u)))
	if writeSize(u) > 1<<20 {
		return errors.New("the log refuses this write")
	}
	if r.before != nil {
		if err := r.before(u); err != nil {
			return err
		}
	}
	time.Sleep(r.delay)
	return o.Fake.Update(ctx, u)
}

// keys are those of a node. The data key is stored as it is.
type keys struct {
	records *records
	secret  atomic.Value // from which the legacy key derives; empty: the node has no secret
}

func newKeys(r *records, secret string) *keys {
	k := &keys{records: r}
	k.secret.Store(secret)
	return k
}

var errNoSecret = fmt.Errorf("%w: no secret", consistency.ErrNotReady)

func (k *keys) Derive(label string) ([]byte, error) {
	if k.secret.Load() == "" {
		return nil, errNoSecret
	}
	b := sha256.Sum256([]byte(k.secret.Load().(string) + label))
	return b[:], nil
}

func (k *keys) DataKey() ([]byte, uint64, error) {
	r := k.records.Record(consistency.DataKeyRecord())
	if r.Version != 0 && k.secret.Load() == "" {
		return nil, 0, errNoSecret
	}
	return r.Value, r.Version, nil
}

func (k *keys) SetDataKey(ctx context.Context, tx *consistency.Tx, secret []byte, ifVersion uint64) error {
	return tx.Update(ctx, consistency.Update{RecordKey: consistency.DataKeyRecord(), Value: secret, IfVersion: &ifVersion})
}

// replaceDataKey replaces the data key without the records.
func (r *records) replaceDataKey(t *testing.T) {
	t.Helper()
	require.NoError(t, r.persistent.Update(t.Context(), consistency.Update{
		RecordKey: consistency.DataKeyRecord(), Value: datakey.New(),
	}))
}

// storedBytes returns the size of all heads and versions.
func (r *records) storedBytes() (size int) {
	for _, collection := range []string{Collection, CollectionVersions} {
		for _, record := range r.Records(naming.ServiceKey{}, collection) {
			size += len(record.Value)
		}
	}
	return size
}

func start(t testing.TB, r *records, limit int64) *Store {
	t.Helper()
	return startWith(t, r, newKeys(r, "a"), Limits{Bytes: limit})
}

func startWith(t testing.TB, r *records, k *keys, limits Limits) *Store {
	t.Helper()
	s := New(r, k, limits, problem.NewReporter(nil), nil)
	r.persistent.Listen(s.Changed)
	runtest.Start(t, s.Run)
	return s
}

func newRecords() *records {
	r := &records{persistent: storetest.NewFake(), delay: 5 * time.Millisecond}
	r.Router = consistency.NewRouter(storetest.NewFake(), observed{r.persistent, r})
	return r
}

func bubble(t *testing.T, run func(t *testing.T, s *Store, r *records)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		run(t, start(t, r, 1<<20), r)
	})
}

func id(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

func (s *Store) content(t *testing.T, k naming.ServiceKey) string {
	t.Helper()
	c, err := s.Get(t.Context(), k)
	require.NoError(t, err)
	if c == nil {
		return ""
	}
	return c.Content
}

func (s *Store) set(t *testing.T, k naming.ServiceKey, c Config, ifMD5 string) error {
	t.Helper()
	_, err := s.Set(t.Context(), k, c, Write{IfMD5: ifMD5})
	return err
}

// publish sets contents, one after the other.
func (s *Store) publish(t *testing.T, k naming.ServiceKey, w Write, contents ...string) {
	t.Helper()
	for _, content := range contents {
		_, err := s.Set(t.Context(), k, Config{Content: content}, w)
		require.NoError(t, err)
	}
}

// story returns number, action and content of each version, the newest first.
func (s *Store) story(t *testing.T, k naming.ServiceKey) (out []string) {
	t.Helper()
	history, err := s.History(k)
	require.NoError(t, err)
	for _, described := range history {
		require.Empty(t, described.Content)
		v, err := s.Version(t.Context(), k, described.Number)
		require.NoError(t, err)
		out = append(out, fmt.Sprint(v.Number, " ", v.Action, " ", v.Content))
	}
	return out
}

// noise returns a text that compresses to half its size.
func noise(size int) string {
	b := make([]byte, size/2)
	_, _ = rand.Read(b)
	return hex.EncodeToString(b)
}

// listener is a client that listens.
type listener struct {
	*watch.Watcher
	seq uint64
}

func (s *Store) listener() *listener { return &listener{Watcher: s.Notices().Watch(func() {}, nil)} }

func (l *listener) has(t *testing.T, k naming.ServiceKey, content string) bool {
	t.Helper()
	known := watch.Known{Key: k}
	if content != "" {
		known.MD5 = gray.SumOf(content).String()
	}
	return len(l.Listen(t.Context(), []watch.Known{known})) > 0
}

// told returns how many notices wait for the connection.
func (l *listener) told() (n int) {
	for {
		if _, _, ok := l.Next(func() uint64 { l.seq++; return l.seq }); !ok {
			return n
		}
		n++
	}
}
