package console

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestGuard_ACloneIntoProductionIsConfirmedAndUndone(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "prod", "--production")
	inProd := integration.Params{"tenant": "prod"}
	var listened []integration.Fields
	for i := range 50 {
		id := fmt.Sprintf("app-%02d.yaml", i)
		storeConfig(t, n, id, "db: test\n", nil)
		storeConfig(t, n, id, "db: live\n", inProd)
		listened = append(listened, integration.Fields{"tenant": "prod", "dataId": id, "group": "SHOP", "md5": ""})
	}
	b := openAs(t, n, "writer", "comparison?ns=public&with=prod")
	client := integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()))
	client.Call(t, "ConfigBatchListenRequest", integration.Fields{"listen": true, "configListenContexts": listened}).OK(t)
	b.click("Select all rows")
	b.click("Clone to prod…")
	b.sees("Kept 50", "There is nothing to publish")
	b.choose("If one exists and differs", "Overwrite it")
	b.sees("To change 50", "This reaches 50 listeners", "Type prod to confirm")
	b.lacks("+db: test")
	require.False(t, b.offers("Publish 50 configurations"))
	b.fill("Type prod to confirm", "prod")
	require.True(t, b.offers("css=.danger"))
	b.check("guard-clone")
	b.click("Publish 50 configurations")
	b.sees("Changed 50")

	// The result offers the undo, which needs no click for the name.
	b.click("Undo…")
	b.sees("To change 50", "This reaches 50 listeners", "Type prod to confirm")
	require.False(t, b.offers("Undo 50 changes"))
	b.press("prod")
	b.until("the name is typed", func() bool { return b.offers("Undo 50 changes") })
	b.click("Cancel")

	// So do the history and the list. What has changed since is left out only by choice.
	storeConfig(t, n, "app-07.yaml", "db: fixed\n", inProd)
	b.visit("configuration?ns=prod&group=SHOP&id=app-00.yaml&tab=history")
	b.sees("Changed Cloned from public")
	b.click("More actions: Version 2")
	b.shoot("guard-history")
	b.click("Undo the whole change…")
	b.sees("SHOP/app-07.yaml Refused")
	b.visit("configurations?ns=prod")
	b.click("More actions")
	b.click("Undo a change…")
	b.sees("Cloned from public 50 writer")
	b.check("guard-batches")
	b.click("Undo…")
	b.sees("Cloned from public · writer", "cannot be undone as a whole", "SHOP/app-07.yaml Refused")
	require.False(t, b.offers("css=[data-writes]"))
	b.shoot("guard-undo-refused")
	b.click("Undo only the rest")
	b.sees("SHOP/app-07.yaml Skipped")
	b.fill("Type prod to confirm", "prod")
	b.click("Undo 49 changes")
	b.sees("Changed 49")
	require.Equal(t, "db: live\n", storedConfig(t, n, "prod", "app-49.yaml"))
	require.Equal(t, "db: fixed\n", storedConfig(t, n, "prod", "app-07.yaml"))
	b.visit("configurations?ns=prod&undo=recent")
	b.sees("Cloned from public 49 undone 50")
	b.click("css=dialog tbody tr:first-child button")
	b.fill("Type prod to confirm", "prod")
	b.click("Undo 49 changes")
	b.sees("Changed 49")
	b.visit("configurations?ns=prod&undo=recent")
	b.sees("Undo Undone 49", "Cloned from public 50")
}

func TestGuard_SeveralInstancesInProductionNeedItsName(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "prod", "--production")
	for port := 8080; port < 8083; port++ {
		register(t, n, "orders", port, integration.Params{"ip": "127.0.0.7", "namespaceId": "prod"})
	}
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Namespace: "prod", Name: "orders"}, "")
	b := open(t, n, "service?ns=prod&name=orders")
	guarded := func(action string) {
		b.sees("This reaches 1 caller", "Type prod to confirm")
		require.False(t, b.offers(action))
		b.fill("Type prod to confirm", "prod")
		b.shoot("guard-instances")
		b.click(action)
	}

	// One needs no name, and its row keeps the focus.
	b.until("Drain has the focus", func() bool { return eval[bool](b, "(probe.find('Drain')?.focus(), !!probe.find('Drain'))") })
	b.press(kb.Enter)
	b.sees("2 of 3 in traffic")
	require.True(t, eval[bool](b, "!!document.activeElement.closest('tr')"))

	b.sees("Safe to stop")
	b.click("Select all rows")
	b.click("css=.selection [data-writes]")
	guarded("Drain anyway")
	b.sees("0 of 3 in traffic")
	b.visit("host?ip=127.0.0.7")
	b.sees("127.0.0.7 out of traffic", "no working instance in traffic") // the page of the service has the same button
	b.click("Back into traffic")
	guarded("Back into traffic")
	b.lacks("Drained ·")
	b.click("Drain all…")
	guarded("Drain anyway")
	b.sees("127.0.0.7 out of traffic")
}
