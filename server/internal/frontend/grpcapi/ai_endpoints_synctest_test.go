package grpcapi

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/ai/layout"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
)

const succeeded = `"success":true`

func serverRelease(version, more string) string {
	const format = `{"serverSpecification":{"name":"w","protocol":"mcp-sse",` +
		`"versionDetail":{"version":%q,"is_latest":true}}%s}`
	return fmt.Sprintf(format, version, more)
}

func TestServerEndpoint_EndsWithItsDeregistrationOrItsConnection(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		const endpoint = `{"mcpName":"w","address":"127.0.0.1","port":8000,`
		c := n.joinWith(t, javaSDK, wire.ModuleAI)
		old := layout.ServerService("public", "w", "1")
		require.Contains(t, c.call(t, wire.TypeServerRelease, serverRelease("1", "")), succeeded)
		require.Contains(t, c.call(t, wire.TypeServerEndpoint, endpoint+`"type":"registerEndpoint"}`), succeeded)
		require.Len(t, n.hosts(old), 1)

		// A deregistration has no version, and another one is the latest by now.
		require.Contains(t, c.call(t, wire.TypeServerRelease, serverRelease("2", "")), succeeded)
		require.Contains(t, c.call(t, wire.TypeServerEndpoint, endpoint+`"type":"deregisterEndpoint"}`), succeeded)
		require.Empty(t, n.hosts(old))

		c.call(t, wire.TypeServerEndpoint, endpoint+`"version":"1","type":"registerEndpoint"}`)
		require.Len(t, n.hosts(old), 1)
		require.NoError(t, c.Close())
		pass(time.Minute)
		require.Empty(t, n.hosts(old))
	})
}

func TestServerRelease_OfADraftPublishesNothing(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, wire.ModuleAI)
		require.Empty(t, problemtest.Find(n.status(), "api-unserved"))
		require.Contains(t, c.call(t, wire.TypeServerRelease, serverRelease("1", `,"createDraft":true`)), `"errorCode":501`)
		require.Contains(t, c.call(t, wire.TypeServerQuery, `{"mcpName":"w"}`), `"errorCode":404`)
	})
}

func TestCardQuery_OfThePythonSDKGetsItsVersion(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		const release = `{"agentCard":{"name":"a","version":%q,"url":"http://127.0.0.1",` +
			`"preferredTransport":"JSONRPC","protocolVersion":"0.3"}}`
		c := n.joinWith(t, javaSDK, wire.ModuleAI)
		for _, version := range []string{"1", "2"} {
			require.Contains(t, c.call(t, wire.TypeCardRelease, fmt.Sprintf(release, version)), succeeded)
		}
		for query, version := range map[string]string{
			`"registrationType":"2"`:                     "2",
			`"version":"SERVICE","registrationType":"2"`: "2",
			`"version":"2","registrationType":"URL"`:     "2",
			`"version":"URL"`:                            "1",
			`"registrationType":"SERVICE"`:               "1",
		} {
			require.Contains(t, c.call(t, wire.TypeCardQuery, `{"agentName":"a",`+query+`}`), `"version":"`+version+`"`, query)
		}
	})
}
