package access

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/internal/testing/providertest"
)

// Some clients present a new token only when their connection ends.
func TestRevocation_ClientWithAnExpiredJWT_IsMadeToReconnect(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	n := StartNode(t, WithArgs("--providers-file", providertest.File(t, issuer.Workloads("apps"))))
	n.RequireTool(t, "role", "bind", "writer", "--provider", "apps", "--group", "staff")
	token := staffToken(issuer, "link", 20*time.Second)
	c := Connect(t, n.GRPCAddr(), WithLogin(token), WithSetup(Fields{"clientVersion": "Rollcall-Go-Client:v1.0.0"}))
	c.Subscribe(t, Service{Name: "orders"}, "")
	select {
	case <-c.Ended():
	case <-time.After(2 * time.Minute):
		require.Fail(t, "the connection stays open", n.Logs())
	}
}
