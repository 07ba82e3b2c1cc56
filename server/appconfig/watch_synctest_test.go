package appconfig

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestWatcher_WithoutLeaderKeepsOneEntryPerOpenWatch(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "new"}, ""))
		r.away.Store(true)
		stale := []Known{{Key: id("a"), MD5: sumOf("old").String()}}
		watch := func() *Watcher { return s.Watch(func() {}, func(naming.ServiceKey) bool { return true }) }
		open, forgetful := watch(), watch()
		for range 20 {
			closed := watch()
			for _, w := range []*Watcher{open, forgetful, closed} {
				require.Empty(t, w.Listen(t.Context(), stale))
			}
			forgetful.Forget(stale)
			closed.Close()
		}
		most := 0
		for range 20 { // a whole period of remind
			time.Sleep(100 * time.Millisecond)
			s.mu.Lock()
			most = max(most, len(s.unverified))
			s.mu.Unlock()
		}
		require.Equal(t, 1, most)

		r.away.Store(false)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		k, _, ok := open.Next(func() uint64 { return 1 })
		require.True(t, ok, "the client is notified when there is a leader")
		require.Equal(t, id("a"), k.Key)
		require.Empty(t, s.unverified)
	})
}
