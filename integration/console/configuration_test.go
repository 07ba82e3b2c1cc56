package console

import (
	"crypto/md5" //nolint:gosec // the checksum of the protocol
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const (
	// sidesOf are the elements with the lines of the last editor or diff that takes input. A diff can have two.
	sidesOf  = `[...[...probe.scope().querySelectorAll('.editor')].at(-1)?.shadowRoot.querySelectorAll('.cm-content') ?? []]`
	editorOf = sidesOf + `[0]`
)

// editorHas waits until the editor, or in a dialog the diff, shows each text.
func (b *tab) editorHas(texts ...string) {
	b.t.Helper()
	for _, text := range texts {
		b.until("the editor shows "+text, func() bool {
			return strings.Contains(eval[string](b, sidesOf+`.map((e) => e.innerText + '\n').join('')`), text)
		})
	}
}

// typeAtLine types at the end of a line of the editor, which counts from 1.
func (b *tab) typeAtLine(line int, keys string) {
	b.t.Helper()
	b.until("the editor has the focus", func() bool {
		return eval[bool](b, "(e => (e?.focus(), !!e?.matches(':focus')))("+editorOf+")")
	})
	b.do(chromedp.KeyEvent(kb.Home, chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	b.press(strings.Repeat(kb.ArrowDown, line-1) + kb.End)
	for k, part := range strings.Split(keys, kb.Enter) {
		if k > 0 { // KeyEvent would also send the character, which a keyboard does not after the editor has taken the key
			_, err := chromedp.Call(b.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "rawKeyDown", Key: "Enter"})
			require.NoError(b.t, err)
		}
		b.press(part)
	}
}

func (b *tab) publishDraft(version int) {
	b.t.Helper()
	b.click("Review changes")
	b.click("Publish")
	b.sees(fmt.Sprintf("Version %d is published", version))
}

type configVersion struct {
	Content, Type, Note, Description string
	Number                           int
	Broken                           bool
	Releases                         []struct{ Release string }
}

func appYAML(t testing.TB, n *integration.Node) (c configVersion) {
	t.Helper()
	n.Query(t, "GET", "/rollcall/v1/config", integration.Params{"dataId": "app.yaml"}).JSON(t, &c)
	return c
}

func setAppYAML(t testing.TB, n *integration.Node, content string) {
	t.Helper()
	r := n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"dataId": "app.yaml", "group": "DEFAULT_GROUP", "type": "yaml", "content": content})
	require.Equal(t, 200, r.Status, r.Body)
}

// listenToAppYAML tells the node that a client has a content, and listens for the next one.
func listenToAppYAML(t testing.TB, c *integration.Conn, content string) {
	t.Helper()
	sum := fmt.Sprintf("%x", md5.Sum([]byte(content))) //nolint:gosec // the checksum of the protocol
	c.Call(t, "ConfigBatchListenRequest", integration.Fields{
		"listen": true, "configListenContexts": []integration.Fields{{"dataId": "app.yaml", "group": "DEFAULT_GROUP", "md5": sum}},
	}).OK(t)
}

func TestConfiguration_FromCreationToGoingBack(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := openAs(t, n, "writer", "configuration")
	storeConfig(t, n, "taken.yaml", "a: 1", integration.Params{"group": "DEFAULT_GROUP"})
	b.fill("Data ID", "app.yaml")
	b.typeAtLine(1, "pool: 1\rpool: 2")
	for id, refusal := range map[string]string{"new one.yaml": "Use only A–Z", "taken.yaml": "A configuration with this name exists. Open it"} {
		b.fill("Data ID", id)
		b.sees(refusal)
		require.False(t, b.offers("Review changes"), id)
	}
	b.fill("Data ID", "app.yaml")
	b.sees("Syntax error in line 2")
	b.click("Review changes")
	b.sees("Publish anyway")
	require.False(t, b.offers("Publish"))
	b.click("Cancel")
	b.typeAtLine(2, kb.Home+"max")
	b.sees("Valid yaml")
	b.publishDraft(1)
	first := appYAML(t, n)
	require.Equal(t, "pool: 1\nmaxpool: 2", first.Content)
	require.Equal(t, "yaml", first.Type)

	client := integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()), integration.WithClientIP("127.0.0.1"))
	listenToAppYAML(t, client, first.Content)
	b.sees("1 of 1 listener has it")
	b.typeAtLine(2, "0")
	b.fill("Description", hostile)
	b.click("Review changes")
	b.editorHas("maxpool: 2\n", "maxpool: 20")
	b.sees("Publish app.yaml to public, 1 listener", "Group DEFAULT_GROUP", "→ "+hostile)
	note := hostile + strings.Repeat("n", 150)
	b.fill("Note", note)
	b.check("configuration-review")
	b.click("Publish")
	b.sees("Version 2 is published", "0 of 1 listener has it")
	second := appYAML(t, n)
	require.Equal(t, []string{"pool: 1\nmaxpool: 20", note, hostile}, []string{second.Content, second.Note, second.Description})
	listenToAppYAML(t, client, second.Content)
	b.sees("1 of 1 listener has it")
	b.check("configuration")

	b.click("History")
	b.sees("Created")
	require.Contains(t, eval[string](b, "document.body.textContent"), "v1/config/history?")
	b.check("configuration-history")
	b.click("More actions: Version 2")
	b.click("Show changes")
	b.editorHas("maxpool: 2\n", "maxpool: 20")
	b.choose("From", "Version 2")
	b.sees("The content is the same.")
	b.click("Close")
	b.click("Roll back…")
	b.editorHas("maxpool: 20")
	b.sees("Roll back app.yaml in public to version 1, 1 listener")
	b.click("Publish")
	b.sees("Version 3 is published")
	first.Number = 3
	require.Equal(t, first, appYAML(t, n))

	b.click("Actions")
	b.click("Remove…")
	b.sees("Remove app.yaml from public, 1 listener")
	b.click("Remove")
	b.sees("This configuration was removed by writer", "Removed")
	require.True(t, b.offers("Roll back…"))
	b.shoot("configuration-removed")
	b.click("Restore…")
	b.sees("Restore version 3 of app.yaml in public, 1 listener")
	b.click("Restore")
	b.sees("Version 5 is published")
	b.lacks("was removed")
	require.Equal(t, first.Content, appYAML(t, n).Content)
}

func TestConfiguration_TwoPeopleLoseNoText(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "a: 1\nb: 1\nc: 1\nd: 1\ne: 1\n")
	anna, ben := openAs(t, n, "writer", "configuration?id=app.yaml"), openAs(t, n, "writer", "configuration?id=app.yaml")
	ben.editorHas("a: 1")
	ben.typeAtLine(1, "4")
	ben.typeAtLine(3, "55")
	ben.click("Review changes")
	ben.sees("All clients")
	anna.editorHas("a: 1")
	anna.typeAtLine(1, "2")
	anna.typeAtLine(5, "3")
	anna.publishDraft(2)

	ben.sees("has published version 2 in the meantime", "Their changes")
	ben.click("Cancel")
	ben.editorHas("a: 14", "e: 1\n")
	ben.click("Compare and merge")
	ben.sees("Their changes", "Your changes")
	ben.sees("Places that both have changed: 1", "a: 12", "a: 14")
	require.False(t, ben.offers("Keep both"), "it would define the key twice")
	ben.check("configuration-conflict")
	ben.click("Take theirs")
	ben.click("Keep mine")
	ben.click("Merge")
	ben.sees("Merged.")
	ben.lacks("Their changes")
	ben.typeAtLine(4, "6")
	ben.editorHas("a: 14", "d: 16", "e: 13")
	ben.check("configuration-merged")
	ben.publishDraft(3)
	require.Equal(t, "a: 14\nb: 1\nc: 155\nd: 16\ne: 13\n", appYAML(t, n).Content)
	anna.editorHas("c: 155")
}

func TestConfiguration_KeepsTextAndBytesAcrossALogin(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	setAppYAML(t, n, "\ufeffa: 1\r\nb: 2\nc: 3\rd: 4\r\ne: 5")
	password := n.AddUser(t, "anna", "writer")
	b := open(t, n, "configuration?id=app.yaml")
	b.logIn("anna", password)
	b.editorHas("e: 5")
	require.False(t, b.offers("Review changes"), "opening changes nothing")
	b.typeAtLine(2, kb.Delete)
	b.sees("Not published")
	b.do(chromedp.KeyEvent("z", chromedp.KeyModifiers(chromedp.ModifierCtrl)))
	b.lacks("Not published")

	b.typeAtLine(2, "0")
	b.typeAtLine(4, "\rnew: 6")
	b.click("History")
	b.sees("Created")
	b.click("Content")
	b.sees("Valid yaml")
	b.click("Review changes")
	b.editorHas("b: 20")
	eval[bool](b, "fetch('../rollcall/v1/session', {method: 'DELETE'}).then(r => r.ok)")
	b.click("Publish")
	b.until("the login is shown", func() bool { return b.offers("Password") })
	b.logIn("anna", password)
	b.sees("Version 2 is published")
	require.Equal(t, "\ufeffa: 1\r\nb: 20\nc: 3\rd: 4\r\nnew: 6\r\ne: 5", appYAML(t, n).Content)
}

func TestConfiguration_GrayReleaseAndReader(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	long := "# " + hostile + strings.Repeat("x", 1000)
	setAppYAML(t, n, "a: 1\n"+long)
	b := openAs(t, n, "writer", "configuration?id=app.yaml")
	for _, by := range [][2]string{{"Labels", "zone=a, tier=web"}, {"Addresses", "127.0.0.1"}} {
		b.click("Content")
		b.editorHas(hostile)
		b.typeAtLine(1, "0")
		b.click("Review changes")
		b.click("Gray release")
		b.choose("Select clients by", by[0])
		b.fill("css=input[required]", by[1])
		b.click("Start gray release")
		b.sees("Promote…")
	}
	require.Len(t, appYAML(t, n).Releases, 2)
	client := integration.Connect(t, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()), integration.WithClientIP("127.0.0.1"))
	listenToAppYAML(t, client, "a: 10\n"+long)
	b.sees("127.0.0.1 1 of 1 listener has it")
	b.check("configuration-gray")

	reader := openAs(t, n, "reader", "configuration?id=app.yaml")
	reader.sees("Read-only")
	reader.typeAtLine(1, "9")
	reader.editorHas("a: 1\n")
	for view, text := range map[string]string{"": "Read-only", "history": "Created", "gray": "zone=a", "listeners": "You may not see this client"} {
		reader.visit("configuration?id=app.yaml&tab=" + view)
		reader.sees(text)
		require.Zero(t, eval[int](reader, "document.querySelectorAll('[data-writes]').length"), view)
	}

	b.click("Promote…")
	b.editorHas("a: 10")
	b.sees("Promote the gray release beta of app.yaml in public, 1 listener")
	require.NotContains(t, b.text(), "The main content changed")
	b.click("Promote")
	b.sees("Version 4 is published", "1 of 1 listener")
	require.Equal(t, "a: 10\n"+long, appYAML(t, n).Content)
	b.lacks("Addresses")
	setAppYAML(t, n, "a: 2")
	b.sees("Version 5 by")
	b.click("Promote…")
	b.sees("The main content changed after this gray release started", "published version 5")
	b.show(look{"zh", "light", 360})
	b.shoot("configuration-promote-outdated")
	require.Empty(t, eval[[]string](b, "probe.truncated('.notice')"))
	b.show(look{"en", "light", 1280})
	b.click("Cancel")
	b.click("Stop…")
	b.click("Stop")
	b.sees("No gray release")
	now := appYAML(t, n)
	require.Equal(t, "a: 2", now.Content)
	require.Empty(t, now.Releases)
}
