package server

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
	"rollcall/server/internal/config/appconfig"
)

// The endpoints are those that the overview of the console reads.
func TestOverview_UserOfOneNamespace_LearnsNothingOfAnother(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		cfg := nodeConfig(t)
		cfg.Auth = DefaultConfig().Auth
		n := runNode(t, cfg)
		dev, status := userWithRule(t, n, "dev", "public:*:*"), statusOf(t, n)
		token, err := adminOf(t, n).AddSecret(t.Context(), "dev")
		require.NoError(t, err)
		read := func() map[string]string {
			answers := make(map[string]string)
			for _, path := range []string{"problems", "overview", "service/problems?service=orders", "map", "namespaces", "events"} {
				answers[path], _ = callWith(t, n, token, "GET /rollcall/v1/"+path, nil)
				require.Regexp(t, "^200", answers[path], path)
			}
			return answers
		}
		caller := connectAndCall(t, n, wire.TypeInstance, registration("gateway", 1))
		outages := 0
		breakOrders := func(namespace string, port int) {
			in := func(body string) string { return `{"namespace":"` + namespace + `",` + body[1:] }
			process := connectAndCall(t, n, wire.TypeInstance, in(registration("orders", port)))
			caller.mustCall(t, n, wire.TypeInstance, in(registration(namespace+"-web", port)))
			caller.mustCall(t, n, wire.TypeSubscribeService, in(subscribeToOrders))
			config := ordersYAML()
			config.Namespace = namespace
			_, err := n.configs.Set(t.Context(), config, appconfig.Config{Content: "pool: 0"}, appconfig.Write{})
			require.NoError(t, err)
			require.NoError(t, process.conn.Close())
			outages++
			wait(t, func() bool { return len(problemtest.Find(status(), api.ProblemNoInstances)) == outages })
		}
		breakOrders("public", 2)
		before := read()
		require.Contains(t, before["problems"], api.ProblemNoInstances)
		require.Equal(t, before["service/problems?service=orders"], strings.Replace(before["problems"], `,"partial":true`, "", 1))

		ctx, cancel := context.WithTimeout(t.Context(), 3*nodeWait)
		defer cancel()
		marked := make(map[string]bool)
		for update, err := range dev.Stream(ctx, api.TopicServices, api.TopicEvents) {
			require.NoError(t, err)
			if update.Revision == 1 { // the stream is open
				breakOrders("vault", 3)
				for _, path := range []string{
					"nodes", "clients", "stream?topics=nodes", "map?namespace=vault",
					"service/problems?namespace=vault&service=orders", "stream?namespace=vault&topics=services",
					"stream?namespace=vault&topics=events", "stream?namespace=vault&topics=service:orders",
				} {
					requireResponse(t, n, token, "GET /rollcall/v1/"+path, "^403")
				}
				problemtest.Await(t, status, "callers-refused") // a problem of the node
				require.Equal(t, before, read())
				caller.mustCall(t, n, wire.TypeInstance, registration("marker", 4))
			}
			text, err := json.Marshal(update)
			require.NoError(t, err)
			require.NotContains(t, string(text), "vault")
			if strings.Contains(string(text), "marker") {
				marked[update.Topic] = true
			}
			if len(marked) == 2 {
				break
			}
		}
	})
}
