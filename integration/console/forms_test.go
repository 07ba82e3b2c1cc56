package console

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
)

const pendingRemoval = "Stored, but not yet in effect on all nodes"

// writesOf returns the requests that could change something, which the page has sent during some steps.
func (b *tab) writesOf(steps func()) []string {
	b.t.Helper()
	eval[bool](b, `{ window.plainFetch ??= fetch
		window.writes = []
		window.fetch = (url, init) => {
			if (init?.method !== 'GET' && !/\/wait\b|dryRun=true/.test(url) && !init.body?.includes?.('"dryRun":true'))
				writes.push(init.method + ' ' + new URL(url).pathname.replace('/rollcall/v1/', ''))
			return plainFetch(url, init)
		}
		true }`)
	steps()
	return eval[[]string](b, "writes")
}

// act chooses an action in the menu of a row.
func (b *tab) act(row, action string) {
	b.t.Helper()
	b.click("More actions: " + row)
	b.click(action)
}

func userOf(t testing.TB, n *integration.Node, name string) api.User {
	t.Helper()
	var users []api.User
	n.Do(t, "GET", "/rollcall/v1/users", integration.Params{"consistent": "true"}).JSON(t, &users)
	at := slices.IndexFunc(users, func(u api.User) bool { return u.Name == name })
	require.NotEqual(t, -1, at, name)
	return users[at]
}

// withNodeDown returns the leader of three nodes, and a follower that has been killed after prepare.
func withNodeDown(t *testing.T, prepare func(leader *integration.Node)) (leader, down *integration.Node) {
	t.Helper()
	c := integration.StartCluster(t, 3)
	leader = c.AwaitLeader(t)
	prepare(leader)
	down = c.Followers(t)[0]
	down.Kill(t)
	return leader, down
}

func TestForms_ChangeRoles_NodeDown_AppliesAllOfIt(t *testing.T) {
	t.Parallel()
	var b *tab
	n, _ := withNodeDown(t, func(n *integration.Node) {
		b = openAs(t, n, "ROLE_ADMIN", "settings?tab=users")
		n.AddUser(t, "ben", "ROLE_ADMIN", "writer")
	})
	b.sees("ben admin, writer")
	b.act("ben", "Change roles")
	b.click("admin Everything")
	b.click("writer Read and write all services and configurations")
	b.click("reader Read all services and configurations")
	writes := b.writesOf(func() {
		b.click("Save")
		b.sees(pendingRemoval)
	})
	require.Equal(t, []string{"reader"}, userOf(t, n, "ben").Roles)
	require.Len(t, writes, 1)
	b.until("the form has closed", func() bool { return b.offers("Wait again") && !b.offers("Save") })
	b.shoot("forms-pending")
}

func TestForms_ChangeRoles_OfTheLastAdministrator_ChangesNothing(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "settings?tab=users")
	password := n.AddUser(t, "anna", "ROLE_ADMIN")
	b.reload()
	b.logIn("anna", password)
	b.act("anna", "Change roles")
	b.click("admin Everything")
	b.click("reader Read all services and configurations")
	b.click("Save")
	b.sees("This is the last administrator")
	require.Equal(t, []string{"ROLE_ADMIN"}, userOf(t, n, "anna").Roles)
}

func TestForms_WaitAgain_OnlyWaits(t *testing.T) {
	t.Parallel()
	var b *tab
	n, down := withNodeDown(t, func(n *integration.Node) {
		b = openAs(t, n, "ROLE_ADMIN", "settings?tab=users")
		n.AddUser(t, "ben", "writer")
	})
	b.act("ben", "Disable")
	b.sees(pendingRemoval, "ben writer Disabled")
	n.RequireTool(t, "user", "enable", "ben")
	b.click("Wait again")
	b.lacks(pendingRemoval)
	b.sees(pendingRemoval)
	require.False(t, userOf(t, n, "ben").Disabled)

	down.Restart(t)
	b.until("all nodes have the change", func() bool {
		if b.offers("Wait again") {
			b.click("Wait again")
		}
		return strings.Contains(b.text(), "All nodes have the latest changes")
	})
	require.False(t, userOf(t, n, "ben").Disabled)
}

func TestForms_NewTokenAndNewUser_AreOneRequest(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=tokens")
	n.RequireTool(t, "role", "allow", "a,b", "r", "public:*:*")
	b.click("New token")
	b.fill("Application", "checkout")
	b.click("a,b")
	b.fill("Description", strings.Repeat("长", 100)+"\u0007")
	b.click("Create")
	b.sees("This is not valid")
	require.NotContains(t, n.RequireTool(t, "user", "list"), "checkout")
	b.fill("Description", "nightly build")
	require.Len(t, b.writesOf(func() {
		b.click("Create")
		b.sees("it is not shown again")
	}), 1)
	require.Equal(t, []string{"a,b"}, userOf(t, n, "checkout").Roles)
	b.click("Done")

	b.click("Users")
	b.click("New user")
	b.fill("Name", "ben")
	b.fill("Password", "a long walk by the sea")
	b.click("a,b")
	require.Len(t, b.writesOf(func() {
		b.click("Create")
		b.sees("ben a,b Active")
	}), 1)
}

func TestForms_SetPassword_OfAnApplication_WarnsAndKeepsItsTokens(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=users")
	n.AddApplication(t, "checkout", "reader")
	b.act("checkout", "Set password")
	b.sees("This turns the application into a person")
	b.fill("Password", "a long walk by the sea")
	b.click("Save")
	b.sees("Delete its tokens first")
	b.check("forms-application-password")
	require.False(t, userOf(t, n, "checkout").Password)
}

func TestForms_UndoOfBackIntoTraffic_DrainsAllOrNone(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	for k, service := range []string{"orders", "cart", "mail"} {
		register(t, n, service, 8080+k, nil)
	}
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
	n.RequireTool(t, "instance", "drain", "127.0.0.1", "--force", "--reason", "new disk", "--for", "1h", "--wait=0")
	drained := func() []api.Instance {
		var list api.List[api.Instance]
		filter := integration.Params{"address": "127.0.0.1", "state": "drained"}
		n.Do(t, "GET", "/rollcall/v1/instances", filter).JSON(t, &list)
		return list.Items
	}
	require.Len(t, drained(), 3)

	b := open(t, n, "host?ip=127.0.0.1")
	b.sees("Reason: new disk")
	back := b.writesOf(func() {
		b.click("Back into traffic")
		b.sees("Back in traffic: 3 instances")
	})
	undo := b.writesOf(func() {
		b.click("Undo")
		b.sees("This conflicts with the present state")
	})
	require.Empty(t, drained())
	require.Len(t, back, 1)
	require.Len(t, undo, 1)
	b.sees("Nothing was changed", "127.0.0.1:8080")
	b.shoot("forms-undo-refused")

	b.click("Drain anyway")
	b.sees("Drained 3 instances")
	require.Len(t, drained(), 3)
	for _, i := range drained() {
		require.Equal(t, "new disk", i.Override.Drain.Reason)
		require.NotZero(t, i.Override.Drain.Until)
	}
}

func TestForms_InstancesOfSeveralClusters_ChangeInOneRequest(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, integration.Params{"clusterName": "east"})
	register(t, n, "orders", 8081, integration.Params{"clusterName": "west"})
	b := open(t, n, "service?name=orders")
	setWeights := func() {
		b.click("Weight…")
		b.fill("Weight", "3")
		b.click("Save")
		b.sees("Changed 127.0.0.1:8080, 127.0.0.1:8081")
	}
	weights := func(want ...float64) {
		b.until("the weights are set", func() bool {
			list := instancesOf(t, n)
			return slices.Equal(want, []float64{list[0].Weight, list[1].Weight})
		})
	}
	b.click("Select all rows")
	require.Len(t, b.writesOf(setWeights), 1)
	weights(3, 3)
	require.Len(t, b.writesOf(func() {
		b.click("Undo")
		weights(1, 1)
	}), 1)

	b.lacks("1 → 3")
	setWeights()
	n.RequireTool(t, "instance", "set", "orders", "127.0.0.1:8081", "--weight", "5")
	b.click("Undo")
	b.sees("Nothing was undone, because this has changed since: 127.0.0.1:8081")
	weights(3, 5)
}

func TestForms_UndoDialog_StaysClosedAfterBack(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := open(t, n, "configurations?undo=recent")
	b.sees("No change to undo")
	b.visit("services")
	b.sees("No services yet")
	eval[bool](b, "history.back(), true")
	b.sees("No configurations in this namespace")
	require.Zero(t, eval[int](b, "document.querySelectorAll('dialog').length"))
}

func TestLogin_Ends_NothingIsCalledSafeToStop(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := openAs(t, n, "ROLE_ADMIN", "service?name=orders")
	register(t, n, "orders", 8080, nil)
	register(t, n, "orders", 8081, nil)
	n.RequireTool(t, "instance", "drain", "orders", "127.0.0.1:8080")
	b.sees("Safe to stop")
	n.RequireTool(t, "auth", "rotate", "--now")
	b.sees("Your session has ended")
	require.NotContains(t, eval[string](b, "document.querySelector('main').textContent"), "Safe to stop")
}

func TestLogout_NodeDown_NoDialogCoversTheWarning(t *testing.T) {
	t.Parallel()
	var b *tab
	withNodeDown(t, func(n *integration.Node) {
		password := n.AddUser(t, "anna", "ROLE_ADMIN")
		b = open(t, n, "")
		b.logIn("anna", password)
	})
	b.click("anna")
	b.click("Log out")
	b.until("the warning appears", func() bool { // meanwhile, the page finds that this node refuses the session
		eval[bool](b, "dispatchEvent(new Event('focus'))")
		return eval[bool](b, "document.body.textContent.includes('The logout has not taken effect')")
	})
	b.sees("Welcome to Rollcall")
	b.until("no dialog is open", func() bool { return eval[bool](b, "!document.querySelector('dialog')") })
	b.shoot("logout-pending")
}

func TestAccess_WhatGivesNoAccess_HasAHint(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	b := openAs(t, n, "ROLE_ADMIN", "settings?tab=tokens")
	n.AddApplication(t, "old", "reader")
	n.RequireTool(t, "user", "disable", "old")
	n.AddApplication(t, "idle")
	b.sees("old Disabled reader", "idle No role")
	b.check("settings-token-hints")
	b.click("New token")
	b.sees("Without a role, it has no access")
	b.click("Cancel")

	n.RequireTool(t, "namespace", "create", "shop")
	r := n.Do(t, "PUT", "/rollcall/v1/roles/team", integration.Params{"resource": "shpo:*:*", "action": "r"})
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	b.click("Roles")
	b.sees("in shpo No such namespace. Did you mean shop?")
	b.check("settings-rule-hint")

	nobody := open(t, n, "")
	nobody.logIn("ben", n.AddUser(t, "ben"))
	nobody.sees("Ask an administrator")
}

func TestForms_DrainOfAHost_CallerAppearsAfterThePreview_DrainsNothing(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	register(t, n, "orders", 8080, nil)
	register(t, n, "cart", 8081, nil)
	b := open(t, n, "host?ip=127.0.0.1")
	b.click("Drain all…")
	b.sees("This takes 2 instances out of traffic")
	integration.Connect(t, n.GRPCAddr()).Subscribe(t, integration.Service{Name: "orders"}, "")
	b.click("css=dialog [type=submit]")
	b.sees("This conflicts with the present state")
	require.NotContains(t, n.RequireTool(t, "instance", "list", "cart"), "drained")
	b.sees("Nothing was changed", "127.0.0.1:8080")
	b.click("Drain anyway")
	b.sees("Drained 127.0.0.1")
}
