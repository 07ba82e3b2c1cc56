package console

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

func TestAccess_NextUser_InheritsNoPageNamespaceOrDraft(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	storeIn(t, n, "vault", "app.yaml", "password: hunter2")
	anna, ben := n.AddUser(t, "anna", "writer"), n.AddUser(t, "ben", "writer")
	const page = "configuration?id=app.yaml&ns=vault"
	b := open(t, n, page)
	b.sees("No password?", "rollcall console")
	b.shoot("login-hint")
	b.logIn("anna", anna)
	b.editorHas("hunter2")
	b.click("anna")
	b.click("Log out")
	b.sees("Welcome to Rollcall")
	b.logIn("ben", ben)
	b.sees("Latest events")
	require.NotContains(t, eval[string](b, "location.hash"), "vault")

	// The login ends without a logout.
	b.visit(page)
	b.editorHas("hunter2")
	b.typeAtLine(1, "3")
	const stored = "JSON.stringify([localStorage, sessionStorage]).includes('hunter2')"
	b.until("the draft is stored", func() bool { return eval[bool](b, stored) })
	n.RequireTool(t, "user", "remove", "ben", "--yes")
	b.reload()
	b.sees("Welcome to Rollcall")
	require.False(t, eval[bool](b, stored))
	b.logIn("anna", anna)
	b.sees("Latest events")
	require.NotContains(t, eval[string](b, "location.hash"), "vault")
}

func TestAccess_WhatAUserMayNotSee_IsNeverCalledAbsent(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	application(t, n, "storefront", "2.5.1").Subscribe(t, integration.Service{Name: "orders"}, "")
	n.RequireTool(t, "namespace", "create", "empty")
	n.AddUser(t, "root", "ROLE_ADMIN")
	n.RequireTool(t, "role", "allow", "team", "r", "public:*:naming/ordres")

	b := openAs(t, n, "team", "overview")
	b.sees("You may see no service and no configuration")
	b.sees("Nothing here that you may see")
	require.NotContains(t, b.text(), "No services yet")
	b.shoot("overview-nothing-visible")
	b.visit("services")
	b.sees("Nothing here that you may see")

	b = openAs(t, n, "reader", "service?name=orders&tab=callers")
	b.sees("You may not see this client")
	require.NotContains(t, b.text(), "storefront")
	b.check("callers-hidden")

	b = openAs(t, n, "monitor", "settings?tab=audit")
	b.sees("You may not see all changes", "Namespace created empty")
	b.shoot("audit-partial")
	b.fill("Name of what was changed", "root")
	b.sees("Nothing here that you may see")
	b.choose("Kind", "User")
	b.sees("You lack the permission")
}
