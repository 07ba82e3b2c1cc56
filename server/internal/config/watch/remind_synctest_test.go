package watch

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/config/gray"
)

// noticeTimes acknowledges the notices of some seconds, and returns the seconds in which they came.
func (l *listener) noticeTimes(seconds int) (times []int) {
	for elapsed := time.Duration(0); elapsed < time.Duration(seconds)*time.Second; elapsed += remindInterval {
		if l.told() > 0 {
			l.Ack(l.seq)
			times = append(times, int(elapsed.Seconds()))
		}
		time.Sleep(remindInterval)
		synctest.Wait()
	}
	return times
}

func TestRemind_RepeatsAnAcknowledgedNoticeUntilTheClientReportsTheChecksum(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		l := s.listener()
		l.Identify(gray.Client{Agent: "Nacos-Go-Client:v2.2.7"})
		require.False(t, l.has(t, id("a"), ""))
		s.set(id("a"), "1")
		require.Equal(t, []int{0, 1, 3, 7, 15, 31, 61, 91}, l.noticeTimes(100))

		require.Equal(t, []Known{{Key: id("a")}}, l.Listen(t.Context(), []Known{{Key: id("other")}}))
		require.Equal(t, []int{0}, l.noticeTimes(5), "the SDK is active, but has not reported a")

		s.set(id("a"), "2")
		require.Equal(t, []int{0, 1}, l.noticeTimes(2), "a change ends the back-off")

		require.True(t, l.has(t, id("a"), "1"))
		require.Equal(t, []int{2}, l.noticeTimes(3), "its read may have failed")

		require.False(t, l.has(t, id("a"), "2"))
		require.Empty(t, l.noticeTimes(100))
		require.Empty(t, s.told)
	})
}

func TestRemind_NotifiesOfAChangeThatCloselyFollowsARead(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		l := s.listener()
		require.False(t, l.has(t, id("a"), ""))
		s.set(id("a"), "1")
		require.Equal(t, 1, l.told())
		l.Ack(l.seq)
		l.Served(id("a"), gray.SumOf("1").String())
		time.Sleep(tellInterval / 2)
		s.set(id("a"), "2")
		require.Equal(t, []int{0}, l.noticeTimes(10))
	})
}
