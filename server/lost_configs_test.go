package server

import (
	"crypto/md5"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
)

func TestEmptyCluster_TellsClientsToRetry_OnceAListenerHasAContent(t *testing.T) {
	t.Parallel()
	listen := func(t *testing.T, n *Node, checksum string) {
		t.Helper()
		status, body := request(t, n, "POST", "/nacos/v1/cs/configs/listener",
			map[string][]string{"Listening-Configs": {"db\x02DEFAULT_GROUP\x02" + checksum + "\x01"}})
		require.Equal(t, 200, status, body)
	}
	sum := func(content string) string { return fmt.Sprintf("%x", md5.Sum([]byte(content))) }
	for name, end := range map[string]func(*testing.T, *Node){
		"publication": func(t *testing.T, n *Node) {
			t.Helper()
			requireStatuses(t, n, 200, "POST /nacos/v1/cs/configs?dataId=other&group=DEFAULT_GROUP&content=1")
		},
		"restore": func(t *testing.T, n *Node) {
			t.Helper()
			restoreInto(t, n, snapshotOf(t, n), api.RestoreOptions{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				nodes := runTogether(t, recovery{nodes: 3}.configs(t))
				addWriter(t, nodes[0], "anna")
				for _, nothing := range []string{"", sum(""), "null"} {
					listen(t, nodes[0], nothing)
				}
				requireStatuses(t, nodes[0], 404, lostContent)

				listen(t, nodes[0], sum("pool: 10"))
				for _, n := range nodes {
					requireStatuses(t, n, 503, lostContent,
						"GET /nacos/v2/cs/config?dataId=shop&group=DEFAULT_GROUP",
						"GET /nacos/v3/client/cs/config?dataId=shop&groupName=DEFAULT_GROUP")
					requireStatuses(t, n, 200, "GET /readyz", lostRegister)
				}
				_, err := lostClient(t, nodes[1], client.ModeGRPC, "").GetConfig(t.Context(), client.ConfigKey{DataID: "shop"})
				require.Error(t, err)
				require.NotErrorIs(t, err, client.ErrNoConfig)
				require.Contains(t, problemtest.Await(t, statusOf(t, nodes[2]), "configurations-lost").Text, "public/DEFAULT_GROUP/db")

				requireStatuses(t, nodes[0], 200, "POST /nacos/v1/cs/configs?dataId=org.acme.Orders&group=mapping&content=orders")
				requireStatuses(t, nodes[0], 503, lostContent)

				end(t, nodes[1])
				listen(t, nodes[0], sum("pool: 10"))
				for _, n := range nodes {
					requireStatuses(t, n, 404, lostContent)
				}
				problemtest.AwaitEnd(t, statusOf(t, nodes[2]), "configurations-lost")
			})
		})
	}
}
