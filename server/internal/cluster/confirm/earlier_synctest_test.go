package confirm

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
)

// mixedRound is one round of a wait at an upgraded node, beside a node that reports no newcomers.
func mixedRound(ctx context.Context, wait *Nodes, upgraded *Transit, of Audience) []api.UnknownNode {
	answers := []fanout.Answer[Status]{{Node: "new", Value: upgraded.Status(of)}, {Node: "old", Value: Status{Run: 1}}}
	failures := AddNewcomers(ctx, upgraded, of, answers, func(s *Status) *Status { return s })
	return wait.Observe(map[string]Status{"new": answers[0].Value, "old": answers[1].Value}, failures).Unknown
}

func TestAddNewcomers_WaitsForNewConnectionsAtAnEarlierRelease(t *testing.T) {
	const python, rust, oldGo = "Nacos-Python-Client:v2.0.0", "Nacos-Rust-Client:0.8.3", "Nacos-Go-Client:v2.2.7"
	for name, c := range map[string]struct {
		agent          string
		configOnly     bool
		of             Audience
		restores, want int // seconds after the restart
	}{
		"listener":               {rust, true, Listeners, 999, 70},
		"listener that is back":  {rust, true, Listeners, 40, 41},
		"forgetful listener":     {oldGo, true, Listeners, 1, 310},
		"subscriber":             {python, false, Subscribers, 999, 45},
		"returned subscriber":    {python, false, Subscribers, 20, 21},
		"listener during drains": {rust, true, Subscribers, 999, 15},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client := api.Client{Since: time.Now(), ConfigOnly: c.configOnly}
				client.Caller = api.Caller{Client: "1", Agent: c.agent, Transport: api.TransportGRPC}
				node, asked := Undisturbed("new"), 0
				node.ClientsAt = func(_ context.Context, name string) ([]api.Client, error) {
					require.Equal(t, "old", name)
					asked++
					return []api.Client{client}, nil
				}
				upgraded := NewTransit(node)
				upgraded.Restarted("new", true)
				var waits [2]Nodes
				for second := range c.want + 1 {
					if second == c.restores {
						client.Subscriptions, client.Listens = 1, 1
					}
					for k := range waits {
						unknown := mixedRound(t.Context(), &waits[k], upgraded, c.of)
						require.Equal(t, second == c.want, len(unknown) == 0, "after %d s: %v", second, unknown)
					}
					require.Equal(t, second+1, asked, "the waits share a list")
					time.Sleep(time.Second)
				}
			})
		})
	}
}

func TestDrained_AttributesNewConnectionsForAsLongAsTheDrainLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := Undisturbed("new")
		var conns []Connection
		node.Connections = func(yield func(Connection) bool) { slices.Values(conns)(yield) }
		upgraded := NewTransit(node)
		waits := func() bool { return len(mixedRound(t.Context(), new(Nodes), upgraded, Listeners)) > 0 }
		connect := func() {
			conns = []Connection{{Audience: Listeners, Agent: "Nacos-Rust-Client:0.8.3", Since: time.Now()}}
		}

		upgraded.Drained("old", false)
		require.False(t, waits())
		upgraded.Drained("old", true)
		require.True(t, waits(), "its first clients have no connection")
		time.Sleep(time.Hour)
		upgraded.Drained("old", true)
		require.False(t, waits())
		connect()
		require.True(t, waits())
		upgraded.Drained("old", false)
		time.Sleep(2 * time.Minute)
		connect()
		require.False(t, waits())
	})
}

func TestAddNewcomers_NeedsTheListOnlyAfterAnEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := Undisturbed("new")
		node.ClientsAt = func(context.Context, string) ([]api.Client, error) { return nil, errors.New("no list") }
		upgraded := NewTransit(node)
		require.Empty(t, mixedRound(t.Context(), new(Nodes), upgraded, Listeners))
		upgraded.Restarted("new", true)
		time.Sleep(time.Minute)
		want := []api.UnknownNode{{Node: "old", Reason: api.UnknownSilent, Text: "no list"}}
		require.Equal(t, want, mixedRound(t.Context(), new(Nodes), upgraded, Listeners))
	})
}
