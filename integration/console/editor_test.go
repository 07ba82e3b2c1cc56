package console

import (
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func (b *tab) pressCtrlS() {
	b.do(chromedp.KeyEvent("s", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
}

func TestEditor_DraftSurvivesUntilLogout(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1\nb: 1\nc: 1\n")
	password := n.AddUser(t, "anna", "writer")
	b := open(t, n, "configuration?id=app.yaml")
	b.logIn("anna", password)
	b.resize(1440, 900)
	b.editorHas("a: 1")
	require.Less(t, eval[float64](b, "probe.find('Tags').getBoundingClientRect().bottom"), 900.0)
	b.click("Full screen")
	b.typeAtLine(1, "2")
	require.False(t, eval[bool](b, "(e => (e.focus(), e.matches(':focus')))(document.querySelector('.tabs a'))"), "a covered link takes no focus")
	require.Greater(t, eval[float64](b, editorOf+".getBoundingClientRect().height"), 700.0)
	b.shoot("configuration-full-screen")
	b.press(kb.Escape)

	b.click("Discard")
	b.visit("services")
	b.sees("No services yet")
	b.click("Undo")
	b.editorHas("a: 12")

	setAppYAML(t, n, "a: 1\nb: 1\nc: 3\n")
	b.reload()
	b.editorHas("a: 12", "c: 1")
	b.sees("has published version 2 in the meantime")
	b.typeAtLine(1, "")
	b.pressCtrlS()
	b.click("Merge")
	b.sees("Merged.")
	b.pressCtrlS()
	b.click("Publish")
	b.sees("Version 3 is published")
	require.Equal(t, "a: 12\nb: 1\nc: 3\n", appYAML(t, n).Content)

	// A draft belongs to its tab, which asks before it closes.
	const asks = "!dispatchEvent(new Event('beforeunload', {cancelable: true}))"
	require.False(t, eval[bool](b, asks))
	b.typeAtLine(1, "9")
	b.until("the tab asks", func() bool { return eval[bool](b, asks) })
	require.NotContains(t, eval[string](b, "JSON.stringify(localStorage)"), "a: 1")
	eval[bool](b, "!localStorage.setItem(`rollcall.user ${location.pathname} \"ben\" draft public G old `, 'left by 0.6.0')")
	second := b.sibling()
	second.visit("configuration?id=app.yaml")
	second.editorHas("a: 12\n")
	require.NotContains(t, eval[string](second, "JSON.stringify(localStorage)"), "left by 0.6.0")
	second.typeAtLine(3, "8")
	second.publishDraft(4)
	b.reload()
	b.editorHas("a: 129")
	b.sees("has published version 4 in the meantime")
	b.lacks("There is another draft")

	// Undo keeps what was typed after Discard.
	b.click("Discard")
	b.editorHas("c: 38")
	b.typeAtLine(3, "0")
	b.click("Undo")
	b.editorHas("a: 129")
	b.click("Open that draft")
	b.editorHas("c: 380")

	b.visit("configuration")
	b.fill("Data ID", "new.yaml")
	b.typeAtLine(1, "secret: 1")
	b.reload()
	b.editorHas("secret: 1")
	require.Equal(t, "new.yaml", eval[string](b, "probe.find('Data ID').value"))
	b.click("anna")
	b.click("Log out")
	b.sees("unpublished drafts of 2 configurations")
	b.shoot("configuration-logout")
	b.click("Discard and log out")
	b.sees("Welcome to Rollcall") // a refused request can open the login dialog before the logout is complete
	require.NotContains(t, eval[string](b, "JSON.stringify([localStorage, sessionStorage])"), "secret")
}

func TestEditor_ComparesAndShowsClientCode(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "prod", "--name", "Production")
	n.RequireTool(t, "namespace", "create", "dev") // comes first, and lacks the file
	rest := strings.Repeat("# same\n", 12)
	storeConfig(t, n, "app.yaml", "pool: 5\n"+rest, nil)
	storeConfig(t, n, "app.yaml", "pool: 50\n"+rest+strings.Repeat("# more\n", 500)+"last: 1", integration.Params{"tenant": "prod"})
	storeConfig(t, n, "shared", "pool: 7\n"+rest+"last: 1", integration.Params{"tenant": "prod", "type": "yaml"})
	b := openAs(t, n, "writer", "configuration?ns=public&group=SHOP&id=app.yaml")
	sides := func(want int) {
		b.until("the diff has its layout", func() bool { return eval[int](b, sidesOf+".length") == want })
	}
	b.click("Compare")
	b.editorHas("pool: 5\n", "pool: 50")
	sides(2)
	require.Equal(t, "none", eval[string](b, "getComputedStyle("+editorOf+".querySelector('.cm-collapsedLines'), ':before').content"))
	b.check("configuration-compare")
	eval[int](b, editorOf+".closest('.cm-mergeView').scrollTop = 1000000")
	b.editorHas("last: 1")
	b.resize(360, 800)
	sides(1)
	b.resize(1280, 800)
	b.click("Inline")
	b.reload()
	b.editorHas("pool: 50")
	sides(1)
	b.fill("Data ID", "share")
	b.sees("SHOP/share does not exist in Production (prod)")
	b.fill("Data ID", "shared")
	b.editorHas("pool: 7")

	b.click("Actions")
	b.shoot("configuration-actions")
	b.click("Client code…")
	b.sees("server-addr="+n.Addr(), "spring.config.import=nacos:app.yaml?group=SHOP", `getConfig("app.yaml", "SHOP", 5000)`)
	require.NotContains(t, b.text(), "namespace=", "clients name no namespace for public")
	b.click("Close")
	b.click("Open shared in Production (prod)")
	b.until("the tab names the namespace", func() bool { return eval[string](b, "document.title") == "shared · Production (prod) · Rollcall" })
	b.click("Compare")
	b.sees("No other namespace that you may read has SHOP/shared")
	b.click("Actions")
	b.click("Client code…")
	b.fill("Server address", "n1:8848, n2:8848")
	b.sees("config.namespace=prod", "discovery.namespace=prod", "config.file-extension=yaml", `put("namespace", "prod")`, `put("serverAddr", "n1:8848,n2:8848")`)
	b.check("configuration-client-code")
	b.click("Close")

	b.click("Actions")
	b.click("Clone…")
	b.fill("Data ID of the copy: SHOP/shared", "copy")
	b.sees("SHOP/copy To create")
	b.click("Content")
	b.show(look{"zh", "light", 1280})
	b.sees(`+last: 1 \ 文件末尾没有换行符`)
	b.show(look{"en", "light", 1280})
	b.click("Cancel")
	b.click("Actions")
	b.click("Remove…")
	b.sees("Remove shared from Production (prod), no listeners", "Group SHOP")
	b.click("Cancel")

	b.visit("configurations?ns=prod")
	b.sees("shared")
	b.click("More actions: SHOP/shared")
	b.click("Client code")
	b.sees(`getConfig("shared", "SHOP", 5000)`)
	b.visit("configurations?ns=prod")
	eval[bool](b, "(addEventListener('copy', () => addEventListener('copy', (e) => { window.copied = e.clipboardData.getData('text/plain') }), true), true)")
	b.click("css=button:has(+ .menu .namespaces)")
	b.click("Copy the namespace ID")
	b.until("the ID is copied", func() bool { return eval[bool](b, "window.copied === 'prod'") })
	b.press(kb.Escape)

	// A bulk removal asks for the ID unless the namespace is known not to be production.
	b.click("Select all rows")
	b.click("Remove…")
	b.until("the removal needs no ID", func() bool { return b.offers("Remove 2 configurations") })
	_, err := chromedp.Call(b.ctx, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{
		Source: `{ const real = fetch; fetch = (url, init) => String(url).includes('v1/namespaces') ? new Promise(() => {}) : real(url, init) }`,
	})
	require.NoError(t, err)
	b.reload()
	b.click("Remove…")
	b.sees("Type prod to confirm")
	require.False(t, b.offers("Remove 2 configurations"))
}

func TestEditor_WidensAndEditsAGrayRelease(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1")
	for _, tier := range []string{"web", "batch"} {
		labels := integration.Fields{"module": "config", "AppName": "shop-" + tier, "app_zone": "a", "app_tier": tier}
		listenToAppYAML(t, integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()),
			integration.WithClientIP("127.0.0.1"), integration.WithSetup(integration.Fields{"labels": labels})), "a: 1")
	}
	b := openAs(t, n, "writer", "configuration?id=app.yaml")
	const rule = "css=input[required]"
	b.editorHas("a: 1")
	b.typeAtLine(1, "0")
	b.click("Review changes")
	b.click("Gray release")
	b.fill(rule, "127.0.0.*")
	b.sees("127.0.0.*")
	require.False(t, b.offers("Start gray release"))
	b.choose("Select clients by", "Labels")
	b.fill(rule, "zone=a, tier=wbe")
	b.sees("No listener would get this gray release")
	b.shoot("configuration-gray-nobody")
	b.fill(rule, "zone=a, tier=web")
	b.sees("Start a gray release of app.yaml in public, 1 listener", "Selects 1 of 2 listeners")
	b.click("Start gray release")

	// The main content reaches only the other listener.
	b.sees("Promote…")
	b.click("Content")
	b.typeAtLine(1, "5")
	b.click("Review changes")
	b.sees("Publish app.yaml to public, 1 listener", "1 listener stays on a gray release",
		"Clients of the gray release label_tier=web,zone=a keep their content.")
	b.shoot("configuration-gray-main-review")
	b.click("Publish")
	b.sees("Version 3 is published", "0 of 1 listener has it · 1 listener stays on a gray release")
	b.click("css=.tabs a[href*=listeners]")
	b.sees("shop-web Notified 1 → 2 label_tier=web,zone=a", "shop-batch Notified 1 → 3 –")
	b.shoot("configuration-gray-main")
	b.visit("configurations")
	b.click("Import…")
	b.chooseZip(map[string]string{"DEFAULT_GROUP/app.yaml": "a: 7"})
	b.choose("If one exists and differs", "Overwrite it")
	b.sees("Gray releases that stay: label_tier=web,zone=a", "1 listener stays on a gray release Diff against version 3 1 ")
	b.shoot("configuration-gray-import")
	b.click("Cancel")
	b.visit("configuration?id=app.yaml")
	b.click("css=.tabs a[href*=gray]")

	b.click("More actions: label_tier=web,zone=a")
	b.click("Change the clients…")
	b.sees("Selects 1 of 2 listeners")
	require.Equal(t, "tier=web, zone=a", eval[string](b, "probe.find(%s).value", rule))
	b.fill(rule, "zone=a")
	b.sees("Update a gray release of app.yaml in public, 2 listeners", "The main content changed after this gray release started")
	b.shoot("configuration-gray-widen")
	b.click("Update gray release")

	b.click("More actions: label_zone=a")
	b.click("Edit the content")
	b.editorHas("a: 10")
	b.reload()
	b.editorHas("a: 10")
	b.click("css=.stack:not([hidden]) .editor") // nothing covers it
	b.press(kb.End + "1")
	b.check("configuration-gray-edit")
	b.click("Review changes")
	b.click("Update gray release")
	b.sees("Promote…")
	var release configVersion
	n.Query(t, "GET", "/rollcall/v1/config/release", integration.Params{"dataId": "app.yaml"}).JSON(t, &release) // the only one
	require.Equal(t, []string{"a: 101", "a: 15"}, []string{release.Content, appYAML(t, n).Content})

	b.visit("configuration?id=app.yaml&tab=listeners")
	b.sees("shop-web", "shop-batch")
	b.shoot("configuration-listeners")
	require.Contains(t, eval[string](b, "probe.find('127.0.0.1').hash"), "#/host?ip=127.0.0.1")

	// The draft of a gray release outlasts the release.
	b.visit("configuration?id=app.yaml&tab=gray&release=label_zone%3Da")
	b.editorHas("a: 101")
	b.typeAtLine(1, "2")
	b.click("All gray releases")
	b.click("Stop…")
	b.click("Stop")
	b.sees("No gray release", "You have a draft of the gray release label_zone=a")
	b.click("Open the draft")
	b.editorHas("a: 1012")
}
