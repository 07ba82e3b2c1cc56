package console

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const appPage = "configuration?id=app.yaml"

// replaceText types text over the content of the editor.
func (b *tab) replaceText(content string) {
	b.t.Helper()
	b.typeAtLine(1, "")
	eval[bool](b, "(e => (e.dispatchEvent(new KeyboardEvent('keydown', {key: 'a', ctrlKey: true, bubbles: true})), true))("+editorOf+")")
	const paste = "(e => { const data = new DataTransfer(); data.setData('text/plain', %s); " +
		"return !e.dispatchEvent(new ClipboardEvent('paste', {clipboardData: data, bubbles: true, cancelable: true})) })("
	require.True(b.t, eval[bool](b, paste+editorOf+")", content))
	b.sees("Not published")
}

// mergeSecondVersion merges version 2 into the draft, with the choice of its conflict if there is one.
func (b *tab) mergeSecondVersion(choice ...string) {
	b.t.Helper()
	b.sees("has published version 2 in the meantime")
	b.click("Compare and merge")
	for _, button := range choice {
		b.sees("Places that both have changed: 1")
		require.False(b.t, b.offers("Merge"))
		b.click(button)
	}
	b.click("Merge")
}

// loseNextAnswer lets the next write reach the node, and fails it in the page.
func (b *tab) loseNextAnswer() {
	eval[bool](b, `(real => (window.fetch = async (url, init) => {
		const answer = await real(url, init)
		if (init?.method === 'GET' || /dryRun|\/(wait|check)/.test(url + init?.body)) return answer
		window.fetch = real
		throw new TypeError('lost')
	}, true))(fetch)`)
}

func TestMerge_DropsNoDeletion(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "host: db1\ndebug: true\nallowAnonymous: true\npool: 10\ntimeout: 30\n")
	b := open(t, n, appPage)
	b.replaceText("host: db1\nallowAnonymous: true\npool: 10\ntimeout: 60\n")
	setAppYAML(t, n, "host: db1\npool: 10\ntimeout: 30\n")
	b.mergeSecondVersion()
	b.sees("Merged.")
	b.publishDraft(3)
	require.Equal(t, "host: db1\npool: 10\ntimeout: 60\n", appYAML(t, n).Content)
}

func TestMerge_LeavesUntouchedLinesWhole(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "\nhost: db1\nport: 3306\ntimeout: 30")
	b := open(t, n, appPage)
	b.replaceText("host: db1\nport: 3306\ntimeout: 30")
	setAppYAML(t, n, "\nregion: eu\nzone: a\nhost: db1\nport: 3306\ntimeout: 30")
	b.mergeSecondVersion()
	b.sees("Merged.")
	b.publishDraft(3)
	require.Equal(t, "region: eu\nzone: a\nhost: db1\nport: 3306\ntimeout: 30", appYAML(t, n).Content)
}

func TestMerge_KeepsBothRoutes_AndAsksAgainForANewerVersion(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	route := func(id string) string { return "  - id: " + id + "\n    filters:\n      - StripPrefix=1\n" }
	routes := "routes:\n" + route("orders")
	setAppYAML(t, n, "a: 1\n"+routes)
	b := open(t, n, appPage)
	b.replaceText("a: 1\n" + routes + route("mine"))
	b.fill("Description", "my words")
	setAppYAML(t, n, "a: 1\n"+routes+route("theirs"))
	b.sees("has published version 2 in the meantime")
	b.click("Compare and merge")
	b.click("Keep mine")

	params := integration.Params{"group": "DEFAULT_GROUP", "type": "yaml", "desc": "their words"}
	storeConfig(t, n, "app.yaml", "a: 2\n"+routes+route("theirs"), params)
	b.sees("has published version 3 in the meantime", "Description: both have changed it")
	b.click("Take theirs: their words")
	b.sees("Places that both have changed: 1")
	require.False(t, b.offers("Merge"))
	b.click("Keep both")
	b.check("conflict-attributes")
	b.click("Merge")
	b.sees("Merged.")
	b.publishDraft(4)
	got := appYAML(t, n)
	require.Equal(t, "a: 2\n"+routes+route("theirs")+route("mine"), got.Content)
	require.Equal(t, "their words", got.Description)
}

func TestMerge_OfEachReportedCase_HasTheChangesOfBothByKey(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	section := func(name string, enabled bool, timeout, retries int) string {
		return fmt.Sprintf("%s:\n  enabled: %t\n  timeout: %d\n  retries: %d\n", name, enabled, timeout, retries)
	}
	list := func(ids ...string) string {
		return "[\n  {\n    \"id\": " + strings.Join(ids, "\n  },\n  {\n    \"id\": ") + "\n  }\n]\n"
	}
	orders := section("orders", true, 30, 3)
	billing := section("billing", true, 30, 3)
	search := section("search", true, 30, 3)
	b := open(t, n, "configurations")
	for _, x := range []struct {
		dataID, base, mine, theirs string
		choice                     []string
		want                       string
	}{
		{"list.json", list("1"), list("1", "2"), list("1", "3"), []string{"Keep both"}, list("1", "3", "2")},
		{
			"inserted.yaml", orders + billing, orders + section("billing", true, 30, 5),
			orders + search + section("billing", true, 60, 3), nil, orders + search + section("billing", true, 60, 5),
		},
		{
			"removed.yaml", section("orders", true, 60, 3) + billing, section("orders", false, 60, 3) + billing,
			section("billing", true, 60, 3),
			[]string{"Keep mine"},
			section("orders", false, 60, 3) + section("billing", true, 60, 3),
		},
		{
			"appended.yaml", "orders:\n  url: o\nlegacy:\n  url: l\n", "orders:\n  url: o\n",
			"orders:\n  url: o\nlegacy:\n  url: l\n  readonly: true\n",
			[]string{"Keep mine"},
			"orders:\n  url: o\n",
		},
		{
			"three.properties", "a=1\nb=1\nc=1\n", "a=2\nb=2\nc=1\n", "a=1\nb=3\nc=3\n",
			[]string{"Keep mine"},
			"a=2\nb=2\nc=3\n",
		},
		{
			"twice.properties", "a=1\r\nb=1\r\n", "a=1\ntimeout=5\nb=1\n", "a=1\r\nb=1\r\ntimeout=9\r\n",
			[]string{"Keep mine"},
			"a=1\r\ntimeout=5\r\nb=1\r\n",
		},
	} {
		params := integration.Params{"group": "DEFAULT_GROUP"}
		storeConfig(t, n, x.dataID, x.base, params)
		b.visit("configuration?id=" + x.dataID)
		b.sees(x.dataID)
		b.editorHas(strings.TrimSpace(strings.SplitN(x.base, "\n", 2)[0]))
		b.replaceText(x.mine)
		storeConfig(t, n, x.dataID, x.theirs, params)
		b.mergeSecondVersion(x.choice...)
		b.sees("Merged.")
		b.publishDraft(3)
		require.Equal(t, x.want, n.RequireTool(t, "appconfig", "get", x.dataID), x.dataID)
	}
}

func TestMerge_CanBeUndone_AlsoIfNothingOfTheDraftIsLeft(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1\nb: 1\n")
	b := open(t, n, appPage)
	b.replaceText("a: mine\nb: 1\n")
	setAppYAML(t, n, "a: theirs\nb: 2\n")
	b.mergeSecondVersion("Take theirs")
	b.sees("Your changes are discarded")
	b.click("Undo")
	b.editorHas("a: mine", "b: 1")

	b.mergeSecondVersion("Keep mine")
	b.editorHas("a: mine", "b: 2")
	b.reload()
	b.click("Undo the merge")
	b.editorHas("a: mine", "b: 1")
	b.sees("has published version 2 in the meantime")
}

// asBen adds the user ben, and returns the option for a request of his.
func asBen(t *testing.T, n *integration.Node) integration.HTTPOption {
	t.Helper()
	return integration.WithHeader("Authorization", "Bearer "+n.AddApplication(t, "ben", "writer"))
}

// requireApproval makes the role ops approve the changes in public.
func requireApproval(t *testing.T, n *integration.Node) {
	t.Helper()
	n.RequireTool(t, "role", "allow", "ops", "rw", "public:*:*")
	n.RequireTool(t, "namespace", "set", "public", "--approvers", "ops")
}

func TestPromotion_NeedsAConfirmationToDiscardAChange(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	storeConfig(t, n, "orders.yaml", "host: OLD\n", nil)
	storeConfig(t, n, "orders.yaml", "host: OLD\npool: 2\n", nil, integration.WithHeader("betaIps", "127.0.1.1"))
	storeConfig(t, n, "orders.yaml", "host: NEW\n", nil, asBen(t, n))
	b := openAs(t, n, "writer", ordersPage+"&tab=gray")
	b.click("More actions: beta")
	b.click("Change the clients…")
	b.choose("Select clients by", "Tag")
	b.fill("css=input[required]", "blue")
	b.click("Update gray release")
	b.sees("The gray release is updated", "Tag blue")
	_, refusal, code := n.Tool(t, "appconfig", "gray", "promote", "orders.yaml", "--group", "SHOP", "--dry-run")
	require.Equal(t, 1, code, refusal)

	requireApproval(t, n)
	b.reload()
	b.click("Promote…")
	b.sees("The main content changed after this gray release started", "ben published version 3", "+host: NEW")
	b.fill("Note", "larger pool")
	require.False(t, b.offers("Propose"))
	b.check("promotion-conflict")
	b.click("Discard version 3")
	b.click("Propose")
	b.sees("State Open")

	approver := openAs(t, n, "ops", eval[string](b, "location.hash.slice(2)"))
	approver.sees("This discards changes", "ben published version 3", "+host: NEW")
	approver.check("proposal-discards")
}

func TestShare_NamesTheReleaseThatItReplaces(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1\n")
	listenToAppYAML(t, integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()), integration.WithClientIP("127.0.1.1")), "a: 1\n")
	storeConfig(t, n, "app.yaml", "a: 1\ntrial: ben\n", integration.Params{"group": "DEFAULT_GROUP"}, asBen(t, n),
		integration.WithHeader("betaIps", "127.0.1.1"))
	b := openAs(t, n, "writer", appPage)
	requireApproval(t, n)
	b.reload()
	b.replaceText("a: 2\n")
	b.click("Review changes")
	b.sees("All clients")
	b.click("Gray release")
	b.choose("Select clients by", "A share of the listeners")
	b.click("50%")
	b.sees("ben published version 2 of the gray release beta", "+trial: ben")
	b.editorHas("trial: ben", "a: 2")
	b.fill("Note", "mine")
	require.False(t, b.offers("Propose"))
	b.check("share-conflict")
	b.click("Discard version 2")
	b.click("Propose")
	b.sees("State Open", "based on version 2", "ben published version 2 of the gray release beta")
	b.editorHas("trial: ben", "a: 2")
}

func TestImport_KeepsAChangeSinceTheExport(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	storeConfig(t, n, "db.yaml", "host: old\n", nil)
	zip := filepath.Join(t.TempDir(), "configs.zip")
	n.RequireTool(t, "appconfig", "export", zip)
	storeConfig(t, n, "db.yaml", "host: new\n", nil, asBen(t, n))
	b := openAs(t, n, "writer", "configurations")
	b.click("Import…")
	b.sees("Zip file or MySQL dump")
	b.do(chromedp.SetUploadFiles("input[type=file]", []string{zip}))
	b.choose("If one exists and differs", "Overwrite it")
	b.sees("ben published version 2", "+host: new")
	require.False(t, b.offers("Publish 1 configuration"))
	b.check("import-conflict")
	b.click("Discard the changes since the export")
	b.until("the plan is ready", func() bool { return b.offers("Publish 1 configuration") })
	storeConfig(t, n, "db.yaml", "host: newer\n", nil)
	b.click("Publish 1 configuration")
	b.sees("published version 3", "Refused 1")
	b.click("Discard the changes since the export")
	b.click("Publish 1 configuration")
	b.sees("Result: namespace public")
	require.Equal(t, "host: old\n", storedConfig(t, n, "", "db.yaml"))

	// A person's import is no apply, which the next one could overwrite.
	files := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(files, "db.yaml"), []byte("host: git\n"), 0o600))
	n.RequireTool(t, "appconfig", "apply", files, "--group", "SHOP")
	require.NotContains(t, n.RequireTool(t, "appconfig", "history", "db.yaml", "--group", "SHOP", "--jq", ".[0].batch"), "manual")
	require.Contains(t, n.RequireTool(t, "appconfig", "history", "db.yaml", "--group", "SHOP", "--jq", ".[1].batch"), "manual")
}

func TestUndo_OfAWeight_KeepsALaterDrain(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	b := open(t, n, "service?name=orders")
	b.click("Edit 127.0.0.1:8080")
	b.fill("Weight", "3")
	b.click("Save")
	b.sees("1 → 3")
	n.RequireTool(t, "instance", "drain", "orders", "127.0.0.1:8080", "--reason", "theirs")
	b.click("Undo")
	b.lacks("1 → 3")
	b.sees("Drained · theirs")
}

func TestForms_WriteOnlyWhatWasChanged(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	n.RequireTool(t, "instance", "drain", "orders", "127.0.0.1:8080")
	n.RequireTool(t, "namespace", "add", "shop")
	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=namespaces")
	b.click("More actions: shop")
	b.click("Edit")
	n.RequireTool(t, "namespace", "set", "shop", "--description", "theirs")
	b.fill("Name", "Shop")
	b.click("Save")
	b.sees("Shop theirs")

	b.visit("service?name=orders")
	b.click("Reason and end…")
	n.RequireTool(t, "instance", "undrain", "orders", "127.0.0.1:8080")
	b.fill("Reason", "mine")
	b.click("Save")
	b.sees("Somebody has ended or changed this drain")
	b.click("Cancel")
	require.Contains(t, n.RequireTool(t, "instance", "list", "orders", "--jq", "[..|.inTraffic?|booleans]"), "true")

	b.click("More actions")
	b.click("Register an instance…")
	b.fill("Address", "127.0.0.1:8080")
	b.click("Register")
	b.sees("127.0.0.1:8080 is already registered")
}

func TestLostAnswer_HasItsEffectOnce(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1")
	b := openAs(t, n, "writer", appPage)
	b.typeAtLine(1, "2")
	b.click("Review changes")
	b.editorHas("a: 12")
	b.loseNextAnswer()
	b.click("Publish")
	b.sees("Version 2 is published")
	b.lacks("Not published")
	b.lacks("in the meantime")

	// A conflict shows the new version, and the next attempt replaces that one.
	b.visit(appPage + "&tab=history&to=1")
	b.editorHas("a: 12")
	n.RequireTool(t, "appconfig", "set", "app.yaml", "--keep-content", "--description", "theirs")
	b.click("Publish")
	b.sees("has published version 3 in the meantime", "theirs")
	b.loseNextAnswer()
	b.click("Publish")
	b.sees("Version 4 is published")
	b.lacks("Roll back app.yaml")

	requireApproval(t, n)
	b.visit(appPage)
	b.reload()
	b.editorHas("a: 1")
	b.typeAtLine(1, kb.Backspace+"5")
	b.click("Review changes")
	b.editorHas("a: 5")
	b.fill("Note", "why")
	b.loseNextAnswer()
	b.click("Propose")
	b.until("the failure is shown", func() bool { return b.offers("css=[role=alert]") })
	b.click("Propose")
	b.sees("State Open")
	require.Equal(t, "1\n", n.RequireTool(t, "proposal", "list", "--jq", ".total"))
}
