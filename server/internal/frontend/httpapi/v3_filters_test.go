package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInstanceListsV3_WithoutACluster_HaveAllClusters(t *testing.T) {
	n := start(t)
	for _, at := range []string{"orders&ip=127.0.0.7", "orders&ip=127.0.0.8&clusterName=east", "stock&ip=127.0.0.9&clusterName=east"} {
		n.ok(t, "POST /nacos/v3/client/ns/instance?port=80&serviceName="+at)
	}
	n.ok(t, "POST /nacos/v3/admin/ns/service?serviceName=empty")
	for query, want := range map[string]int{
		"orders": 2, "orders&clusterName=+": 2, "orders&clusterName=DEFAULT": 1, "orders&clusterName=east": 1, "stock": 1, "empty": 0,
	} {
		list := "/ns/instance/list?serviceName=" + query
		require.Len(t, result[[]any](t, n, "/nacos/v3/client"+list), want, query)
		require.Len(t, result[[]any](t, n, "/nacos/v3/admin"+list), want, query)
		require.Len(t, result[page[any]](t, n, "/v3/console"+list).PageItems, want, query)
	}
	unknown := n.do(t, "GET /nacos/v3/admin/ns/instance/list?serviceName=stock&clusterName=DEFAULT", nil, nil)
	require.Equal(t, http.StatusNotFound, unknown.status)
}
