package console

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestConfigurations_DailyTasks(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "prod", "--production")
	inProd := integration.Params{"tenant": "prod"}
	storeConfig(t, n, "Orders.yaml", "pool: 5\n", integration.Params{"desc": "Pools of the order service", "appName": "orders"})
	storeConfig(t, n, "common.yaml", "level: info\n", nil)
	storeConfig(t, n, "mail.yaml", "host: test\n", nil)
	storeConfig(t, n, "common.yaml", "level: info\n", inProd)
	storeConfig(t, n, "mail.yaml", "host: live\n", inProd)
	storeConfig(t, n, "legacy.yaml", "a: 1\n", inProd)
	b := openAs(t, n, "writer", "services")
	client := integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()))
	client.Call(t, "ConfigBatchListenRequest", integration.Fields{
		"listen": true, "configListenContexts": []integration.Fields{{"dataId": "mail.yaml", "group": "SHOP", "md5": ""}},
	}).OK(t)
	b.visit("configurations")

	// Read and narrow the list.
	b.sees("Orders.yaml Pools of the order service", "mail.yaml text 1 1")
	b.click("Changed")
	b.until("the latest change is first", func() bool {
		return eval[string](b, "document.querySelector('.row-link').innerText.trim()") == "mail.yaml"
	})
	b.fill(configFilter, "app:")
	b.sees("app:orders")
	b.press(kb.Escape)
	b.resize(768, 800)
	b.shoot("configurations-768")
	require.LessOrEqual(t, eval[int](b, "document.documentElement.scrollWidth"), 768, "all columns fit on a tablet")
	b.resize(1280, 800)
	b.fill(configFilter, "ORDERS")
	b.lacks("mail.yaml")
	b.visit("configurations")

	// Clone one within the namespace.
	b.click("More actions: SHOP/Orders.yaml")
	b.shoot("configurations-menu")
	b.click("Clone…")
	b.sees("give each copy another Data ID or group")
	b.fill("Data ID of the copy: SHOP/Orders.yaml", "a,b")
	b.sees("Use only A–Z")
	b.fill("Data ID of the copy: SHOP/Orders.yaml", "billing.yaml")
	b.sees("SHOP/billing.yaml To create")
	b.click("Publish 1 configuration")
	b.sees("SHOP/billing.yaml Created")
	require.Equal(t, "pool: 5\n", storedConfig(t, n, "", "billing.yaml"))
	b.click("Close")

	// Clone several into another group.
	b.sees("billing.yaml Pools") // the new row moves the others
	b.click("Select SHOP/common.yaml")
	b.click("Select SHOP/mail.yaml")
	b.click("Clone…")
	b.fill("Group of all copies", "EU")
	b.sees("EU/common.yaml To create", "EU/mail.yaml To create")
	b.check("configurations-clone")
	b.click("Publish 2 configurations")
	b.sees("EU/common.yaml Created", "EU/mail.yaml Created")
	b.click("Close")

	// The list marks a configuration that has unpublished edits.
	b.visit("configuration?group=SHOP&id=billing.yaml")
	b.editorHas("pool: 5")
	b.typeAtLine(1, "0")
	b.until("the draft is stored", func() bool { return eval[bool](b, "Object.keys(sessionStorage).some((key) => key.includes('draft'))") })
	b.visit("configurations")
	b.sees("billing.yaml Draft")

	// A removal says how many listeners it affects.
	b.click("More actions: SHOP/mail.yaml")
	b.click("css=:popover-open .danger")
	b.sees("Remove 1 configuration?", "1 listener will lose the content")
	b.click("Cancel")

	// Compare two namespaces, and clone the differences over.
	b.click("Compare…")
	b.choose("Compare with", "prod")
	b.sees("common.yaml SHOP Equal", "mail.yaml SHOP Different", "legacy.yaml SHOP Only in prod", "Only in public 4")
	b.check("configurations-comparison")
	b.click("css=a[href*='open=SHOP%2Fmail.yaml']")
	b.click("Show the file diff")
	b.editorHas("host: test", "host: live")
	b.shoot("configurations-comparison-diff")
	b.click("Close")
	b.click("Select SHOP/mail.yaml")
	b.click("Select SHOP/Orders.yaml")
	b.click("Clone to prod…")
	b.choose("If one exists and differs", "Overwrite it")
	b.sees("SHOP/mail.yaml To change", "-host: live +host: test", "SHOP/Orders.yaml To create")
	storeConfig(t, n, "mail.yaml", "host: other\n", inProd)
	b.fill("Type prod to confirm", "prod")
	b.click("Publish 2 configurations")
	b.sees("Nothing was written", "-host: other +host: test")
	b.shoot("configurations-comparison-clone")
	require.Empty(t, storedConfig(t, n, "prod", "Orders.yaml"))
	b.click("Publish 2 configurations")
	b.sees("SHOP/mail.yaml Changed")
	b.click("Close")
	b.sees("Equal 3", "Different 0")

	// Several are removed in production only after its id is typed.
	b.visit("configurations?ns=prod&removed=true")
	b.sees("No removed configurations")
	b.visit("configurations?ns=prod")
	b.sees("legacy.yaml")
	b.click("Select all rows")
	b.click("Remove…")
	b.sees("SHOP/legacy.yaml To remove", "Type prod to confirm")
	require.False(t, b.offers("Remove 4 configurations"))
	b.fill("Type prod to confirm", "prod")
	b.shoot("configurations-removal-production")
	b.click("Remove 4 configurations")
	b.sees("Removed 4 configurations")

	// Restore one, and then a selection. One that exists again is not replaced.
	b.click("More actions")
	b.click("Removed configurations")
	b.sees("legacy.yaml SHOP", "writer")
	b.check("configurations-removed")
	b.fill(configFilter, "is:removed legacy")
	b.lacks("mail.yaml")
	b.click("Restore…")
	b.click("Restore 1 configuration")
	b.sees("Restored 1 configuration")
	require.Equal(t, "a: 1\n", storedConfig(t, n, "prod", "legacy.yaml"))
	b.click("Clear filters")
	b.sees("mail.yaml")
	b.click("Select all rows")
	b.click("css=.selection [data-writes]")
	b.sees("Restore 3 configurations?")
	require.False(t, b.offers("Restore 3 configurations"))
	b.fill("Type prod to confirm", "prod")
	storeConfig(t, n, "common.yaml", "level: new\n", inProd)
	b.click("Restore 3 configurations")
	b.sees("Restored 0 of 3", "SHOP/common.yaml Version 1 It exists again")
	require.Empty(t, storedConfig(t, n, "prod", "mail.yaml"))
	require.Len(t, b.writesOf(func() {
		b.click("Restore 2 configurations")
		b.sees("Restored 2 configurations", "Restored 2 of 3", "SHOP/common.yaml Version 1 It exists again")
	}), 1)
	require.False(t, b.offers("css=[data-writes]"), "another attempt would fail too")
	b.shoot("configurations-restore")
	require.Equal(t, "host: test\n", storedConfig(t, n, "prod", "mail.yaml"))
	require.Equal(t, "level: new\n", storedConfig(t, n, "prod", "common.yaml"))
	b.click("Close")

	// Elsewhere the id is typed for more than ten.
	for i := range 5 {
		storeConfig(t, n, fmt.Sprint("more", i), "1", nil)
	}
	b.visit("configurations?ns=public")
	b.sees("more4")
	b.click("Select all rows")
	b.click("Remove…")
	b.sees("Type public to confirm")
	require.False(t, b.offers("Remove 11 configurations"))
}

func TestConfigurations_AllThatMatchAreExportedAndCloned(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "prod", "--name", "Production")
	storeConfig(t, n, "other.yaml", "a: 1\n", nil)
	files := map[string]string{}
	for i := range 52 {
		files[fmt.Sprintf("SHOP/app-%02d.yaml", i)] = "a: 1\n"
	}
	b := openAs(t, n, "writer", "configurations?q=APP")
	b.click("Import…")
	b.fill("css=input[placeholder='As in the file']", "SHOP")
	b.chooseZip(map[string]string{"flat.yaml": "a: 1\n"})
	b.sees("SHOP/flat.yaml To create")
	b.chooseZip(files)
	b.click("Publish 52 configurations")
	b.sees("Created 52")
	b.click("Close")
	b.sees("1–50 of 52")

	b.click("Select all rows")
	b.click("Select all 52 that match")
	b.sees("52 selected", "Removal works on one page at a time.")
	require.False(t, b.offers("Remove…"))
	b.click("Select SHOP/app-00.yaml")
	b.sees("49 selected")
	b.click("Select all rows")
	b.click("Select all 52 that match")
	b.shoot("configurations-all")
	require.Equal(t, files, b.exportBy("Export"))
	b.click("Clone…")
	b.choose("Into the namespace", "Production (prod)")
	b.click("Publish 52 configurations")
	b.sees("Created 52")
	require.NotEmpty(t, storedConfig(t, n, "prod", "app-51.yaml"))
	require.Empty(t, storedConfig(t, n, "prod", "other.yaml"))

	// A link with the name of a namespace leads to its id. One that was never created exists once it has data.
	b.visit("configurations?ns=Production&q=51")
	b.sees("The namespace Production does not exist")
	b.shoot("namespace-unknown")
	b.click("Go to Production (prod)")
	b.sees("app-51.yaml")
	b.visit("configurations?ns=implicit")
	b.sees("The namespace implicit does not exist")
	storeIn(t, n, "implicit", "app.txt", "text")
	b.lacks("does not exist")
}
