package server

import (
	"sync/atomic"
	"testing"

	"rollcall/server/internal/cluster/peers"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
)

func TestOverview_NamesAnAddressToJoin_UntilTwoVotersHaveFormedACluster(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		start := func(name, ip string) *Node {
			cfg := DefaultConfig()
			cfg.Auth, cfg.Node, cfg.DataDir, cfg.BackupDir, cfg.Bind = "observe", name, t.TempDir(), t.TempDir(), ip
			cfg.BootstrapExpect, cfg.Join = 2, "127.0.1.1:7847,127.0.1.3:7847"
			n, err := New(cfg, "test", problem.NewReporter(nil))
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, n.Close()) })
			require.NoError(t, n.Start())
			return n
		}
		status := statusOf(t, start("n1", "127.0.1.1"))
		require.Contains(t, problemtest.Await(t, status, "join-refused").Text, "127.0.1.3:7847 does not answer")
		start("n2", "127.0.1.2")
		problemtest.AwaitEnd(t, status, "join-refused")
		require.Equal(t, api.SeverityWarning, problemtest.Await(t, status, "two-voters").Severity)
		wait(t, func() bool { return status().Safe })
		start("n3", "127.0.1.3")
		problemtest.AwaitEnd(t, status, "two-voters")
	})
}

func TestOverview_NamesAGRPCPort_OnlyIfTheHTTPPortAnswers(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		open := runNode(t, nodeConfig(t)).HTTPAddr()
		const closed = "127.0.0.1:1"
		log, status := problemtest.Part()
		var stopping atomic.Bool
		go peers.WatchGRPCPorts(t.Context(), log, func() []api.NodeState {
			return []api.NodeState{
				{Name: "sound", Ready: true, Address: open, GRPCAddress: open},
				{Name: "hidden", Ready: true, Address: closed, GRPCAddress: closed},
				{Name: "blocked", Ready: !stopping.Load(), Address: open, GRPCAddress: closed},
			}
		})
		require.Equal(t, "blocked", problemtest.Await(t, status, "port-blocked").Node)
		require.Len(t, status().Problems, 1)
		stopping.Store(true)
		problemtest.AwaitEnd(t, status, "port-blocked")
	})
}
