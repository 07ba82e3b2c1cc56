package console

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const ordersPage = "configuration?group=SHOP&id=orders.yaml"

// rowsAtTheMargin counts the rows of the last added line that begin in the column of the signs.
const rowsAtTheMargin = `(() => {
  const range = document.createRange()
  range.selectNodeContents([...document.querySelectorAll('.planned ins')].at(-1))
  const rows = [...range.getClientRects()]
  return rows.length > 1 ? rows.filter((row) => row.left < rows[0].left + 1).length : 0
})()`

// clicks counts the clicks of the mouse in a part of a story.
func (b *tab) clicks(story func()) int {
	b.t.Helper()
	eval[bool](b, "window.clicks = 0, window.onmousedown = () => void window.clicks++, true")
	story()
	return eval[int](b, "window.clicks")
}

// propose submits the open dialog, and waits for the review of the proposal. The diff moves the buttons when it
// arrives, so each click in this story waits for it.
func (b *tab) propose(note string) {
	b.t.Helper()
	b.editorHas("pool: 160")
	b.sees("This change needs approval")
	b.fill("Note", note)
	b.click("Propose")
	b.sees("Note "+note, "State Open")
}

func TestApproval_OneProposes_AnotherApproves(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	storeConfig(t, n, "orders.yaml", "pool: 16", nil)
	admin := openAs(t, n, "ROLE_ADMIN", "settings?tab=namespaces")
	n.RequireTool(t, "role", "allow", "ops", "rw", "public:*:*")
	password := n.AddUser(t, "lead", "ops")
	dev := openAs(t, n, "writer", ordersPage)

	// The settings change during a review.
	dev.typeAtLine(1, "0")
	dev.click("Review changes")
	dev.editorHas("pool: 160")
	dev.fill("Note", "typed early")
	admin.click("css=tbody [popovertarget]")
	admin.click("Edit")
	admin.choose("Approvers", "ops")
	admin.click("Save")
	admin.sees("Approval by ops")
	eval[bool](dev, "probe.find('Publish')?.click(), true") // unless the page has read the namespaces since
	dev.until("the button proposes", func() bool { return dev.offers("Propose") })
	require.Equal(t, "typed early", eval[string](dev, "probe.find('Note').value"))
	dev.click("Cancel")

	require.LessOrEqual(t, dev.clicks(func() {
		dev.click("Review changes")
		dev.propose("larger pool")
	}), 3)
	require.False(t, dev.offers("Approve"))
	require.Equal(t, "pool: 16", storedConfig(t, n, "", "orders.yaml"))

	proposal := eval[string](dev, "location.href.split('?')[0]")
	dev.visit(ordersPage)
	dev.sees("Proposal by writer", "is waiting: larger pool")
	dev.shoot("approval-waiting")

	lead := newTab(t, dev.base)
	lead.do(chromedp.Navigate(proposal))
	lead.logIn("lead", password)
	lead.sees("1 to approve", "Side by side")
	lead.editorHas("pool: 16\n", "pool: 160")
	lead.check("approval-review")
	require.LessOrEqual(t, lead.clicks(func() {
		lead.click("Approve")
		lead.sees("Version 2 is published")
	}), 2)
	lead.lacks("1 to approve")
	dev.sees("Version 2 by")
	dev.lacks("is waiting")
	require.Equal(t, "pool: 160", storedConfig(t, n, "", "orders.yaml"))

	// These are the links of Roll back on a problem. Only the first rollback needs no approval.
	dev.visit(ordersPage + "&tab=history&to=1&over=2")
	dev.editorHas("pool: 160")
	dev.click("Publish")
	dev.sees("Version 3 is published", "approved by lead")
	dev.visit(ordersPage + "&tab=history&to=2&over=3")
	dev.propose("it was not the pool")
	require.Equal(t, "pool: 16", storedConfig(t, n, "", "orders.yaml"))

	lead.click("1 to approve")
	lead.click("it was not the pool")
	lead.editorHas("pool: 160")
	lead.click("Reject…")
	lead.fill("Reason", "it was")
	lead.click("Reject")
	lead.lacks("Reject…")
	lead.until("the page has the focus", func() bool { return eval[bool](lead, "!!document.activeElement.closest('main')") })
	dev.sees("State Rejected")
	dev.visit(ordersPage)
	dev.sees("was rejected: it was")
	dev.click("Show the proposal")
	dev.sees("State Rejected")
	dev.click("Reopen as a draft")
	dev.sees("Not published")
	dev.editorHas("pool: 160")

	// A plan is proposed as a whole, and an emergency needs a reason.
	lead.visit("configurations")
	lead.click("Import…")
	wrapping := "# a comment" + strings.Repeat(" ", 300) + "+open: true\u202e\u200b\u3164"
	lead.chooseZip(map[string]string{"SHOP/a.txt": "a", "SHOP/b.txt": "b", "SHOP/c.txt": wrapping})
	lead.sees("SHOP/c.txt", "This change needs approval")
	lead.click("css=tr:last-child .planned-toggle")
	lead.sees(`+open: true\u202e\u200b\u3164`)
	require.Equal(t, 1, eval[int](lead, rowsAtTheMargin), "the rest of a wrapped line looks like a line")
	lead.fill("Note for the history", "three\u202e files"+strings.Repeat(" and more", 20))
	lead.click("Propose")
	lead.sees("State Open", "SHOP/b.txt")
	eval[bool](lead, "scrollTo(0, document.body.scrollHeight), true")
	lead.editorHas(`+open: true\u202e\u200b\u3164`)
	lead.shoot("approval-plan")
	require.Empty(t, storedConfig(t, n, "", "b.txt"))
	lead.click("Approve in an emergency…")
	lead.fill("Reason", "nobody is awake")
	lead.click("Approve")
	lead.sees("Approved Emergency", "nobody is awake")
	require.Equal(t, "b", storedConfig(t, n, "", "b.txt"))
	admin.visit("settings?tab=audit")
	admin.sees("Proposal approved", "Emergency: nobody is awake")
	admin.visit("proposals")
	admin.sees("Waiting for me", `three\u202e files`)
	require.Equal(t, 1, eval[int](admin, "probe.lines('Emergency')"))

	// A narrow screen also shows the invisible characters of a removed line.
	admin.resize(390, 800)
	admin.visit("configuration?group=SHOP&id=c.txt&tab=history&a=1&b=0")
	admin.editorHas(`true\u202e\u200b`)
}
