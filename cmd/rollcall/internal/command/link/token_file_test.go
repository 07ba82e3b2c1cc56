package link_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/providertest"
)

func TestLink_ReadsItsTokenFileAgain(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	admin, n := clitest.Start(t, clitest.WithProviders(t, issuer.Workloads("pods")))
	admin.OK("role", "bind", "writer", "--provider", "pods", "--subject", "*")
	file := providertest.File(t, issuer.Token(nil))
	l := newLine(t, n)
	pod := clitest.New(t).Input(password).With("ROLLCALL_SERVER", l.address).With("ROLLCALL_TOKEN_FILE", file)
	here, there := site{pod, l, n}, startSite(t)
	there.register(t, "shop", "orders", 80, 1)
	awaitOutput(t, here.startLink(there.address, "-n shop"), "linked 1 service")

	require.NoError(t, os.WriteFile(file, []byte(issuer.Token(providertest.Claims{"sub": "next"})), 0o600))
	admin.OK("user", "logout", "pods/job")
	there.register(t, "shop", "orders", 81, 1)
	clitest.Eventually(t, func() bool { return here.count(t, "shop", "orders") == 2 })
}
