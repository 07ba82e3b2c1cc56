package server

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

func TestInstances_FactsAndRemovalsReachOtherNodes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		var removals atomic.Int32
		nodes := startTrio(t, func(n *Node) {
			n.router.Watch(func(c consistency.Change) {
				if c.Service.Name == "connected" && c.After == nil && c.Cause == consistency.CauseOperator && strings.Contains(c.Actor, "127.") {
					removals.Add(1)
				}
			})
		})
		admin, holder := adminOf(t, nodes[1]), nodes[2]
		find := func(service string, count int) (list api.List[api.Instance]) {
			wait(t, func() bool {
				var err error
				list, err = admin.FindInstances(t.Context(), api.InstanceFilter{ServiceName: api.ServiceName{Service: service}})
				return err == nil && len(list.Items) == count && list.Missing == nil
			})
			return list
		}

		for port := range 12 { // their timers are on all nodes
			_, err := admin.AddInstance(t.Context(), api.ServiceName{Service: "beating"}, api.Registration{Address: naming.Address("127.0.0.1", port+1)})
			require.NoError(t, err)
		}
		for _, i := range find("beating", 12).Items {
			require.NotZero(t, i.LastHeartbeat, i.Node)
		}

		cfg := client.DefaultConfig()
		cfg.Servers = []string{holder.HTTPAddr()}
		c, err := client.New(t.Context(), cfg)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		svc := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "connected"}
		require.NoError(t, c.Register(t.Context(), svc, naming.NewInstance("127.0.0.1", 1)))
		require.NoError(t, c.Register(t.Context(), svc, naming.NewInstance("127.0.0.1", 2)))
		for _, n := range nodes { // a node that receives only the tombstone has nothing to remove
			wait(t, func() bool { return n.hosts("connected") == 2 })
		}
		i := find("connected", 2).Items[0]
		require.Equal(t, []string{holder.cfg.Node, api.HealthConnection}, []string{i.Node, i.Health.Cause})
		_, err = admin.Call(t.Context(), endpoint.RemoveInstances,
			api.InstanceTarget{InstanceFilter: api.InstanceFilter{ServiceName: i.ServiceName, Address: i.Address}}, nil)
		require.NoError(t, err)
		require.Equal(t, "127.0.0.1:2", find("connected", 1).Items[0].Address, "the rest of the batch stays")
		wait(t, func() bool { return removals.Load() == 3 })

		listener, err := socket.Listen("127.0.0.1:0")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, listener.Close()) })
		db := api.ServiceName{Service: "db"}
		_, err = admin.AddInstance(t.Context(), db, api.Registration{Address: listener.Addr().String(), Ephemeral: new(false)})
		require.NoError(t, err)
		wait(t, func() bool {
			probes, err := admin.Call(t.Context(), endpoint.Probe, api.InstanceFilter{ServiceName: db}, nil)
			return err == nil && len(probes.Items) == 3 && !slices.ContainsFunc(probes.Items, func(p api.Probe) bool { return p.Result != api.ProbePassed })
		})
	})
}
