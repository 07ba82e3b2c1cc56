package registry

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

// Watchers of the stores receive the cause of each removal and each change of health.
func TestRegistry_ChangesHaveTheirCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		causeCh := make(chan consistency.Cause, 16)
		f.router.Watch(func(c consistency.Change) { causeCh <- c.Cause })
		f.begin(t)
		caused := func(do func(), want ...consistency.Cause) {
			t.Helper()
			for len(causeCh) > 0 {
				<-causeCh
			}
			do()
			require.Len(t, causeCh, len(want))
			for _, cause := range want {
				require.Equal(t, cause, <-causeCh)
			}
		}
		a, k := service("a"), naming.InstanceKey{IP: "10.0.0.1", Port: 80}
		caused(func() { f.register(t, a, host(k.IP)) }, consistency.CauseRegistered)
		caused(func() { pass(16 * time.Second) }, consistency.CauseHeartbeatExpired)
		caused(func() { f.beat(t, a, k.IP) }, consistency.CauseHeartbeat)
		caused(func() { pass(31 * time.Second) }, consistency.CauseHeartbeatExpired, consistency.CauseHeartbeatExpired)

		connect := func(id string) { require.NoError(t, f.Register(t.Context(), a, id, host(k.IP))) }
		connect("conn1")
		caused(func() { require.NoError(t, f.Deregister(t.Context(), a, "conn1", k)) }, consistency.CauseClient)
		connect("conn1")
		caused(func() {
			f.ConnectionLost("conn1", []naming.ServiceKey{a}, presence.Disconnect{})
			pass(500*ms + time.Second)
		}, consistency.CauseConnectionClosed)
		connect("conn1")
		f.ConnectionLost("conn1", []naming.ServiceKey{a}, presence.Disconnect{Moved: true})
		caused(func() { connect("conn2") }, consistency.CauseRegisteredElsewhere, consistency.CauseRegistered)

		f.register(t, service("b"), host(k.IP))
		caused(func() { require.NoError(t, f.Remove(t.Context(), service("b"), k)) }, consistency.CauseOperator)
	})
}
