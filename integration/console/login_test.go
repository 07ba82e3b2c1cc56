package console

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestFirstStart_LinkLeadsToTheFirstAdministrator(t *testing.T) {
	t.Parallel()
	const password = "Qm4-vhtr-82Xw"
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	link := strings.TrimSpace(n.RequireTool(t, "console"))
	base, token, _ := strings.Cut(link, "#/?login=")

	b := newTab(t, base)
	b.do(chromedp.Navigate(link))
	b.sees("Create the first administrator", "every client needs credentials")
	require.NotContains(t, eval[string](b, "navigation.entries().map((e) => e.url).join()"), token)
	b.check("first-start")
	b.click("Later")
	require.Contains(t, b.commands(), "curl -s http")

	eval[bool](b, "!!fetch('../rollcall/v1/session', {method: 'DELETE'}).then(() => dispatchEvent(new Event('focus')))")
	b.sees("Your session has ended", "in a new tab")
	other := b.sibling()
	other.do(chromedp.Navigate(strings.TrimSpace(n.RequireTool(t, "console"))))
	other.sees("Create the first administrator")
	eval[bool](b, "dispatchEvent(new Event('focus'))")
	b.lacks("Your session has ended")

	b.click("local admin")
	b.click("Create the first administrator")
	b.fill("User", "anna")
	b.fill("Password", password)
	b.fill("Repeat the password", "another")
	b.click("Create")
	b.sees("The passwords differ")
	b.fill("Repeat the password", password)
	b.click("Create")
	b.sees("Clients without credentials use this node", "--anonymous write")
	b.click("Create anyway")
	b.sees("you are logged in", "anna")
	require.Regexp(t, `anna.*ROLE_ADMIN`, n.RequireTool(t, "user", "list"))

	b.visit("services")
	b.sees("orders")
	require.Contains(t, b.commands(), "-u anna")
	b.visit("service?name=-x")
	b.until("the name is no flag", func() bool { return strings.Contains(b.commands(), " -- -x") })
	b.click("anna")
	b.click("Log out")
	b.sees("Welcome to Rollcall")
	require.NotContains(t, b.text(), "orders")
	require.NotContains(t, b.text(), "Services")
	require.NotContains(t, b.text(), "you are logged in")

	b.visit("?login=" + token)
	b.sees("This link was used or has expired", "rollcall console")
	b.fill("User", "anna")
	b.fill("Password", "not the password")
	b.click("Log in")
	b.sees("The user or the password is wrong")
	b.check("login")
	require.Contains(t, n.Logs(), base)
	require.NotContains(t, n.Logs(), token)
}

func TestLogin_RightsInOneNamespace_StartsThere(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"tenant": "shop", "dataId": "s.properties", "group": "DEFAULT_GROUP", "content": "a=1"})
	storeIn(t, n, "other", "s.propertiez", "a=1")
	register(t, n, "s.propertiez", 8080, integration.Params{"namespaceId": "other"})
	n.AddUser(t, "anna", "ROLE_ADMIN")
	for role, c := range map[string]struct{ rule, shown string }{
		"team":   {"shop:*:*", "No services yet"},
		"single": {"shop:DEFAULT_GROUP:config/s.properties", "s.properties"},
	} {
		n.RequireTool(t, "role", "allow", role, "r", c.rule)
		b := open(t, n, "")
		b.logIn(role, n.AddUser(t, role, role))
		b.sees(c.shown)
		require.Contains(t, eval[string](b, "location.hash"), "ns=shop")
		b.fill("Search", "s propertiez") // a name that the user may not read neither appears nor is the correction
		b.sees("s.properties Configuration")
		require.NotContains(t, b.text(), "s.propertiez")
		b.visit("configuration?ns=other&id=a")
		b.sees("You may not read this in other")
		require.False(t, b.offers("Try again"))
	}
}

func TestLogin_Ends_PageAndInputStay(t *testing.T) {
	t.Parallel()
	const filter = "Name, ip:port or key=value"
	// With --anonymous read no call of the page fails when the cookie is gone.
	for _, anonymous := range []string{"auto", "read"} {
		n := integration.StartNode(t, integration.WithArgs("--anonymous", anonymous))
		password := n.AddUser(t, "anna", "ROLE_ADMIN")
		register(t, n, "orders", 8080, nil)
		b := open(t, n, "services")
		b.logIn("anna", password)
		b.fill(filter, "order")
		b.sees("orders")

		n.RequireTool(t, "auth", "rotate", "--now")
		register(t, n, "orders-new", 8080, nil)
		b.sees("Your session has ended")
		b.click("Close")
		b.sees("Your session has ended", "orders")
		register(t, n, "orders-late", 8080, nil)
		b.logIn("anna", password)
		b.sees("orders-late")
		b.lacks("Your session has ended")
		require.Equal(t, "order", eval[string](b, "probe.find(%s).value", filter))
	}
}
