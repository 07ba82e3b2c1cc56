package appconfig

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// changingKey is the key of a cluster that a restore or a secret file can change.
type changingKey struct{ atomic.Value }

func (k *changingKey) Derive(label string) ([]byte, error) { return k.Load().(secret).Derive(label) }

func (*changingKey) MakeAuthority(context.Context) error { return nil }

func startWithKey(t *testing.T, r *records, first secret) (*Store, *changingKey) {
	t.Helper()
	key := new(changingKey)
	key.Store(first)
	s := New(r, key, 1<<20, slog.New(slog.DiscardHandler), nil)
	r.persistent.Listen(s.Changed)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s, key
}

func TestStore_KeyIsReplacedDuringAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, key := startWithKey(t, newRecords(), "before")
		time.AfterFunc(time.Millisecond, func() { key.Store(secret("restored")) })
		require.NoError(t, s.Set(t.Context(), id("a"), Config{Content: "1"}, ""))
		require.Equal(t, "1", s.content(t, id("a")))
		require.NoError(t, s.Undecryptable())
	})
}

func TestStore_RecordsOfAnotherKey_AreReportedAndCanBeReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, key := startWithKey(t, newRecords(), "before")
		for _, name := range []string{"a", "b"} {
			require.NoError(t, s.Set(t.Context(), id(name), Config{Content: "1"}, ""))
		}
		key.Store(secret("restored"))
		s.Reload()
		synctest.Wait()
		require.ErrorContains(t, s.Undecryptable(), "2 configurations")
		_, err := s.Get(t.Context(), id("a"))
		require.ErrorIs(t, err, consistency.ErrNotReady)
		require.NoError(t, s.Set(t.Context(), id("a"), Config{Content: "2"}, ""))
		require.NoError(t, s.Remove(t.Context(), id("b"), "", ""))
		require.Equal(t, "2", s.content(t, id("a")))
		require.Empty(t, s.content(t, id("b")))
		require.NoError(t, s.Undecryptable())
	})
}

func TestStore_KeyComesLate_ListenersAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		late, key := startWithKey(t, r, "")
		require.NoError(t, start(t, r, 1<<20).Set(t.Context(), id("a"), Config{Content: "1"}, ""))
		_, err := late.List(func(naming.ServiceKey) bool { return true })
		require.Error(t, err, "an empty list would say that there is none")
		w := late.Watch(func() {}, nil)
		require.Empty(t, w.Listen(t.Context(), []Known{{Key: id("a")}}))
		time.Sleep(time.Hour / 2)
		key.Store(secret("a"))
		late.Reload()
		synctest.Wait()
		told, _, ok := w.Next(func() uint64 { return 1 })
		require.True(t, ok)
		require.Equal(t, id("a"), told.Key)
	})
}
