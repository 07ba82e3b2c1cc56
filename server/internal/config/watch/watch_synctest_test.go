package watch

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

func TestWatcher_WithoutLeaderKeepsOneEntryPerOpenWatch(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "new")
		s.away.Store(true)
		stale := []Known{{Key: id("a"), MD5: gray.SumOf("old").String()}}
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

		s.away.Store(false)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		k, _, ok := open.Next(func() uint64 { return 1 })
		require.True(t, ok, "the client is notified when there is a leader")
		require.Equal(t, id("a"), k.Key)
		require.Empty(t, s.unverified)
	})
}

func TestWatcher_HearsOfEachChange(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		l := s.listener()
		require.False(t, l.has(t, id("a"), ""))
		s.set(id("a"), "1")
		require.Equal(t, 1, l.told())
		s.set(id("a"), "2")
		require.Zero(t, l.told(), "the client looks now")
		require.True(t, l.has(t, id("a"), "1"), "it was slow")
		require.False(t, l.has(t, id("a"), "2"))
		s.set(id("a"), "3")
		s.set(id("a"), "2")
		require.Zero(t, l.told(), "it was changed back before the notice")
		s.set(id("a"), "")
		require.Equal(t, 1, l.told())
		require.True(t, l.Ack(l.seq))
		require.False(t, l.Ack(l.seq))
		s.set(id("a"), "4")
		time.Sleep(tellInterval + remindInterval)
		synctest.Wait()
		require.Equal(t, 1, l.told(), "the change after the notice")
		l.Forget([]Known{{Key: id("a")}})
		s.set(id("a"), "5")
		require.Zero(t, l.told())
		l.Close()
		require.Zero(t, s.watches)
	})
}

func TestWatcher_RepeatsANoticeOnce(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		l := s.listener()
		defer l.Close()
		require.False(t, l.has(t, id("a"), ""))
		s.set(id("a"), "1")
		require.Equal(t, 1, l.told())
		time.Sleep(ackTime + tellInterval)
		synctest.Wait()
		require.Equal(t, 1, l.told())
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Zero(t, l.told())
		require.Len(t, l.inFlight, 1)
	})
}

func TestWatcher_WithoutALeaderNothingChanges(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "1")
		l := s.listener()
		defer l.Close()
		s.away.Store(true)
		require.False(t, l.has(t, id("a"), "0"))
		time.Sleep(10 * time.Second)
		synctest.Wait()
		require.Zero(t, l.told())
		s.away.Store(false)
		time.Sleep(3 * time.Second)
		synctest.Wait()
		require.Equal(t, 1, l.told())
	})
}

func TestSkip_LogNamesEachSkippedListenerOnce(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		var log bytes.Buffer
		part, status := problemtest.Part()
		s.log = part.Table.Reporter(slog.NewTextHandler(&log, nil))
		for range 2 {
			for _, name := range []string{"规则.yaml", "a/b", "规则.yaml"} {
				s.Skip(id(name), "127.0.0.1:1", errors.New("invalid"))
			}
			time.Sleep(time.Minute)
		}
		require.Equal(t, 1, strings.Count(log.String(), "dataId=规则.yaml"))
		require.Equal(t, 1, strings.Count(log.String(), "dataId=a/b"))
		require.Equal(t, "a/b", problemtest.Await(t, status, "client-mistake").DataID)
		time.Sleep(15 * time.Minute)
		problemtest.AwaitEnd(t, status, "client-mistake")
	})
}

// confirmed reports whether the only listener of a configuration is current.
func (n *node) confirmed(k naming.ServiceKey) (current bool) {
	live, _ := n.Live(k)
	n.Listeners(k, live, func(l *Listener) { current = l.Current() })
	return current
}

// nginx reads after a notice, and never listens again.
func TestServed_ConfirmsWithoutAFurtherNotice(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		l, k := s.listener(), id("a")
		s.set(k, "1")
		require.False(t, l.has(t, k, "1"))
		for n, content := range []string{"2", "1", "3"} {
			s.set(k, content)
			require.Equal(t, 1, l.told())
			require.True(t, l.Ack(l.seq))
			if n == 2 {
				require.True(t, l.has(t, k, "1"))
			}
			require.False(t, s.confirmed(k))
			l.Served(k, gray.SumOf(content).String())
			require.True(t, s.confirmed(k))
			time.Sleep(2 * ackTime)
			require.Zero(t, l.told())
		}
		l.Close()
		require.True(t, s.confirmed(k), "it has left long after the read")
	})
}

// The client may be frozen, or have given up the read, when the answer arrives.
func TestServed_DoesNotConfirmForAnSDKThatReports(t *testing.T) {
	for _, agent := range []string{
		"Nacos-Java-Client:v2.2.0", "Nacos-Go-Client:v2.3.5", "Nacos-Python-Client:v3.2.0", "Rollcall-Go-Client:v1.0.0",
	} {
		t.Run(agent, func(t *testing.T) {
			bubble(t, func(t *testing.T, s *node) {
				l, k := s.listener(), id("a")
				l.Identify(gray.Client{Agent: agent})
				s.set(k, "2")
				for range 2 {
					require.True(t, l.has(t, k, "1"))
					l.Served(k, gray.SumOf("2").String())
					require.False(t, s.confirmed(k))
					time.Sleep(3 * tellInterval)
					require.Equal(t, 1, l.told(), "it is asked until it reports the checksum")
				}
				require.False(t, l.has(t, k, "2"))
				require.True(t, s.confirmed(k))

				s.set(k, "3")
				require.True(t, l.has(t, k, "2"))
				l.Served(k, gray.SumOf("3").String())
				require.False(t, l.has(t, k, "3"))
				time.Sleep(2 * ackTime)
				require.Zero(t, l.told(), "it has reported by itself")
			})
		})
	}
}

func TestServed_ProvesNoMoreThanWasRead(t *testing.T) {
	one, two := gray.SumOf("1").String(), gray.SumOf("2").String()
	k := id("a")
	for name, run := range map[string]func(*testing.T, *node, *listener){
		"a read beside the listener keeps its notice": func(t *testing.T, _ *node, l *listener) {
			l.Served(k, two)
			require.Equal(t, 1, l.told())
		},
		"a content that was taken back": func(t *testing.T, s *node, l *listener) {
			require.True(t, l.has(t, k, "1"))
			s.set(k, "1")
			l.Served(k, two)
			require.Zero(t, l.told(), "the client is still storing the content")
			time.Sleep(2 * tellInterval)
			require.Equal(t, 1, l.told())
		},
		"the previous content": func(t *testing.T, _ *node, l *listener) {
			require.Equal(t, 1, l.told())
			l.Served(k, one)
		},
		"a connection that ends with the answer": func(t *testing.T, _ *node, l *listener) {
			require.Equal(t, 1, l.told())
			l.Served(k, two)
			l.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, s *node) {
				l := s.listener()
				s.set(k, "1")
				require.False(t, l.has(t, k, "1"))
				s.set(k, "2")
				run(t, s, l)
				require.False(t, s.confirmed(k))
			})
		})
	}
}

func TestServed_OfAConfigurationThatWasNeverHereCausesNoNotice(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		l := s.listener()
		require.False(t, l.has(t, id("never here"), "own"))
		l.Served(id("never here"), "")
		time.Sleep(2 * tellInterval)
		require.Zero(t, l.told())
	})
}

func TestChanged_MatchesClientsOnlyWhenTheRulesChange(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		publish := func(labels, main string) {
			s.live.Store(id("a"), gray.Set{{Sum: gray.SumOf("gray"), Rule: gray.Rule{Labels: labels}}, {Sum: gray.SumOf(main)}})
			s.Changed(id("a"))
		}
		publish("zone=a", "1")
		l, labels := s.listener(), map[string]string{"zone": "a"}
		l.Identify(gray.Client{Labels: labels})
		require.False(t, l.has(t, id("a"), "gray"))

		labels["zone"] = "b" // another match would choose the main content
		publish("zone=a", "2")
		require.Zero(t, l.told())
		require.False(t, l.has(t, id("a"), "gray"))

		publish("zone=c", "2")
		require.Equal(t, 1, l.told())
		require.False(t, l.has(t, id("a"), "2"))

		l.Identify(gray.Client{Labels: map[string]string{"zone": "c"}})
		require.True(t, l.has(t, id("a"), "2"))
	})
}

func TestWatcher_AsksTheLeaderOnlyAboutAContentFromElsewhere(t *testing.T) {
	bubble(t, func(t *testing.T, s *node) {
		s.set(id("a"), "1")
		listeners := []*listener{s.listener(), s.listener(), s.listener()}
		for _, l := range listeners {
			defer l.Close()
			require.False(t, l.has(t, id("a"), "1"))
		}
		for _, change := range [][2]string{{"1", "2"}, {"2", "3"}} {
			s.set(id("a"), change[1])
			for _, l := range listeners {
				require.Equal(t, 1, l.told())
				require.True(t, l.has(t, id("a"), change[0]))
				l.Served(id("a"), gray.SumOf(change[1]).String())
				require.False(t, l.has(t, id("a"), change[1]))
			}
		}
		require.EqualValues(t, 1, s.asked.Load())

		s.away.Store(true)
		require.False(t, listeners[0].has(t, id("a"), "4"), "this node may lag behind that content")
		require.False(t, listeners[0].has(t, id("a"), "4"), "a failed confirmation does not count")
		s.set(id("b"), "1")
		require.False(t, listeners[1].has(t, id("b"), ""), "the client may have seen a removal")
	})
}
