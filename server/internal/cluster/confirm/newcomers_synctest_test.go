package confirm

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestObserve_WaitsForANewConnectionForAsLongAsItsSDKNeeds(t *testing.T) {
	const (
		python, rust = "Nacos-Python-Client:v2.0.0", "Nacos-Rust-Client:0.8.3"
		oldGo, newGo = "Nacos-Go-Client:v2.2.7", "Nacos-Go-Client:v2.3.5"
	)
	for name, c := range map[string]struct {
		event, agent string
		of           Audience
		// Seconds after the event; restores is 0 if the client never does.
		connects, restores, waitBegins, want int
	}{
		"moved subscriber":              {"shutdown", python, Subscribers, 10, 0, 0, 55},
		"wait that begins later":        {"shutdown", python, Subscribers, 10, 0, 40, 55},
		"subscriber that is back":       {"shutdown", python, Subscribers, 10, 20, 0, 21},
		"moved listener":                {"shutdown", rust, Listeners, 12, 0, 0, 82},
		"application that starts later": {"crash", oldGo, Listeners, 60, 0, 61, 61},
		"calm cluster":                  {"", python, Subscribers, 0, 0, 1, 1},
		"Go after a shutdown":           {"shutdown", oldGo, Listeners, 0, 0, 0, 15},
		"Go after a crash":              {"crash", oldGo, Listeners, 0, 0, 200, 310},
		"newer Go after a crash":        {"crash", newGo, Listeners, 0, 0, 0, 15},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var conns []Connection
				from, to := Undisturbed("n1"), Undisturbed("n2")
				to.Connections = func(yield func(Connection) bool) { slices.Values(conns)(yield) }
				n1, n2 := NewTransit(from), NewTransit(to)
				if c.event == "crash" || c.event == "shutdown" {
					n2.Stopped("n1", c.event == "crash")
					n2.Restarted("n1", false)
				}
				var wait Nodes
				for second := range c.want + 1 {
					if second == c.connects {
						conns = []Connection{{Audience: c.of, App: "shop", IP: "127.0.0.9", Agent: c.agent, Since: time.Now()}}
					} else if second == c.restores && second > 0 {
						conns[0].Restored = time.Now()
					}
					if second >= c.waitBegins {
						unknown := wait.Observe(time.Now(), map[string]Status{"n1": n1.Status(c.of), "n2": n2.Status(c.of)}, nil).Unknown
						require.Equal(t, second == c.want, len(unknown) == 0, "after %d s: %v", second, unknown)
						if second > 15 && second < c.want {
							require.Contains(t, unknown[0].Text, "shop at 127.0.0.9 ("+c.agent+")")
						}
					}
					time.Sleep(time.Second)
				}
			})
		})
	}
}

func TestNewcomers_AreFewForALargeFleet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var conns []Connection
		for n := range 10_000 {
			since := time.Now().Add(-time.Duration(n) * time.Millisecond)
			conns = append(conns, Connection{Agent: "Nacos-Java-Client:v2.5.1", Since: since})
		}
		require.Len(t, newcomers(slices.Values(conns), Subscribers), 5)
		require.Empty(t, newcomers(slices.Values(conns), Listeners))
	})
}

func TestNewcomers_DefaultNameOfAnSDK_IsLeftOut(t *testing.T) {
	c := Connection{App: "unknown", IP: "127.0.0.9", Agent: "Nacos-Rust-Client:0.8.3", Since: time.Now()}
	require.Equal(t, "at 127.0.0.9 (Nacos-Rust-Client:0.8.3)", newcomers(slices.Values([]Connection{c}), c.Audience)[0].Client)
}
