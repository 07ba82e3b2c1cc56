package migrate_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/protocol/nacos/nacostest"
)

func TestRecorded_Migrate(t *testing.T) {
	t.Parallel()
	nacostest.Run(t, func(t *testing.T, from *nacostest.Server) {
		to := startSide(t)
		plan, _ := to.migrate(0, "--from", from.URL, "--dry-run")
		require.Equal(t, []string{"data", "ghost", "public", "shop"}, plan.Namespaces)
		done, text := to.migrate(0, "--from", from.URL)
		require.True(t, done.Equal)
		require.Equal(t, copied(plan), copied(done))
		require.Contains(t, text, "such as 127.0.0.2:1; move them by a restart")

		require.NotContains(t, to.OK("appconfig", "list"), "nacos_internal", "3.3 has markers of its own there")
		require.Equal(t, "2", to.OK("appconfig", "get", "own", "--group", "G"), "2.2.3 has it under the tenant public")
		require.Equal(t, "large", to.OK("appconfig", "get", "a", "--group", "G", "-n", "ghost"))
		metadata := map[string]string{"a": "1"}
		require.Equal(t, metadata, clitest.JSON[api.Service](to.Shell, "service get db --group G -n data").Metadata)
		db := api.ServiceName{Namespace: "data", Group: "G", Service: "db"}
		list, err := to.Admin.FindInstances(t.Context(), api.InstanceFilter{ServiceName: db})
		require.NoError(t, err)
		require.Equal(t, api.InstanceValues{Weight: 5, Metadata: metadata}, list.Items[0].InstanceValues)
		require.Contains(t, to.OK("role", "list"), "shop:*:*")

		again, _ := to.migrate(0, "--from", from.URL)
		require.Zero(t, copied(again))
		for _, namespace := range plan.Namespaces { // a write would have no recorded answer
			back, _ := to.migrate(0, "--to", from.URL, "-n", namespace)
			require.Zero(t, copied(back))
		}
	})
}
