package console

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestHistory_ComparesAVersionWithTheOneThatItReplaced(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	for version := 1; version <= 60; version++ {
		setAppYAML(t, n, fmt.Sprint("version: ", version, "."))
	}
	b := open(t, n, appPage+"&tab=history")
	b.click("css=tbody tr:last-child a")
	b.editorHas("version: 10.", "version: 11.")

	n.RequireTool(t, "appconfig", "remove", "app.yaml")
	setAppYAML(t, n, "version: 60.")
	b.visit(appPage + "&tab=history&b=62")
	b.editorHas("version: 60.")
	b.sees("− Nothing")
}

func TestIncident_AKeptLine_OffersTheWayBack(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	apps := shop{node: n}
	storeConfig(t, n, "orders.yaml", "pool: 16\nlog: info\n", nil)
	caller, p := apps.provide(t, "checkout", "orders"), apps.startOrders(t, 1)
	storeConfig(t, n, "orders.yaml", "pool: 0\nlog: info\n", nil)
	p.readConfig(t)
	crash(t, caller, 0, p)
	b := open(t, n, "overview")
	b.sees("Changed before: orders.yaml version 2")

	storeConfig(t, n, "orders.yaml", "pool: 0\nlog: debug\n", nil)
	p = apps.startOrders(t, 1)
	p.readConfig(t)
	crash(t, caller, 0, p)
	b.sees("Changed before: orders.yaml version 2", "Still in effect in version 3")
	status, _, _ := n.Tool(t, "status")
	require.Regexp(t, "and the later ones up to 3, run .* --to 1 --if-number 3", status)
	b.click("Roll back…")
	b.click("Publish")
	b.sees("Version 4 is published")
	require.Equal(t, "pool: 16\nlog: info\n", storedConfig(t, n, "", "orders.yaml"))
}

func TestConfiguration_ShowsWhatIsNotPublished(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1")
	b := openAs(t, n, "writer", appPage)
	b.typeAtLine(1, "0")
	b.publishDraft(2)
	storeConfig(t, n, "app.yaml", "a: 3", integration.Params{"group": "DEFAULT_GROUP", "tag": "blue", "accessToken": n.OperatorToken()})
	b.lacks("Version 2 is published")
	b.typeAtLine(1, strings.Repeat(kb.Backspace, 5))
	b.sees("The content must not be empty")

	requireApproval(t, n)
	b.reload()
	b.typeAtLine(1, "a: 4")
	b.click("Review changes")
	b.editorHas("a: 4")
	b.fill("Note", "mine")
	b.click("Propose")
	b.sees("State Open")
	n.RequireTool(t, "appconfig", "gray", "stop", "app.yaml")
	b.visit(appPage)
	b.sees("is outdated, and was not published: mine")

	n.RequireTool(t, "namespace", "add", "empty")
	b.visit("configurations?ns=empty")
	b.click("More actions")
	b.click("Export all")
	b.sees("There is no configuration to export")
}

func TestOutage_IsShownAlikeOnEveryPage(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t, integration.WithArgs("--empty-service-expiry", "1s"))
	apps := shop{node: n}
	caller := apps.provide(t, "checkout", "orders")
	processes := []process{apps.startOrders(t, 1), apps.startOrders(t, 2), apps.startOrders(t, 3)}
	b := open(t, n, "service?name=orders")
	b.until("the timeline has the instances", func() bool { return b.offers(`css=[aria-valuetext*="3 in traffic"]`) })
	backup := filepath.Join(t.TempDir(), "backup")
	n.RequireTool(t, "snapshot", "save", backup)
	crash(t, caller, 0, processes...)
	b.until("the service has expired", func() bool {
		return n.Query(t, "GET", "/rollcall/v1/service", integration.Params{"service": "orders"}).Status == 404
	})
	b.until("the timeline has the outage", func() bool { return b.offers(`css=[aria-valuetext*="0 in traffic"]`) })
	b.until("its line ends at 0", func() bool { return b.offers(`css=.chart g:not(.good) .line[d*="V100H"]`) })

	b.visit("overview")
	b.sees("Services 2")
	require.NotContains(t, n.Query(t, "GET", "/rollcall/v1/search", integration.Params{"q": "orders"}).Body, `"removed"`)
	require.NotContains(t, n.RequireTool(t, "snapshot", "restore", backup, "--dry-run"), "outages")
}

func TestInstances_AreFoundByAPartOfTheirAddress_AndEditedByName(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	for _, port := range []string{"8080", "9090"} {
		n.RequireTool(t, "instance", "register", "orders", "127.0.0.1:"+port, "--ephemeral=false", "--metadata", "zone=east")
	}
	b := openAs(t, n, "writer", "service?name=orders")
	const filter = "ip, ip:port or key=value"
	b.fill(filter, "8080")
	b.lacks("127.0.0.1:9090")
	b.fill(filter, "127.0.0.")
	b.sees("127.0.0.1:9090")

	b.click("Edit 127.0.0.1:9090")
	b.fill("Metadata", "role = primary")
	b.click("Save")
	b.sees("role=primary", "Changed 127.0.0.1:9090")
	const covered = `[...document.querySelectorAll('tbody tr:first-child .instance-actions button')].filter((e) => e.checkVisibility())
		.some((e) => e.getBoundingClientRect().left < document.querySelector('.toast').getBoundingClientRect().right)`
	require.False(t, eval[bool](b, covered), "a toast leaves the column of the buttons free")
	events := n.RequireTool(t, "events", "orders", "--kind", "changed", "--jq", `[..|objects|select(.kind?)|.cause + " " + .actor]|unique|.[]`)
	require.Regexp(t, `^operator request writer\d+\S*\n$`, events)
}

func TestMap_ListsAGroupThatItCannotDraw(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	for k := range 50 {
		register(t, n, fmt.Sprint("service", k), 8080, nil)
	}
	b := open(t, n, "overview")
	b.click("css=.map-box.fold")
	b.sees("service49")
	require.Contains(t, eval[string](b, "location.hash"), "services")
}

func TestStart_IsTheNamespaceOfTheTeam(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "shared", 8080, nil)
	n.RequireTool(t, "namespace", "add", "shop")
	n.RequireTool(t, "role", "allow", "shop", "rw", "shop:*:*")
	for user, roles := range map[string][]string{"anna": {"shop"}, "ben": {"shop", "reader"}} {
		password := n.AddUser(t, user, roles...)
		b := open(t, n, "")
		b.logIn(user, password)
		b.until(user+" is in shop", func() bool { return strings.Contains(eval[string](b, "location.hash"), "ns=shop") })
	}
}
