package server

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAI_ObservedCallerListsWhatItHasReleased(t *testing.T) {
	t.Parallel()
	g, _ := startGuardedNode(t, "observe", nil)
	description := url.QueryEscape(`{"name":"weather","version":"1","protocol":"stdio"}`)
	create := attempt{method: "POST", target: "/nacos/v3/admin/ai/mcp?serverSpecification=" + description}
	require.Regexp(t, "^200 ", g.send(t, "", create))
	require.Contains(t, g.send(t, "", attempt{method: "GET", target: "/nacos/v3/admin/ai/mcp/list"}), `"name":"weather"`)
}
