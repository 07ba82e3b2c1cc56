package grpcapi

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
)

// warnings collects the lines about proxies.
type warnings struct {
	mu    sync.Mutex
	lines []string
}

func (w *warnings) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lines = append(w.lines, string(p))
	return len(p), nil
}

func (w *warnings) all() []string {
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lines
}

func startWarned(t *testing.T) (*node, *warnings) {
	t.Helper()
	n, w := start(t), new(warnings)
	n.separation.log = n.log.Table.Reporter(slog.NewTextHandler(w, nil))
	return n, w
}

// begin connects as an SDK does. A proxy may send the server check elsewhere.
func (n *node) begin(t *testing.T, checked bool) *client {
	t.Helper()
	c := n.dial(t)
	if checked {
		c.call(t, wire.TypeServerCheck, "{}")
	}
	c.open(t)
	c.say(t, wire.TypeConnectionSetup, namingSetup)
	synctest.Wait()
	return c
}

// stray makes a call of the client of begin on a new connection.
func (n *node) stray(t *testing.T) {
	t.Helper()
	call := &wire.Payload{Type: wire.TypeHealthCheck, ClientIP: "10.0.0.9", Body: [][]byte{[]byte("{}")}}
	require.NoError(t, n.dial(t).Invoke(t.Context(), "/Request/request", call, new(wire.Payload)))
}

func hangUp(t *testing.T, c *client) {
	t.Helper()
	require.NoError(t, c.Close())
	time.Sleep(time.Second)
}

func TestSeparation_CallsElsewhere_WarnsOnce(t *testing.T) {
	for name, reusesConnections := range map[string]bool{"connection for each call": false, "pool of connections": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, w := startWarned(t)
				for range 70 {
					c := n.begin(t, reusesConnections)
					if reusesConnections { // otherwise another node may get the call
						n.stray(t)
					}
					hangUp(t, c)
				}
				require.Len(t, w.all(), 1)
				for _, part := range []string{"WARN", "from=10.0.0.7:", "other connections than its stream", "grpc_pass"} {
					require.Contains(t, w.all()[0], part)
				}
			})
		})
	}
}

func TestSeparation_StreamStaysUnused_Warns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, w := startWarned(t)
		c := n.begin(t, true)
		answerFor := func(seconds int) {
			for range seconds {
				time.Sleep(time.Second)
				c.say(t, "ClientDetectionResponse", "{}")
			}
		}
		n.stray(t)
		answerFor(20)
		require.Empty(t, w.all(), "one call while the client reconnected")
		n.stray(t)
		answerFor(1)
		require.Len(t, w.all(), 1)
	})
}

func TestSeparation_SharedConnection_Warns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, w := startWarned(t)
		c := n.begin(t, true)
		c.openSilent(t)
		require.Empty(t, w.all(), "one client that repeats its stream")
		c.call(t, wire.TypeServerCheck, "{}")
		c.openSilent(t)
		require.Contains(t, strings.Join(w.all(), ""), "several clients")
		problemtest.Await(t, n.status, "callers-refused")
		hangUp(t, c)
		time.Sleep(15 * time.Minute)
		problemtest.AwaitEnd(t, n.status, "callers-refused")
	})
}

func TestSeparation_OrdinaryClients_NoWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, w := startWarned(t)
		for range 10 { // after a restart, a library still calls on its own transport
			c := n.begin(t, true)
			n.stray(t)
			c.call(t, wire.TypeHealthCheck, "{}")
			hangUp(t, c)
		}
		for range 10 { // programs that end before their first call
			hangUp(t, n.begin(t, true))
		}
		idle := []*client{n.begin(t, true), n.begin(t, true), n.begin(t, true), n.begin(t, true)}
		n.stray(t)
		for _, c := range idle {
			hangUp(t, c)
		}
		require.Empty(t, w.all())
	})
}
