package drain

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestDrain_IsShownByGraphExplainAndEvents(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		for _, port := range []string{"80", "81"} {
			n.Do(t, http.MethodPost, "/nacos/v1/ns/instance", Params{"serviceName": "orders", "ip": "127.0.0.7", "port": port})
		}

		n.RequireTool(t, "instance", "drain", "orders", "127.0.0.7:80", "--for", "1s", "--settle", "1ms")
		Eventually(t, Secs(30), func() error {
			if out := n.RequireTool(t, "events", "orders", "--kind", "undrained"); !strings.Contains(out, "end time reached") {
				return fmt.Errorf("no event of the end of the drain: %s", out)
			}
			return nil
		})

		n.RequireTool(t, "instance", "drain", "orders", "127.0.0.7:81", "--reason", "deploy", "--settle", "1ms")
		require.Contains(t, n.RequireTool(t, "graph", "orders"), "orders: 1 of 1 instances healthy, and 1 drained or disabled\n")
		Pause(t, Secs(40)) // the instance expires, which does not end its drain
		require.Contains(t, n.RequireTool(t, "explain", "orders", "127.0.0.7:81"),
			"has drained it (deploy), also if it reconnects")
	})
}
