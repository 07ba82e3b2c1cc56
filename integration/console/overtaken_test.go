package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// holdReads delays the page's reads of a path until it has had the answer to a write, so that it acts on an old state.
func (b *tab) holdReads(path string) {
	b.t.Helper()
	eval[bool](b, `((real, { promise, resolve }) => (window.fetch = async (url, init) => {
		if (init?.method === 'GET' && url.includes(%s)) await promise
		const answer = await real(url, init)
		if (init?.method !== 'GET' && !/dryRun|\/(wait|check|session)/.test(url + init?.body)) resolve()
		return answer
	}, true))(fetch, Promise.withResolvers())`, path)
}

func storeGray(t *testing.T, n *integration.Node, content string) {
	t.Helper()
	storeConfig(t, n, "orders.yaml", content, nil, integration.WithHeader("betaIps", "127.0.1.1"))
}

func TestGray_StopAfterAPromotion_SaysSoAndOffersTheRollback(t *testing.T) {
	t.Parallel()
	for name, stale := range map[string]bool{"the page has not noticed": true, "the page has noticed": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := integration.StartNode(t)
			storeConfig(t, n, "orders.yaml", "pool: 16", nil)
			storeGray(t, n, "pool: 0")
			b := open(t, n, ordersPage+"&tab=gray")
			b.click("Stop…")
			b.sees("Its clients get the main content again")
			if stale {
				b.holdReads("/configs/releases")
			}
			n.RequireTool(t, "appconfig", "gray", "promote", "orders.yaml", "--group", "SHOP")
			if stale {
				b.click("Stop")
				b.sees("has no gray release")
			}
			b.sees("has promoted this gray release as version 3 in the meantime", "for all clients")
			require.False(t, b.offers("Stop"))
			b.shoot("gray-stop-overtaken")
			b.click("Roll back…")
			b.click("Publish")
			b.sees("Version 4 is published")
			require.Equal(t, "pool: 16", storedConfig(t, n, "", "orders.yaml"))
		})
	}
}

func TestGray_RefusedPromotion_MovesOnToTheNewContent(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	storeGray(t, n, "pool: 20")
	b := open(t, n, ordersPage+"&tab=gray")
	b.click("Promote…")
	b.editorHas("pool: 20")
	b.until("the promotion is ready", func() bool { return b.offers("Promote") })
	b.holdReads("/configs/releases")
	storeGray(t, n, "pool: 30")
	b.click("Promote")
	b.sees("has changed this gray release to version 3 in the meantime")
	require.Equal(t, "pool: 16", storedConfig(t, n, "", "orders.yaml"))
	require.False(t, b.offers("Promote"))
	b.check("gray-promote-overtaken")
	b.click("Continue with version 3")
	b.editorHas("pool: 30")
	b.click("Promote")
	b.sees("Version 4 is published")
	require.Equal(t, "pool: 30", storedConfig(t, n, "", "orders.yaml"))
}

func TestRollout_StopAfterItsEnd_SaysSo(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "pool: 1")
	listenToAppYAML(t, integration.Connect(t, n.GRPCAddr(), integration.WithClientIP("127.0.0.1")), "pool: 1")
	b := open(t, n, appPage)
	b.replaceText("pool: 2")
	b.click("Review changes")
	b.click("In steps")
	b.click("Roll out")
	b.sees("Rollout, step 1")
	b.holdReads("/config/rollout")
	n.RequireTool(t, "appconfig", "gray", "promote", "app.yaml")
	b.click("Stop")
	b.sees("The rollout has finished", "has no gray release")
}

func TestRemove_AfterAnotherRemoval_IsNoSuccess(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1")
	b := open(t, n, appPage)
	b.editorHas("a: 1")
	b.click("Actions")
	b.click("Remove…")
	b.sees("Clients lose this configuration at once")
	n.RequireTool(t, "appconfig", "remove", "app.yaml", "--yes")
	b.click("Remove")
	b.sees("The configuration was removed in the meantime")
	require.False(t, b.offers("Remove"))
	require.NotContains(t, b.text(), "The configuration is removed")
}

func TestImport_SkipsAFileWithASyntaxError(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "configurations")
	b.click("Import…")
	b.chooseZip(map[string]string{"SHOP/bad.json": `{"a":`, "SHOP/good.json": `{"a":1}`})
	b.sees("SHOP/bad.json Refused")
	b.click("Skip files that cannot be published")
	b.sees("SHOP/bad.json Skipped", "SHOP/good.json To create")
	b.shoot("import-skipped")
	b.click("Publish 1 configuration")
	b.sees("SHOP/good.json Created")
	require.Empty(t, storedConfig(t, n, "", "bad.json"))
}

func TestCompare_OffersTheVersionsOfAllPages(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	for k := range 54 {
		storeConfig(t, n, "orders.yaml", fmt.Sprint("value: v", k+1, "."), nil)
	}
	b := open(t, n, ordersPage+"&tab=history&b=54")
	b.editorHas("v53.", "v54.")
	require.Equal(t, 50, eval[int](b, "document.querySelectorAll('tbody tr').length"))
	b.choose("From", "Version 2")
	b.editorHas("v2.", "v54.")
}

func TestApproval_WaitsForTheDiff_AndNeedsAReason(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	password := n.AddUser(t, "anna", "ROLE_ADMIN")
	n.RequireTool(t, "namespace", "set", "public", "--approvers", "ROLE_ADMIN")
	author := open(t, n, ordersPage)
	author.logIn("anna", password)
	author.typeAtLine(1, "0")
	author.click("Review changes")
	author.propose("larger pool")

	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.Addr()})
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/editor.js") {
			<-released
		}
		node.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	t.Cleanup(release)
	b := newTab(t, proxy.URL+"/console/")
	b.visit("")
	b.logIn("anna", password)
	b.visit(eval[string](author, "location.hash.slice(2)"))
	const approve = "Approve in an emergency…"
	b.sees("SHOP/orders.yaml", approve)
	require.False(t, b.offers(approve))
	release()
	b.click(approve)
	b.fill("Reason", "  ")
	require.False(t, b.offers("Approve"))
	b.fill("Reason", "outage")
	b.click("Approve")
	b.sees("Approved Emergency")
}
