package console

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
	"rollcall/internal/testing/providertest"
)

// balancer sends requests to nodes in turn. It has its address before they start, because their settings contain it.
type balancer struct {
	console string // the URL

	mu              sync.Mutex
	nodes           []*integration.Node
	turn            int
	began, finished *integration.Node // the last login
}

func startBalancer(t *testing.T, prefix string) *balancer {
	t.Helper()
	l := &balancer{}
	server := httptest.NewServer(http.StripPrefix(prefix, &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "http", Host: l.pick(r.In).Addr()})
		r.Out.Host = r.In.Host
		r.SetXForwarded()
	}}))
	t.Cleanup(server.Close)
	l.console = server.URL + prefix + "/console/"
	return l
}

func (l *balancer) serve(nodes ...*integration.Node) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nodes = nodes
}

// pick skips a turn in which a node would finish the login that it has begun.
func (l *balancer) pick(r *http.Request) *integration.Node {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := func() *integration.Node {
		l.turn++
		return l.nodes[l.turn%len(l.nodes)]
	}
	n := next()
	switch r.Method + " " + r.URL.Path {
	case "POST /rollcall/v1/session/start":
		l.began, l.finished = n, nil
	case "POST /rollcall/v1/session":
		if n == l.began {
			n = next()
		}
		l.finished = n
	}
	return n
}

// follow clicks a control that leaves the page, and waits until another page shows a text.
func (b *tab) follow(name, text string) {
	b.t.Helper()
	eval[bool](b, "window.left = true")
	b.click(name)
	b.until("another page shows "+text, func() bool { // a script fails while the tab navigates
		shown, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("window.left || document.readyState !== 'complete' ? '' : probe.text()"))
		return err == nil && strings.Contains(shown, text)
	})
}

// bindGroup adds (PUT) or removes (DELETE) the binding of a group of corp.
func bindGroup(t *testing.T, n *integration.Node, method, role, group string) {
	t.Helper()
	r := n.Query(t, method, "/rollcall/v1/binding", integration.Params{"role": role, "provider": "corp", "group": group})
	require.Equal(t, http.StatusNoContent, r.Status, r.Body)
}

func TestProviders_PeopleLogIn_AndAnAdministratorBindsThem(t *testing.T) {
	t.Parallel()
	const editor = "configuration?id=app.yaml&ns=public"
	issuer, directory, front := providertest.NewIssuer(t), providertest.NewDirectory(t), startBalancer(t, "/registry")
	directory.SetUser("lena", "her password", "sales")
	n := integration.StartNode(t, integration.WithArgs("--providers-file",
		providertest.File(t, issuer.People("corp", front.console), directory.Settings("staff"))))
	front.serve(n)
	setAppYAML(t, n, "a: 1\n")
	n.RequireTool(t, "role", "allow", "shop", "rw", "public:*:*")

	// Without a binding. The login continues from the address of the node to that of the provider's callback.
	anna := open(t, n, editor)
	anna.fill("User", "lena")
	anna.fill("Password", "her password")
	anna.click("Log in")
	anna.sees("No binding gives you a role", "Provider staff Name lena", "sales", "Log in with corp")
	require.False(t, anna.offers("Log in with staff"))
	anna.check("login-providers")
	issuer.SetPerson(providertest.Claims{"sub": "u2", "preferred_username": "ben", "hasgroups": true}, nil)
	anna.follow("Log in with corp", "Name ben Subject u2 Groups The provider left them out")
	anna.base = front.console
	require.Equal(t, front.console+"#/"+editor, eval[string](anna, "location.href"))
	issuer.SetPerson(providertest.Claims{"sub": "u1", "preferred_username": "anna", "groups": []string{"team-shop", hostile}}, nil)
	anna.follow("Try again", "Name anna Subject u1")
	anna.sees("team-shop", hostile)
	anna.check("login-unbound")
	callback := eval[string](anna, "performance.getEntriesByType('navigation')[0].name")
	require.Contains(t, callback, "code=")

	admin := openAs(t, n, "ROLE_ADMIN", "settings?tab=roles")
	admin.click("More actions: shop")
	admin.click("Add binding")
	admin.fill("css=input", "team-*")
	admin.click("Add binding")
	admin.sees("Bind each group")
	admin.shoot("settings-add-binding")
	admin.fill("css=input", "team-shop")
	admin.click("Add binding")
	admin.sees("Group team-shop of corp")
	admin.click("More actions: admin")
	admin.click("Add binding")
	admin.choose("Bind to", "Subject")
	admin.fill("css=input", "ops *")
	admin.click("Add binding")
	admin.sees("Subject ops * of corp")
	admin.check("settings-bindings")

	anna.follow("Try again", "app.yaml")
	anna.editorHas("a: 1")
	require.NotContains(t, eval[string](anna, "JSON.stringify(sessionStorage) + navigation.entries().map((e) => e.url)"), "state")
	anna.typeAtLine(1, "2")

	// The draft survives the removal of the binding, and a new login.
	admin.click("Remove binding: Group team-shop of corp")
	admin.lacks("Group team-shop of corp")
	admin.click("Undo")
	admin.sees("Group team-shop of corp")
	bindGroup(t, n, "DELETE", "shop", "team-shop")
	eval[bool](anna, "dispatchEvent(new Event('focus'))")
	anna.sees("You have no access", "Name anna Subject u1", "team-shop")
	anna.shoot("unbound")
	bindGroup(t, n, "PUT", "shop", "team-shop")
	eval[bool](anna, "dispatchEvent(new Event('focus'))")
	anna.editorHas("a: 12")
	admin.click("Users")
	admin.click("End sessions of an identity")
	admin.fill("Identity", "corp/anna")
	admin.shoot("settings-end-sessions")
	admin.click("End sessions")
	admin.sees("Ended the sessions of corp/anna")
	eval[bool](anna, "dispatchEvent(new Event('focus'))")
	anna.sees("Your session has ended", "Log in with corp")
	anna.shoot("login-dialog-providers")
	anna.follow("Log in with corp", "app.yaml")
	anna.editorHas("a: 12")
	anna.click("corp/anna")
	anna.sees("Log out")
	require.False(t, anna.offers("Change password"))

	// Callbacks for which the tab does not wait.
	for _, stray := range []string{callback, front.console + "?code=a&state=wrong"} {
		anna.do(chromedp.Navigate(stray))
		anna.sees("This tab is not waiting for this login")
		require.Equal(t, front.console, eval[string](anna, "location.href"))
	}
	anna.shoot("login-stray")
	anna.do(chromedp.Navigate(front.console + "?code=a%2Fb&state=terminal.c"))
	anna.sees("code=a%2Fb&state=terminal.c", "Paste it only into your own terminal")
	require.Equal(t, front.console, eval[string](anna, "location.href"))
	anna.check("login-terminal")
	anna.click("Back to the console")
	anna.sees("No services yet")

	admin.click("Roles")
	admin.click("More actions: shop")
	admin.click("Delete")
	admin.sees("Its bindings are removed too: Group team-shop of corp.")
	admin.click("Delete")
	admin.sees("Deleted shop")
	admin.click("Audit log")
	admin.sees("Role changed shop Binding added: Group team-shop of corp", "Role changed shop Binding removed: Group team-shop of corp",
		"Role changed admin Binding added: Subject ops * of corp", "User changed corp/anna Sessions: ended")
	admin.shoot("settings-audit-bindings")

	anna.sees("You have no access")
	anna.click("Log out")
	anna.click("Discard and log out")
	anna.sees("Welcome to Rollcall")
	require.NotContains(t, eval[string](anna, "JSON.stringify([localStorage, sessionStorage])"), "draft")
}

func TestProviders_OpenIDConnect_LoginBeginsAndEndsAtDifferentNodes(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	front := startBalancer(t, "")
	settings := providertest.File(t, issuer.People("corp", front.console))
	c := integration.StartCluster(t, 3, integration.WithArgs("--providers-file", settings))
	n := c.AwaitLeader(t)
	front.serve(c.Running()...)
	register(t, n, "orders", 8080, nil)
	bindGroup(t, n, "PUT", "reader", "team-shop")
	c.Settle(t)
	issuer.SetPerson(providertest.Claims{"sub": "u1", "preferred_username": "anna", "groups": []string{"team-shop"}}, nil)

	b := newTab(t, front.console)
	b.visit("service?name=orders")
	b.follow("Log in with corp", "127.0.0.1:8080")
	require.False(t, b.offers("Drain"), "the group gives only the role reader")
	front.mu.Lock()
	began := front.began
	finished := front.finished
	front.mu.Unlock()
	require.NotNil(t, finished)
	require.NotSame(t, began, finished)

	b.click("corp/anna")
	b.click("Log out")
	b.sees("Welcome to Rollcall")
	b.reload()
	b.sees("Log in with corp")
}
