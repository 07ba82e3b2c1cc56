package console

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestIncident_FromTheOverviewToTheRollback(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	apps := shop{node: n}
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	caller := apps.provide(t, "checkout", "orders")
	steady, failing := apps.startOrders(t, 1), apps.startOrders(t, 2)
	storeConfig(t, n, "orders.yaml", "pool: 0", nil)
	steady.readConfig(t)
	failing.readConfig(t)
	for range 3 {
		crash(t, caller, 1, failing)
		failing = apps.startOrders(t, 2)
	}

	b := open(t, n, "services")
	b.sees("orders 2 / 2 1 restarting")
	b.visit("service?name=orders")
	b.sees("Instances keep restarting", "Changed before: orders.yaml version 2", "3 restarts")
	b.sees("Listens to orders.yaml", "Lowest to highest Not observed")
	b.check("incident")
	eval[bool](b, "document.querySelector('[role=slider]').focus(), true")
	b.press(kb.Home)
	b.sees(": Not observed")
	b.press(kb.End)
	b.sees(": 2 in traffic")
	b.click("3 restarts")
	b.sees("Connection lost")
	for _, link := range []string{"css=.changed a", "css=.marks [data-kind=publication]"} {
		b.visit("service?name=orders")
		b.sees("Changed before", "Listens to") // both move the links
		b.click(link)
		b.editorHas("pool: 16", "pool: 0")
		b.click("Close")
	}

	b.visit("overview")
	b.sees("Changed before: orders.yaml version 2")
	rollback := strings.TrimPrefix(eval[string](b, "probe.find('Roll back…').hash"), "#/")
	b.click("Roll back…")
	b.editorHas("pool: 0", "pool: 16")
	b.click("Publish")
	b.sees("Version 3 is published")
	require.Equal(t, "pool: 16", storedConfig(t, n, "", "orders.yaml"))

	// The link does not undo a later change.
	b.visit(rollback)
	b.sees("The configuration has changed since", "The content is the same")
	require.False(t, b.offers("Publish"))
	b.click("Cancel")
	b.visit("service?name=orders")
	b.sees("No longer live")
	require.False(t, b.offers("Roll back…"))
	b.click("Dismiss…")
	b.click("Dismiss")
	b.lacks("Instances keep restarting")
}

func TestIncident_Batch_HasOnlyTheRollbackOfOneChange(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	apps, files := shop{node: n}, t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(files, "SHOP"), 0o700))
	for _, id := range []string{"orders.yaml", "stock.yaml"} {
		storeConfig(t, n, id, "pool: 16", nil)
		require.NoError(t, os.WriteFile(filepath.Join(files, "SHOP", id), []byte("pool: 0"), 0o600))
	}
	caller, p := apps.provide(t, "checkout", "orders"), apps.startOrders(t, 1)
	n.RequireTool(t, "appconfig", "apply", files, "--yes")
	p.readConfig(t)
	crash(t, caller, 0, p)

	b := open(t, n, "overview")
	b.sees("orders.yaml version 2")
	b.check("incident-batch")
	const buttons = "[...document.querySelectorAll('.problems :is(button, .button)')].map((e) => e.innerText)"
	require.Equal(t, []string{"Roll back…"}, eval[[]string](b, buttons))
}

func TestIncident_Repair_IsNotOfferedForUndo(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	apps := shop{node: n}
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	storeConfig(t, n, "orders.yaml", "pool: 0", nil)
	n.RequireTool(t, "appconfig", "rollback", "orders.yaml", "--group", "SHOP", "--to", "1")
	caller, p := apps.provide(t, "checkout", "orders"), apps.startOrders(t, 1)
	p.readConfig(t)
	crash(t, caller, 0, p)

	b := open(t, n, "overview")
	b.sees("Changed before: orders.yaml version 3", "Sent to 1 of 1 lost")
	require.True(t, b.offers("Diff"))
	require.False(t, b.offers("Roll back…"))
}

// crashOnGrayRelease returns a node whose only instance of orders has ended after a gray release.
func crashOnGrayRelease(t *testing.T) *integration.Node {
	t.Helper()
	n := integration.StartNode(t)
	apps := shop{node: n}
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	caller, p := apps.provide(t, "checkout", "orders"), apps.startOrders(t, 1)
	storeConfig(t, n, "orders.yaml", "pool: 0", nil, integration.WithHeader("betaIps", "127.0.1.1"))
	p.readConfig(t)
	crash(t, caller, 0, p)
	return n
}

func TestIncident_GrayRelease_IsStoppedByAWriter(t *testing.T) {
	t.Parallel()
	n := crashOnGrayRelease(t)
	b, reader := openAs(t, n, "ROLE_ADMIN", "overview"), openAs(t, n, "reader", "service?name=orders")
	reader.sees("Callers have no instance", "orders.yaml version 2 Gray release")
	require.True(t, reader.offers("Diff"))
	require.False(t, reader.offers("Stop…"))
	b.click("Stop…")
	b.click("Stop")
	b.sees("No gray release")
}

func TestIncident_PromotedGrayRelease_IsRolledBack(t *testing.T) {
	t.Parallel()
	n := crashOnGrayRelease(t)
	b := open(t, n, "configuration?group=SHOP&id=orders.yaml&tab=gray")
	b.sees("The gray release beta has harmed a recipient")
	b.click("Promote…")
	b.editorHas("pool: 0")
	require.False(t, b.offers("Promote"))
	b.click("It was not the cause")
	b.click("Promote")
	b.sees("Version 3 is published")
	b.visit("overview")
	b.sees("Promoted as version 3")
	b.click("Roll back…")
	b.editorHas("pool: 0", "pool: 16")
	b.click("Publish")
	b.sees("Version 4 is published")
	require.Equal(t, "pool: 16", storedConfig(t, n, "", "orders.yaml"))
}

func TestIncident_DeveloperOfOneNamespace_HasTheOverview(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "safe", 8080, integration.Params{"namespaceId": "vault", "healthy": "false"})
	n.RequireTool(t, "role", "allow", "team", "rw", "public:*:*")
	apps := shop{n, n.AddApplication(t, "shop", "team")}
	crash(t, apps.provide(t, "checkout", "orders"), 0, apps.startOrders(t, 1))
	b := openAs(t, n, "team", "services")
	b.click("1 problem")
	b.sees("1 problem needs attention", "orders No instances", "Instances 1 Configurations 0 Latest events")
	b.lacks("Loading…")
	require.NotRegexp(t, "vault|permission|[Nn]ode", b.text())
}
