// Package smoke tests the main paths of a cluster of three nodes on simulated time. It needs no SDK, so make test runs it.
package smoke

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	_ "rollcall/cmd/rollcall/inprocess"
	"rollcall/integration"
)

const patience = time.Minute

func orders() integration.Service { return integration.Service{Name: "orders"} }

// awaitPush waits until a subscriber is sent exactly these addresses.
func awaitPush(t *testing.T, subscriber *integration.Conn, addrs ...string) {
	t.Helper()
	subscriber.PushUntil(t, patience, func(s integration.ServiceInfo) bool { return slices.Equal(s.Addrs(), addrs) })
}

func TestRegistration_IsPushedAtAnotherNode(t *testing.T) {
	integration.Simulate(t, func(t *testing.T) {
		nodes := integration.StartCluster(t, 3).Nodes
		provider, subscriber := integration.Connect(t, nodes[0].GRPCAddr()), integration.Connect(t, nodes[1].GRPCAddr())
		subscriber.Subscribe(t, orders(), "")

		provider.Register(t, orders(), integration.Instance("127.0.0.7", 80)).OK(t)
		awaitPush(t, subscriber, "127.0.0.7:80")
		provider.Deregister(t, orders(), integration.Instance("127.0.0.7", 80)).OK(t)
		awaitPush(t, subscriber)
	})
}

func TestLeaderIsKilled_WritesSurviveAndContinue(t *testing.T) {
	integration.Simulate(t, func(t *testing.T) {
		c := integration.StartCluster(t, 3)
		config := func(id string) integration.Params {
			return integration.Params{"dataId": id, "group": "DEFAULT_GROUP", "content": "content of " + id}
		}
		publish := func(id string) {
			require.Eventually(t, func() bool {
				return c.Running()[0].Do(t, http.MethodPost, "/nacos/v1/cs/configs", config(id)).Body == "true"
			}, patience, time.Second)
		}
		publish("before")
		require.Eventually(t, func() bool { return c.Leader() != nil }, patience, time.Second)
		c.Leader().Kill(t)
		publish("after")

		<-time.After(time.Second) // reads are local
		for _, n := range c.Running() {
			for _, id := range []string{"before", "after"} {
				require.Equal(t, "content of "+id, n.Do(t, http.MethodGet, "/nacos/v1/cs/configs", config(id)).Body)
			}
		}
	})
}

func TestNodeIsKilled_OnlyClientsThatReturnOutlastTheGracePeriod(t *testing.T) {
	integration.Simulate(t, func(t *testing.T) {
		nodes := integration.StartCluster(t, 3, integration.WithArgs("--move-rate", "0")).Nodes
		subscriber := integration.Connect(t, nodes[1].GRPCAddr())
		subscriber.Subscribe(t, orders(), "")
		for _, ip := range []string{"127.0.0.7", "127.0.0.8"} {
			integration.Connect(t, nodes[0].GRPCAddr()).Register(t, orders(), integration.Instance(ip, 80)).OK(t)
		}
		awaitPush(t, subscriber, "127.0.0.7:80", "127.0.0.8:80")

		nodes[0].Kill(t)
		for _, pushed := range subscriber.Collect(t, 20*time.Second) {
			require.Len(t, pushed.Hosts, 2, "during the grace period")
		}
		integration.Connect(t, nodes[2].GRPCAddr()).Register(t, orders(), integration.Instance("127.0.0.7", 80)).OK(t)
		awaitPush(t, subscriber, "127.0.0.7:80")
	})
}
