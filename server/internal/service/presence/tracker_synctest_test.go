package presence

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/runtest"
	"rollcall/naming"
)

// pass lets time pass and everything happen that is due.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// One removed instance is a log line with its cause; many at once are one line.
func TestTracker_LogsRemovalsWithTheirCause(t *testing.T) {
	for clients, want := range map[int][]string{
		1: {`msg="instance removed" component=presence namespace=public group=g service=a instance=10.0.0.0:80 cause="heartbeat expired"`},
		50: {
			`msg="instances removed" component=presence count=50 cause="heartbeat expired" service=public##g@@a instance=10.0.0.`,
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			f := newFixture(t, slog.New(slog.NewTextHandler(&log, nil)))
			stop := runtest.Start(t, f.timers.Run)
			for n := range clients {
				f.register(t, service("a"), fmt.Sprint("10.0.0.", n))
			}
			f.register(t, service("a"), "10.0.1.1")
			f.deregister(t, service("a"), "10.0.1.1")
			pass(naming.DefaultDeleteTimeout + 2*time.Second)
			stop()
			lines := strings.Split(strings.TrimSpace(log.String()), "\n")
			require.Len(t, lines, len(want), "a requested removal is not logged")
			for k, line := range lines {
				require.Contains(t, line, want[k])
			}
		})
	}
}

// The client may have sent its last heartbeat to the node that had it before.
func TestTracker_AdoptedClientHasAFullPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, slog.New(slog.DiscardHandler))
		runtest.Start(t, f.timers.Run)
		p := publication(service("a"), "10.0.0.1")
		require.NoError(t, f.store.Publish(t.Context(), p))
		pass(time.Minute)
		f.Adopt(p.Service, p.Publisher, p.Instances[0])
		pass(naming.DefaultBeatTimeout - time.Second)
		require.True(t, f.Published(p.Service, p.Publisher).Healthy)
		pass(2 * time.Second)
		require.False(t, f.Published(p.Service, p.Publisher).Healthy)
		pass(naming.DefaultDeleteTimeout - naming.DefaultBeatTimeout)
		require.Nil(t, f.Published(p.Service, p.Publisher))
		require.Zero(t, f.Clients())
	})
}
