package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestProblem_IsCountedInTheHeader_AndShownAtItsService(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	invalid := integration.Instance("127.0.0.1", 8081, integration.Fields{"clusterName": "a b"})
	c := application(t, n, "shop\u202e", "2.5.1")
	for range 3 {
		c.Register(t, integration.Service{Name: "orders"}, invalid)
	}

	b := open(t, n, "service?name=orders")
	b.sees("1 problem", "Registrations are refused", "127.0.0.1:8081", `shop\u202e`)
	require.NotContains(t, b.text(), "\u202e", "it would reverse the rest of the sentence")
	b.check("service-problem")
	const gauge = `rollcall_problems{code="registration-refused",severity=`
	require.Contains(t, n.Do(t, "GET", "/metrics", nil).Body, gauge+`"warning"} 1`)

	n.RequireTool(t, "status", "mute", "registration-refused", "--for", "1h")
	b.click("Overview")
	b.sees("Muted until")
	b.lacks("1 problem")
	require.Contains(t, n.Do(t, "GET", "/metrics", nil).Body, gauge+`"warning"} 0`)
}
