package link_test

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/testing/providertest"
	"rollcall/naming"
	"rollcall/server"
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

func TestLink_ReadsTheOperatorTokenAgainAfterARestart(t *testing.T) {
	t.Parallel()
	there, dir, port := startSite(t), t.TempDir(), freePort(t)
	start := func() *clitest.Node {
		return clitest.StartWithoutUsers(t, func(cfg *server.Config) {
			cfg.DataDir, cfg.Port, cfg.Anonymous = dir, port, "none"
		})
	}
	here := site{Shell: clitest.New(t).Input(password), node: start()}
	there.register(t, "shop", "orders", 80, 1)
	awaitOutput(t, here.startLink(there.address, "-n shop --follow-configs --data-dir "+dir), "linked 1 service")

	require.NoError(t, here.node.Close())
	here.node = start()
	app := naming.ServiceKey{Namespace: "shop", Group: "G", Name: "app.txt"}
	require.NoError(t, admintest.Set(t.Context(), there.node.Admin, app, "a", "text"))
	there.register(t, "shop", "orders", 81, 1)
	clitest.Eventually(t, func() bool {
		content, _ := here.node.Admin.Config(t.Context(), app)
		return content == "a" && here.count(t, "shop", "orders") == 2
	})
}

// freePort returns a main port whose other ports are free too. It is below those of lines and of the kernel.
func freePort(t *testing.T) int {
	t.Helper()
	var port int
	clitest.Eventually(t, func() bool {
		port = 13000 + rand.IntN(5000)
		return !slices.ContainsFunc([]int{-1001, -1000, 0, 1000, 1001}, func(offset int) bool {
			l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port+offset))
			return err != nil || l.Close() != nil
		})
	})
	return port
}
