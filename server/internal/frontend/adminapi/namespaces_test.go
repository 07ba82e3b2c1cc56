package adminapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNamespace_WriteOfTheApprovalFails_SaysWhatIsStored(t *testing.T) {
	c := startConfigs(t)
	partly := func(method, body, words string) {
		c.failWrite.Store(2)
		r := c.ask(method+" namespaces?namespace=prod", body)
		require.Contains(t, r.body, words)
		require.Contains(t, r.body, `"reason":"partial"`)
	}
	partly("POST", `{"approvers":"shop"}`, "was created, but")
	partly("PATCH", `{"name":"Production","approvers":"shop"}`, "was changed, but")
	require.Contains(t, c.ask("PATCH namespaces?namespace=prod", `{"approvers":"shop"}`).body, `"name":"Production"`)
	partly("DELETE", "", "was deleted, but")
}
