package recipients

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/history"
)

func TestLog_KeepsTheReadersOfRecentVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLog("n1")
		k, now := naming.ServiceKey{Name: "orders.yaml"}, time.Now()
		l.Sent(k, 1, now.Add(-history.Window-time.Second), gray.Client{ID: "a", Address: "127.0.0.2"})
		l.Sent(k, 2, now, gray.Client{ID: "b", Address: "127.0.0.3", App: copies.App})
		l.Sent(naming.ServiceKey{Group: "mapping"}, 2, now, gray.Client{ID: "c", Address: "127.0.0.4"})
		require.Empty(t, l.readers, "an old version, a link, and a write of Dubbo")

		l.Sent(k, 2, now, gray.Client{ID: "d", Address: "127.0.0.1"})
		l.Closed(callers.Session{Client: push.Client{ID: "d", IP: "127.0.0.1"}, Publishes: func() []naming.ServiceKey { return nil }})
		time.Sleep(history.Window)
		l.expire(time.Now())
		at, read := []string{"127.0.0.1"}, []history.Version{{Config: k, Number: 2}}
		require.Equal(t, read, l.versions(setOf(at)))
		require.Equal(t, at, l.addresses(addressQuestion{Versions: read}, nil))
		l.expire(time.Now().Add(time.Second))
		require.Empty(t, l.readers)
		require.Empty(t, l.closed)
	})
}
