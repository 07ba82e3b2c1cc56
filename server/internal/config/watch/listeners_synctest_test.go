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

const grace = 3 * time.Minute

// leave lets a client with a content listen, and end.
func (n *node) leave(t *testing.T, content string, end func(*Watcher)) {
	t.Helper()
	w := n.Watch(func() {}, nil)
	w.Listen(t.Context(), []Known{{Key: id("a"), MD5: gray.SumOf(content).String()}, {Key: id("unknown")}})
	end(w)
	time.Sleep(time.Second)
}

func (n *node) remembered() (count int, unknownFor time.Duration) {
	live, _ := n.Live(id("a"))
	until := n.Listeners(id("a"), live, func(*Listener) { count++ })
	return count, max(0, time.Until(until))
}

func TestListeners_ClosedWatchersStayForTheGracePeriod(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "new")
		s.leave(t, "new", (*Watcher).Close)
		s.leave(t, "new", (*Watcher).Pause)
		s.leave(t, "old", (*Watcher).Close)
		count, _ := s.remembered()
		require.Equal(t, 3, count, "a later change makes each of them pending")
		time.Sleep(grace + time.Second)
		count, unknownFor := s.remembered()
		require.Zero(t, count)
		require.Zero(t, unknownFor)

		s.mu.Lock()
		defer s.mu.Unlock()
		require.Empty(t, s.entries)
		require.Zero(t, s.watches+len(s.watchers)+s.departed.weight+s.idlePolls.weight)
	})
}

func TestListeners_ALackOfSpaceIsReportedUnlessThePollWasIdle(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "new")
		s.mu.Lock()
		s.departed.weight = maxDeparted
		s.idlePolls.weight = maxIdlePolls
		s.mu.Unlock()

		s.leave(t, "new", (*Watcher).Pause)
		count, unknownFor := s.remembered()
		require.Zero(t, count)
		require.Zero(t, unknownFor)

		s.leave(t, "old", (*Watcher).Close)
		count, unknownFor = s.remembered()
		require.Zero(t, count)
		require.Equal(t, grace-time.Second, unknownFor)
	})
}

func TestListeners_ClosedWatchersAreForgottenOnAQuietNode(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "new")
		l := s.listener()
		require.True(t, l.has(t, id("a"), "old"))
		l.Close()
		time.Sleep(time.Second)
		s.mu.Lock()
		entries, timing := len(s.entries), s.timing
		s.mu.Unlock()
		require.Equal(t, 1, entries)
		require.False(t, timing, "nothing runs until the watcher expires")
		time.Sleep(grace)
		s.mu.Lock()
		defer s.mu.Unlock()
		require.Empty(t, s.entries)
		require.False(t, s.timing)
	})
}
