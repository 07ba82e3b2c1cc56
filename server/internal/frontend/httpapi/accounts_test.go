package httpapi

import (
	"context"
	"net/http"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// laggingCluster has a node n2 that applies nothing until caughtUp is set.
type laggingCluster struct {
	operator
	caughtUp atomic.Bool
}

func (c *laggingCluster) AwaitApplied(context.Context) []string {
	if c.caughtUp.Load() {
		return nil
	}
	return []string{"n2"}
}

func TestAccounts_ARemovalSucceedsOnlyWhenAllNodesHaveIt(t *testing.T) {
	for route, parameters := range map[string]url.Values{
		"DELETE /nacos/v1/auth/users":       {"username": {"anna"}},
		"PUT /nacos/v1/auth/users":          {"username": {"anna"}, "newPassword": {"red-saucepan-17"}},
		"DELETE /nacos/v1/auth/roles":       {"username": {"anna"}, "role": {"shop"}},
		"DELETE /nacos/v3/auth/role":        {"role": {"shop"}},
		"DELETE /nacos/v1/auth/permissions": {"role": {"shop"}, "resource": {"public:*:*"}, "action": {"r"}},
	} {
		t.Run(route, func(t *testing.T) {
			cluster := new(laggingCluster)
			n, request := serve(t, cluster), route+"?"+parameters.Encode()
			require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "shop", "public:*:*", "r"))
			require.NoError(t, n.guard.AddUser(t.Context(), "anna", "green-kettle-42", "shop"))

			r := n.do(t, request, nil, nil)
			require.Equal(t, http.StatusServiceUnavailable, r.status)
			require.Contains(t, r.body, "the removal is stored, but has not reached n2")
			require.Equal(t, http.StatusServiceUnavailable, n.do(t, request, nil, nil).status, "a repeat waits again")
			cluster.caughtUp.Store(true)
			require.Equal(t, http.StatusOK, n.do(t, request, nil, nil).status)
		})
	}
}
