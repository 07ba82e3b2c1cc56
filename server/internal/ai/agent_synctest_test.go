package ai

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/ai/layout"
)

func TestAgent_NeverTouchesAConfigurationOfAnother(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		ordinary := layout.AgentIndex(public, "collector")
		c.publish(t, ordinary, `{"name":"collector","interval":5}`)
		requireReason(t, Conflict, c.a.WriteAgent(t.Context(), c.admin, card(t, "collector", "1")))
		require.NoError(t, c.a.RemoveAgent(t.Context(), c.admin, AgentRef{Namespace: public, Name: "collector"}))
		stored, err := c.a.stored(t.Context(), ordinary)
		require.NoError(t, err)
		require.Contains(t, stored, "interval")

		require.NoError(t, c.a.WriteAgent(t.Context(), c.admin, card(t, "a-b", "1")))
		requireReason(t, Conflict, c.a.WriteAgent(t.Context(), c.admin, card(t, "a", "b-1")))
		entries, err := c.b.Agents(t.Context(), c.admin, Query{})
		require.NoError(t, err)
		require.Len(t, entries, 1)
		got, err := c.b.Card(t.Context(), c.admin, AgentRef{Namespace: public, Name: "a-b"}, "")
		require.NoError(t, err)
		require.Equal(t, "1", got.Text("version"))
	})
}

func TestCard_HasTheEndpointsOfItsVersion(t *testing.T) {
	bubble(t, func(t *testing.T, c *cluster) {
		app := c.caller(t, "app", "public:*:ai/trip_planner")
		require.NoError(t, c.a.WriteAgent(t.Context(), app, card(t, "trip_planner", "1")))
		require.NoError(t, c.a.WriteAgent(t.Context(), app, card(t, "trip_planner", "2")))
		svc, instances, err := AgentInstances(public, "trip_planner", []AgentEndpoint{
			{Version: "2", Address: "127.0.0.2", Port: 443, TLS: true, Path: "a2a", Query: "q=1"},
			{Version: "2", Address: "127.0.0.3", Port: 9000, Transport: "GRPC"},
		})
		require.NoError(t, err)
		c.services.instances[svc] = instances
		urlOf := func(version, source string) string {
			got, err := c.b.Card(t.Context(), app, AgentRef{public, "trip_planner", version}, source)
			require.NoError(t, err)
			return got.Text("url")
		}
		require.Equal(t, "https://127.0.0.2:443/a2a?q=1", urlOf("2", ""))
		require.Equal(t, "http://127.0.0.1:1", urlOf("2", FromCard))
		require.Equal(t, "http://127.0.0.1:1", urlOf("", ""), "the first version is still the latest")
	})
}

func TestCard_KeepsItsSecurityForBothVersionsOfA2A(t *testing.T) {
	const flat = `[{"oauth":["read"]}]`
	const nested = `[{"schemes":{"oauth":{"list":["read"]}}}]`
	for member, value := range map[string]string{"security": flat, "securityRequirements": nested} {
		sent := card(t, "a", "1").Card
		sent[member] = []byte(value)
		got, err := normalizeCard(sent)
		require.NoError(t, err)
		require.JSONEq(t, flat, string(got["security"]))
		require.JSONEq(t, nested, string(got["securityRequirements"]))
	}
}
