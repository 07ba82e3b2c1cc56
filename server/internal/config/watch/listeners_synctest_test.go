package watch

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/config/gray"
)

func TestWatch_FitsOneCacheLine(t *testing.T) {
	require.LessOrEqual(t, reflect.TypeFor[watch]().Size(), uintptr(64))
}

func TestListeners_ClosedWatchersAreForgotten(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "new")
		leave := func(content string) {
			w := s.Watch(func() {}, nil)
			w.Listen(t.Context(), []Known{{Key: id("a"), MD5: gray.SumOf(content).String()}, {Key: id("unknown")}})
			w.Close()
			time.Sleep(Absence + time.Second)
		}
		remembered := func() (n int, forgotten int64) {
			live, _ := s.Live(id("a"))
			forgotten = s.Listeners(id("a"), live, func(*Listener) { n++ })
			return n, forgotten
		}
		leave("new")
		leave("old")
		n, _ := remembered()
		require.Equal(t, 1, n, "only the one that has not confirmed")
		time.Sleep(Remembered)
		leave("new")
		n, _ = remembered()
		require.Zero(t, n)

		s.mu.Lock()
		require.Empty(t, s.entries)
		require.Zero(t, s.watches+len(s.watchers)+s.departed.weight)
		s.departed.weight = maxDeparted
		s.mu.Unlock()
		before := time.Now().UnixNano()
		leave("old")
		n, forgotten := remembered()
		require.Zero(t, n)
		require.GreaterOrEqual(t, forgotten, before, "a lack of room is reported")
	})
}

func TestListeners_ClosedWatchersAreForgottenOnAQuietNode(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "new")
		l := s.listener()
		require.True(t, l.has(t, id("a"), "old"))
		l.Close()
		time.Sleep(Absence + time.Second)
		s.mu.Lock()
		entries, timing := len(s.entries), s.timing
		s.mu.Unlock()
		require.Equal(t, 1, entries)
		require.False(t, timing, "nothing runs until the watcher expires")
		time.Sleep(Remembered - Absence)
		s.mu.Lock()
		defer s.mu.Unlock()
		require.Empty(t, s.entries)
		require.False(t, s.timing)
	})
}
