package appconfig

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
	"rollcall/server/internal/request/panics"
)

func TestChanged_DoesNotWaitForTheIndexOrForListeners(t *testing.T) {
	t.Parallel()
	r, k := newRecords(), id("a")
	writer, s := start(t, r, 1<<20), start(t, r, 1<<20) // two nodes
	s.publish(t, k, Write{}, "old")
	early, late := s.listener(), s.listener()
	require.False(t, early.has(t, k, "old"))

	s.noteMu.Lock() // the node neither decrypts nor notifies
	writer.publish(t, k, Write{}, "new")
	require.Equal(t, "new", s.content(t, k))
	require.False(t, late.has(t, k, "old"))
	require.Zero(t, early.told())
	s.noteMu.Unlock()

	var current []bool
	_, err := s.Listeners(k, func(l *watch.Listener) { current = append(current, l.Current()) })
	require.NoError(t, err)
	require.Equal(t, []bool{false, false}, current)
	require.Equal(t, 1, early.told())
	require.Equal(t, 1, late.told(), "it began to listen during the change")
}

func TestChanged_NotifiesWithoutAnyRequest(t *testing.T) {
	t.Parallel()
	r := newRecords()
	writer, s := start(t, r, 1<<20), start(t, r, 1<<20)
	wakeCh := make(chan struct{}, 1)
	s.Notices().Watch(func() { wakeCh <- struct{}{} }, nil).Listen(t.Context(), []watch.Known{{Key: id("a")}})
	writer.publish(t, id("a"), Write{}, "new")
	<-wakeCh
}

func TestWriters_PanicEndsOnlyTheirRequest(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		r.before = func(consistency.Update) error { panic("bug") }
		items := []Item{{Key: id("a"), Bytes: importBytes, Edit: func(c *Config) error { c.Content = "1"; return nil }}}
		require.Panics(t, func() { _, _ = s.Import(t.Context(), items, Overwrite, Write{}) }, "in the goroutine that the gate guards")
		_, err := s.join(t.Context(), id("a"), Config{}, []string{"shop"}, Write{})
		require.ErrorAs(t, err, new(*panics.Error))

		r.before = nil
		_, err = s.Import(t.Context(), items, Overwrite, Write{})
		require.NoError(t, err, "all locks are free")
	})
}

// BenchmarkPublication measures a publication of the main content until each of 5,000 listeners has been notified, has
// read it and has listened again. The rule lists other clients, which is the worst case. With -cpu 1 the time is that
// of the CPU, for all goroutines.
func BenchmarkPublication(b *testing.B) {
	for _, addresses := range []int{0, 2000} {
		b.Run(fmt.Sprint("addresses=", addresses), func(b *testing.B) {
			r, k, ctx := newRecords(), id("a"), context.Background()
			r.delay = 0
			s := start(b, r, 1<<30)
			if addresses > 0 {
				list := make([]string, addresses)
				for n := range list {
					list[n] = fmt.Sprintf("10.1.%d.%d", n/250, n%250)
				}
				_, err := s.Set(ctx, k, Config{Content: "gray"}, Write{Rule: Rule{Addresses: strings.Join(list, ",")}})
				require.NoError(b, err)
			}
			clients, listeners := make([]Client, 5000), make([]*listener, 5000)
			for n := range listeners {
				clients[n], listeners[n] = Client{Address: fmt.Sprintf("10.2.%d.%d", n/250, n%250)}, s.listener()
				listeners[n].Identify(clients[n])
				listeners[n].Listen(ctx, []watch.Known{{Key: k}})
			}
			for round := 0; b.Loop(); round++ {
				content := fmt.Sprint("main", round)
				_, err := s.Set(ctx, k, Config{Content: content}, Write{})
				require.NoError(b, err)
				known := []watch.Known{{Key: k, MD5: gray.SumOf(content).String()}}
				for n, l := range listeners {
					v, err := s.GetFor(ctx, k, clients[n])
					if err != nil || v.Content != content || l.told() != 1 || l.Listen(ctx, known) != nil {
						b.Fatalf("listener %d does not get the content: %v", n, err)
					}
				}
			}
		})
	}
}
