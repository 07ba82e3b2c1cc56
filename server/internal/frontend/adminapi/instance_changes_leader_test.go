package adminapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

func TestDeregister_WithoutALeader_WorksOnlyByAddress(t *testing.T) {
	n := start(t)
	svc := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "orders"}
	i := naming.NewRegistration("127.0.0.2", 80)
	i.Metadata = naming.MetadataOf(map[string]string{"v": "1"})
	require.NoError(t, n.backend.Registry.RegisterAddress(t.Context(), svc, &i))
	n.noLeader.Store(true)
	deregister := func(query string) response {
		return n.do(t, endpoint.RemoveInstances.String()+"?service=orders&"+query, nil, nil)
	}

	bySelector := deregister("selector=v%3D1")
	bySelector.requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "name the instances by address")
	require.Contains(t, bySelector.body, `"reason":"no-leader"`)
	require.NotEqual(t, http.StatusServiceUnavailable, deregister("address=127.0.0.3:80").status, "an absent one")
	require.Equal(t, http.StatusOK, deregister("address=127.0.0.2:80").status)
	require.Zero(t, n.backend.Registry.Counts().Instances)
}
