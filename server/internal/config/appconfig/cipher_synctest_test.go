package appconfig

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/watch"
)

func TestStore_KeyIsReplacedDuringAWrite(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		time.AfterFunc(time.Millisecond, func() { r.replaceDataKey(t) })
		require.NoError(t, s.set(t, id("a"), Config{Content: "1"}, ""))
		require.Equal(t, "1", s.content(t, id("a")))
		require.NoError(t, s.Undecryptable())
	})
}

func TestStore_RecordsOfAnotherKey_AreReportedAndCanBeReplaced(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRecords()
			k := newKeys(r, "before")
			s := startWith(t, r, k, DefaultLimits())
			if legacy {
				s.storeLegacy(t, id("a"), "1")
				s.storeLegacy(t, id("b"), "1")
			} else {
				s.publish(t, id("a"), Write{}, "1")
				s.publish(t, id("b"), Write{}, "1")
				r.replaceDataKey(t)
			}
			k.secret.Store("restored")
			s.Reload()
			synctest.Wait()
			require.ErrorContains(t, s.Undecryptable(), "2 configurations")
			_, err := s.Get(t.Context(), id("a"))
			require.ErrorIs(t, err, consistency.ErrNotReady)
			require.NoError(t, s.set(t, id("a"), Config{Content: "2"}, ""))
			require.NoError(t, s.Remove(t.Context(), id("b"), Write{}))
			require.Equal(t, "2", s.content(t, id("a")))
			require.Empty(t, s.content(t, id("b")))
			require.NoError(t, s.Undecryptable())
		})
	}
}

func TestStore_KeyComesLate_ListenersAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		key := newKeys(r, "")
		late := startWith(t, r, key, DefaultLimits())
		require.NoError(t, start(t, r, 1<<20).set(t, id("a"), Config{Content: "1"}, ""))
		_, err := late.Keys(t.Context(), Filter{Visible: naming.AllVisible()})
		require.Error(t, err, "an empty list would say that there is none")
		w := late.Notices().Watch(func() {}, nil)
		require.Empty(t, w.Listen(t.Context(), []watch.Known{{Key: id("a")}}))
		time.Sleep(time.Hour / 2)
		key.secret.Store("a")
		late.Reload()
		synctest.Wait()
		told, _, ok := w.Next(func() uint64 { return 1 })
		require.True(t, ok)
		require.Equal(t, id("a"), told.Key)
	})
}
