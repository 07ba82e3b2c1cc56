package appconfig

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWatch_FitsOneCacheLine(t *testing.T) {
	require.LessOrEqual(t, reflect.TypeFor[watch]().Size(), uintptr(64))
}

func TestListeners_ClosedWatchersAreForgotten(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "new"}, ""))
		leave := func(content string) {
			w := s.Watch(func() {}, nil)
			w.Listen(t.Context(), []Known{{Key: id("a"), MD5: sumOf(content).String()}, {Key: id("unknown")}})
			w.Close()
			time.Sleep(Absence + time.Second)
		}
		remembered := func() (n int, b Basis) {
			b, err := s.Listeners(id("a"), func(*Listener) { n++ })
			require.NoError(t, err)
			return n, b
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
		require.Len(t, s.entries, 1)
		require.Zero(t, s.watches+len(s.watchers)+s.departed.weight)
		s.departed.weight = maxDeparted
		s.mu.Unlock()
		before := time.Now().UnixNano()
		leave("old")
		n, b := remembered()
		require.Zero(t, n)
		require.GreaterOrEqual(t, b.Forgotten, before, "a lack of room is reported")
	})
}
