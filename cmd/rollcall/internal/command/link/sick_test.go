package link_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client/clienttest"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestLink_LockedOutOfItsSource_ExpiresOnlyTheListsThatChanged(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	there.register(t, "shop", "orders", 80, 1)
	there.register(t, "shop", "stock", 81, 1)
	awaitOutput(t, here.startLink(there.address, "-n shop --keep 1ms"), "linked 2 services")
	there.OK("role", "revoke", "shop", "rw", "shop:*:*")
	there.register(t, "shop", "orders", 82, 1)
	clitest.Eventually(t, func() bool { return here.count(t, "shop", "orders") == 0 })
	require.Equal(t, 1, here.count(t, "shop", "stock"))
	there.OK("role", "allow", "shop", "rw", "shop:*:*")
	clitest.Eventually(t, func() bool { return here.count(t, "shop", "orders") == 2 })
}

func TestLink_Partitioned_YieldsOnlyToACurrentLinkFromItsOrigin(t *testing.T) {
	t.Parallel()
	here, there, third := startSite(t), startSite(t), startSite(t)
	there.register(t, "shop", "orders", 80, 1)
	there.register(t, "shop", "stock", 81, 1)
	third.register(t, "shop", "stock", 82, 1)
	path := newLine(t, there.node)
	sick := here.startLink(path.address, "-n shop --keep 1h")
	here.startLink(there.address, "-n shop --service ord*")
	here.startLink(third.address, "-n shop")
	awaitOutput(t, sick, "linked 2 services")
	path.cut()
	awaitOutput(t, sick, "another link is current for 1 service")
	require.Equal(t, 1, here.count(t, "shop", "orders"))
	there.Expect("instance drain orders 127.0.0.1:80 -n shop --force --wait 1m", 0, "complete")
	require.Zero(t, here.count(t, "shop", "orders"))
	clitest.Eventually(t, func() bool { return here.count(t, "shop", "stock") == 2 })
}

func TestLink_WriterToken_CausesNoRefusal(t *testing.T) {
	t.Parallel()
	here, there := startSite(t), startSite(t)
	token := func(s site) string { return strings.TrimSpace(s.OK("token", "add", "sync", "--role", "writer")) }
	sh := clitest.New(t).With("ROLLCALL_SERVER", here.address).With("ROLLCALL_TOKEN", token(here)).Input(token(there))
	p := sh.Start("link", there.address, "--username=sync", "--password-file=-", "--all-namespaces", "--follow-configs")
	awaitOutput(t, p, "linked ")
	awaitOutput(t, sh.Start("link", clienttest.Start(t).Addr()), "linked ") // a site without users has no key
	for _, s := range []site{here, there} {
		require.NotContains(t, s.OK("auth", "report"), "operator read")
		require.NotContains(t, s.OK("status", "-o", "json"), "callers-refused")
	}
}
