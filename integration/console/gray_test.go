package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestGray_DraftKeepsItsAudience_AndAShareWidens(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1")
	for host := range 10 {
		listenToAppYAML(t, integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()),
			integration.WithClientIP(fmt.Sprint("127.0.1.", host+1))), "a: 1")
	}
	addresses := func() []string {
		var release struct{ Rule struct{ Addresses string } }
		n.Query(t, "GET", "/rollcall/v1/config/release", integration.Params{"dataId": "app.yaml"}).JSON(t, &release)
		return strings.Split(release.Rule.Addresses, ",")
	}
	b := openAs(t, n, "writer", "configuration?id=app.yaml&tab=gray")
	b.click("Edit the content")
	b.editorHas("a: 1")
	b.typeAtLine(1, "0")
	b.click("Review changes")
	b.sees("Start a gray release")
	b.fill("Note", "canary")
	b.click("css=.rule-ticks label:nth-child(2) input")
	b.click("css=.rule-ticks label:nth-child(7) input")
	b.sees("Selects 2 of 10 listeners (20%)")
	b.check("gray-ticks")
	b.click("Cancel")
	b.click("css=.tabs a[href*=listeners]")
	b.reload()
	b.click("Content")
	b.click("Review changes")
	b.sees("Start a gray release of app.yaml in public, 2 listeners")
	b.click("Start gray release")
	b.sees("canary")
	require.Equal(t, []string{"127.0.1.2", "127.0.1.7"}, addresses())

	b.click("Widen…")
	b.sees("Live now: 127.0.1.2, 127.0.1.7")
	b.choose("Select clients by", "Addresses")
	b.click("css=.rule-ticks label:nth-child(1) input")
	b.sees("Selects 3 of 10 listeners")
	b.click("css=.rule-ticks label:nth-child(2) input")
	b.sees("The rule no longer lists 127.0.1.2")
	b.check("gray-dropped")
	b.choose("Select clients by", "A share of the listeners")
	b.click("10%")
	b.until("a smaller share is refused", func() bool { return b.offers("css=[role=alert]") })
	require.False(t, b.offers("Update gray release"))
	b.click("50%")
	b.sees("Selects 5 of 10 listeners (50%)", "A replaced pod")
	b.check("gray-share")
	b.click("Update gray release")
	b.sees("of 5 listeners")
	require.Len(t, addresses(), 5)
	require.Subset(t, addresses(), []string{"127.0.1.2", "127.0.1.7"})

	// The draft of a new configuration keeps its name.
	b.visit("configuration")
	b.fill("Data ID", "new.yaml")
	b.fill("Group", "PAY")
	b.typeAtLine(1, "b")
	b.sees("Not published")
	b.visit("configurations")
	b.click("New configuration")
	b.click("Review changes")
	b.sees("Publish new.yaml to public", "Group PAY")
}

func TestGray_PromotionWithALongDiff_FitsTheScreen(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	storeConfig(t, n, "orders.yaml", strings.Repeat("# gray\n", 80), nil, integration.WithHeader("betaIps", "127.0.1.1"))
	storeConfig(t, n, "orders.yaml", "pool: 32", nil)
	b := open(t, n, ordersPage+"&tab=gray")
	b.click("Promote…")
	b.sees("The main content changed")
	b.editorHas("# gray")
	b.shoot("gray-promote")
	require.Zero(t, eval[int](b, "probe.scope().scrollHeight - probe.scope().clientHeight"))
}
