package monitor

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// explained is an item of `rollcall explain`.
type explained struct {
	Service, Address, Summary, Reason, Cause, Node, Actor string
	Time                                                  time.Time
}

func explainedBy(t *testing.T, n *Node, args ...string) []explained {
	t.Helper()
	out, errs, _ := n.Tool(t, append([]string{"explain", "-o", "json"}, args...)...)
	var all struct{ Items []explained }
	require.NoError(t, json.Unmarshal([]byte(out), &all), errs)
	return all.Items
}

// awaitExplained waits until a question has count answers, all with the reason, a cause, a time, a node and an actor.
func awaitExplained(t *testing.T, n *Node, count int, reason string, args ...string) (all []explained) {
	t.Helper()
	Eventually(t, Secs(90), func() error {
		all = explainedBy(t, n, args...)
		for _, e := range all {
			if e.Reason != reason || e.Cause == "" || e.Time.IsZero() || e.Node == "" || e.Actor == "" {
				return fmt.Errorf("want %s with all circumstances: %+v", reason, e)
			}
		}
		if len(all) != count {
			return fmt.Errorf("%d of %d instances are explained", len(all), count)
		}
		return nil
	})
	t.Log(all[0].Summary)
	return all
}

func TestExplain_CausesOutliveTheirNode(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		count := 20
		if FullSize() {
			count = 1000
		}
		c := StartCluster(t, 3, WithArgs("--grace", "1s"))
		doomed, asked := c.Nodes[0], c.Nodes[1]
		closed, orphaned := Service{Name: "closed"}, Service{Name: "orphaned"}
		var fleet []Fields
		for port := range count {
			fleet = append(fleet, Instance("127.0.0.1", 1+port))
		}
		provider := Connect(t, doomed.GRPCAddr())
		provider.Batch(t, closed, fleet...).OK(t)
		listed := func(s Service, want int) {
			Eventually(t, Secs(30), func() error {
				if hosts := len(List(t, asked, s.Params()).Hosts); hosts != want {
					return fmt.Errorf("%s has %d instances", s.Name, hosts)
				}
				return nil
			})
		}
		listed(closed, count)
		want := []string{"connection closed"}
		if FullSize() { // it takes seconds to prove the death of a node
			Connect(t, doomed.GRPCAddr()).Batch(t, orphaned, fleet...).OK(t)
			listed(orphaned, count)
			want = append(want, "node lost")
		}
		provider.Close()
		listed(closed, 0)
		doomed.Kill(t)

		require.Equal(t, "n1", awaitExplained(t, asked, count, "connection-lost", closed.Name)[0].Node)
		if FullSize() {
			require.Contains(t, awaitExplained(t, asked, count, "orphan-removed", orphaned.Name)[0].Summary, "node n1 stopped")
		}
		for port := range count {
			var one struct {
				Items   []explained
				Missing []string
			}
			asked.Do(t, http.MethodGet, "/rollcall/v1/explain", Params{"address": fmt.Sprint("127.0.0.1:", 1+port)}).JSON(t, &one)
			require.Len(t, one.Items, len(want))
			for k, e := range one.Items {
				require.Equal(t, want[k], e.Cause)
			}
			require.Equal(t, []string{"n1"}, one.Missing)
		}
	})
}

func TestExplain_NamesCauseTimeNodeAndActor(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		orders, guarded := Service{Name: "orders"}, Service{Name: "guarded"}
		CreateService(t, n, guarded, Params{"protectThreshold": "0.5", "ephemeral": "true"})
		silent := Params{"metadata": BeatTimes(t, Secs(0.5), Secs(0.5), time.Hour)}
		Register(t, n, orders.At("127.0.0.1", 1).With(silent))
		Register(t, n, guarded.At("127.0.0.1", 1).With(silent))
		Register(t, n, orders.At("127.0.0.1", 2).With(Params{"metadata": BeatTimes(t, Secs(0.5), Secs(0.5), Secs(0.6))}))
		Register(t, n, orders.At("127.0.0.1", 3))
		Connect(t, n.GRPCAddr()).Batch(t, orders, Instance("127.0.0.1", 4), Instance("127.0.0.1", 5), Instance("::1", 6)).OK(t)
		n.RequireTool(t, "instance", "deregister", "orders", "--ip", "127.0.0.1", "--port", "3")
		RequireOK(t, n.Do(t, http.MethodPatch, V1Instance, orders.At("127.0.0.1", 4).With(Params{"enabled": "false"})))

		awaitExplained(t, n, 1, "unhealthy", "orders", "127.0.0.1:1")
		awaitExplained(t, n, 1, "protected", "guarded", "127.0.0.1:1")
		awaitExplained(t, n, 1, "expired", "127.0.0.1:2")
		awaitExplained(t, n, 1, "deregistered", "orders", "127.0.0.1:3")
		awaitExplained(t, n, 1, "disabled", "orders", "127.0.0.1:4")
		require.Len(t, explainedBy(t, n, "127.0.0.1"), 6)
		require.Equal(t, "in-traffic", explainedBy(t, n, "[0:0::1]:6")[0].Reason)
		out := n.RequireTool(t, "explain", "orders")
		require.True(t, strings.HasPrefix(out, "orders: 2 healthy and in traffic, 1 unhealthy, 1 out of traffic, 2 removed in the last hour\n"), out)

		require.Equal(t, "not-subscribed", explainedBy(t, n, "orders", "127.0.0.1:5", "--client", "127.0.0.1")[0].Reason)
		Subscriber(t, n, orders, "west")
		require.Equal(t, "cluster-filter", explainedBy(t, n, "orders", "127.0.0.1:5", "--client", "127.0.0.1")[0].Reason)

		for args, want := range map[string]struct {
			code int
			text string
		}{
			"ordres":                {1, "did you mean orders"},
			"orders 127.0.0.1:55":   {1, "the nearest is 127.0.0.1:5"},
			"guarded 127.0.0.1:5":   {1, "registered in service orders"},
			"127.0.0.9":             {1, "no service has or had an instance at 127.0.0.9"},
			"orders 127.0.0.1:port": {2, "port"},
		} {
			out, errs, code := n.Tool(t, append([]string{"explain"}, strings.Fields(args)...)...)
			require.Equal(t, want.code, code, args)
			require.Contains(t, out+errs, want.text)
		}
	})
}
