package console

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/integration"
)

const triedSwitch = "pushCacheMillis"

// switchOf returns triedSwitch as the node has it.
func switchOf(t testing.TB, n *integration.Node) api.Switch {
	t.Helper()
	var list api.List[api.Switch]
	n.Do(t, "GET", "/rollcall/v1/switches", nil).JSON(t, &list)
	for _, s := range list.Items {
		if s.Name == triedSwitch {
			return s
		}
	}
	require.FailNow(t, "no switch "+triedSwitch)
	return api.Switch{}
}

func TestSettings_AccountsThatAnAdministratorCreatesWork(t *testing.T) {
	t.Parallel()
	const password = "a long walk by the sea"
	n := integration.StartNode(t)
	b := openAs(t, n, "ROLE_ADMIN", "settings")
	logsIn := func() bool {
		return n.Do(t, "POST", "/nacos/v1/auth/login", integration.Params{"username": "ben", "password": password}, integration.WithoutLogin()).Status == 200
	}
	registers := func(token, namespace string) int {
		instance := integration.Params{"namespaceId": namespace, "serviceName": "orders", "ip": "127.0.0.1", "port": "8080"}
		return n.Do(t, "POST", "/nacos/v1/ns/instance", instance, integration.WithHeader("Authorization", "Bearer "+token)).Status
	}

	b.click("New namespace")
	b.fill("ID", "shop")
	b.fill("Description", hostile)
	b.click("Create")
	b.sees("shop " + hostile + " shop")
	require.Contains(t, n.RequireTool(t, "namespace", "list", "-o", "name"), "shop")

	b.click("Roles")
	b.click("New role")
	b.fill("Role", "shop-team")
	b.choose("Access", "Read and write")
	b.choose("Applies to", "Services")
	b.fill("Namespace", "shop")
	b.click("Create")
	b.sees("Read and write: Services in shop")
	n.RequireTool(t, "role", "allow", "<b>"+strings.Repeat("x", 120), "r", "*:*:config/"+hostile+strings.Repeat("y", 1000))
	b.sees(hostile)
	b.click("Remove rule")
	b.lacks(hostile)
	b.click("Undo")
	b.sees("Read and write: Services in shop", "Read: Configurations named "+hostile)
	b.check("settings-roles")

	b.click("Users")
	b.click("New user")
	b.fill("Name", "ben")
	b.fill("Password", "short")
	b.click("shop-team")
	b.click("Create")
	b.sees("A password has at least 10 characters")
	b.check("settings-new-user")
	b.fill("Password", password)
	b.click("Create")
	b.sees("ben shop-team Active")
	require.True(t, logsIn())
	b.click("More actions: ben")
	b.click("Disable")
	b.sees("ben shop-team Disabled")
	require.False(t, logsIn())
	b.click("Undo")
	b.sees("ben shop-team Active")
	b.click("More actions: ben")
	b.click("Change roles")
	b.click("shop-team")
	b.click("reader Read all services and configurations")
	b.click("Save")
	b.sees("ben reader Active")

	b.click("Tokens")
	b.click("New token")
	b.fill("Application", "checkout")
	b.click("shop-team")
	b.fill("Description", "nightly build")
	b.click("Create")
	b.sees("it is not shown again")
	token := eval[string](b, "document.querySelector('dialog code').textContent")
	require.Equal(t, 200, registers(token, "shop"))
	require.Equal(t, 403, registers(token, "public"))
	b.click("Done")
	b.lacks(token)
	b.sees("nightly build", "Never", "127.0.0.1")
	b.click("css=tbody [popovertarget]")
	b.click("Delete")
	b.sees("refused from now on")
	b.click("Delete")
	b.sees("No tokens yet")
	require.Equal(t, 403, registers(token, "shop"))

	b.click("Audit log")
	b.sees("Namespace created shop", "Role created shop-team", "User created ben", "Role removed: shop-team", "Token created", "Token deleted")
	require.NotContains(t, b.text(), password)
	b.check("settings-audit")
}

func TestSettings_SwitchAndBackupCanBeTakenBack(t *testing.T) {
	t.Parallel()
	const name = triedSwitch
	n := integration.StartNode(t)
	password := n.AddUser(t, "anna", "ROLE_ADMIN")
	b := open(t, n, "")
	b.logIn("anna", password)
	b.visit("settings?tab=switches")
	set := func(value string) {
		b.click("More actions: " + name)
		b.click("Change")
		b.fill("Value", value)
		b.click("Save")
		b.sees(value + " Changed")
		require.Equal(t, value, switchOf(t, n).Value)
	}
	set("12345")
	b.click("Undo")
	b.until("the switch is reset", func() bool { return !switchOf(t, n).Changed })

	// The page keeps the download instead of writing it to a folder, and then chooses it.
	b.click("Backup")
	eval[bool](b, "!!(URL.createObjectURL = (file) => { window.saved = file; HTMLAnchorElement.prototype.click = () => {} })")
	choose := func(content string) {
		b.until("the page offers a file", func() bool { return b.offers("Backup file") })
		eval[bool](b, `{ const input = probe.find('Backup file'), chosen = new DataTransfer()
			chosen.items.add(new File([`+content+`], 'backup'))
			input.files = chosen.files
			input.dispatchEvent(new Event('change')) }`)
	}
	b.click("Download backup")
	b.sees("The downloaded backup is complete", "Needs the secret")
	b.click("Switches")
	set("23456")
	b.check("settings-switches")
	b.click("Backup")
	choose("saved.slice(0, -1)")
	b.sees("This is not valid")
	require.False(t, b.offers("Restore…"))

	sum := sha256.Sum256([]byte("another cluster"))
	secret := base64.StdEncoding.EncodeToString(sum[:])
	other := integration.StartNode(t, integration.WithSecret(secret))
	other.Do(t, "POST", "/nacos/v1/cs/configs", integration.Params{"dataId": "far.txt", "group": "G", "content": "text"})
	foreign := other.Do(t, "GET", "/rollcall/v1/snapshot", nil).Body
	eval[bool](b, "!!(window.foreign = Uint8Array.from(atob(%s), (c) => c.charCodeAt(0)))", []byte(foreign))
	choose("foreign")
	b.sees("nothing was restored")
	b.click("The secret is lost: leave out what is encrypted")
	b.click("Verify and dry run")
	b.sees("This is left out", "public/G/far.txt")
	b.click("The secret is lost: leave out what is encrypted")
	b.fill("Secret of the backup", secret)
	b.click("Verify and dry run")
	b.sees("The backup is intact", "Configurations 1")
	b.lacks("This is left out")

	choose("saved")
	b.sees("Configurations 0", "The backup is intact", "A restore would")
	require.Equal(t, "23456", switchOf(t, n).Value)
	b.check("settings-backup")
	b.click("Restore…")
	b.sees("This replaces the configurations", "Users, roles, tokens and keys stay as they are")
	require.False(t, b.offers("Restore"))
	b.sees("Type restore to confirm")
	b.click("Cancel")
	n.RequireTool(t, "namespace", "create", "prod", "--production")
	n.RequireTool(t, "namespace", "create", "old", "--production")
	b.click("Namespaces")
	b.click("More actions: old")
	b.click("Delete")
	require.False(t, b.offers("Delete"))
	b.fill("Type old to confirm", "old")
	b.click("Delete")
	b.sees("Deleted old")
	b.click("Backup")
	choose("saved")
	b.click("Restore…")
	b.fill("Type prod to confirm", "prod")
	b.click("Restore")
	b.sees("The backup is restored", "Preview undo")
	require.False(t, switchOf(t, n).Changed)

	b.click("Audit log")
	b.sees("Backup restored", "Switch changed "+name+" 10000 → 12345 anna", "Switch reset")
	b.choose("Kind", "Switch")
	b.lacks("Backup restored")

	// The routes of accounts answer an ended login with 403.
	n.RequireTool(t, "user", "logout", "anna")
	b.visit("settings?tab=users")
	b.until("the page asks for a login", func() bool { return b.offers("Password") })
	b.logIn("anna", password)
	b.sees("anna You admin Active")
}

func TestSettings_MonitorSeesNoChangingButton(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	n.RequireTool(t, "namespace", "create", "shop")
	n.RequireTool(t, "switch", "set", "pushCacheMillis", "12345", "--local")
	b := openAs(t, n, "monitor", "settings")
	for tab, text := range map[string]string{"namespaces": "Nearest limit", "switches": "Only on", "audit": "Switch set on one node", "users": "Nearest limit"} {
		b.visit("settings?tab=" + tab)
		b.sees(text)
		require.Zero(t, eval[int](b, "document.querySelectorAll('[data-writes]').length"), tab)
	}
	for _, tab := range []string{"Users", "Roles", "Tokens", "Backup"} {
		require.False(t, b.offers(tab), tab)
	}
}
