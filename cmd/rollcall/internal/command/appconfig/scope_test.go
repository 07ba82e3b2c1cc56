package appconfig_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestAppConfig_NamesItsScope(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("shop")
	const where, flags = "in group G of namespace shop", " -n shop --group G"
	for _, x := range []struct {
		line string
		code int
		want string
	}{
		{"appconfig get a", 1, "appconfig list -n shop"},
		{"appconfig get a", 1, "appconfig list -A --name a"},
		{"appconfig remove a", 1, "appconfig list -n shop"},
		{"appconfig set a", 0, "published a " + where},
		{"appconfig set a", 0, "nothing changed: a " + where},
		{"appconfig gray list a", 0, where + " has no gray release"},
		{"appconfig gray list", 0, "group G of namespace shop has no gray release"},
		{"appconfig gray stop a", 1, "gray set a" + flags},
		{"appconfig gray set a --tag x", 0, where},
		{"appconfig gray promote a", 0, where},
		{"appconfig gray set b --tag x", 0, "gray stop b" + flags},
		{"appconfig rollback a --to 99", 1, "history a" + flags},
		{"appconfig get a --number 99", 1, "history a" + flags},
		{"appconfig search nowhere --name a*", 1, where + " whose data id matches a*"},
		{"appconfig listeners a", 0, where + " has no listeners"},
		{"appconfig listeners --address 127.0.0.9", 0, where},
		{"appconfig import dump.sql", 2, "apply dump.sql" + flags},
		{"audit --data-id nosuch", 0, where},
		{"events --data-id nosuch", 0, where},
		{"appconfig set a --tags x --tags y,z", 0, where},
		{"appconfig list --tag x -o wide", 0, "x,y,z"},
		{"appconfig remove a", 0, "removed a " + where},
	} {
		expect(sh, x.line+flags, x.code, x.want)
	}

	sh = sh.With("ROLLCALL_NAMESPACE", "shop")
	out := requireSet(t, sh, "1", "c", "-n", "", "--group", "")
	require.Contains(t, out, "warning: --namespace is empty")
	require.Contains(t, out, "warning: --group is empty")
	require.Contains(t, out, "published c in group DEFAULT_GROUP of namespace public")
	requireSet(t, sh, "1", "d", "--group", "G")
	require.Equal(t, "d\n", sh.Run("appconfig", "list", "--group", "", "-o", "name").Out)
}

func TestAppConfig_NameOfANamespace_IsNoNewID(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	expect(sh, "namespace create 8f2a --name prod", 0, "")
	for _, line := range []string{
		"set a", "set a --dry-run", "remove a", "rollback a", "gray set a --tag x", "gray promote a", "gray stop a",
		"syntax refuse", "apply " + configDir(t, "a", "1"), "import " + node.HTTPAddr(),
	} {
		expect(sh, "appconfig "+line+" -n prod", 1, "prod is the display name of the namespace 8f2a")
	}
	expect(sh, "appconfig set a -n 8F2A", 1, "only in letter case: use -n 8f2a")
	expect(sh, "appconfig set a -n Public", 1, "use -n public")
	require.Equal(t, "8f2a\npublic\n", sh.Run("namespace", "list", "-o", "name").Out)

	token := func(user string, rules ...string) string {
		for _, rule := range rules {
			expect(sh, "role allow "+user+" "+rule, 0, "")
		}
		s := sh.Run("token", "add", user, "--role", user)
		require.NoError(t, s.Err)
		return strings.TrimSpace(s.Out)
	}
	stranger, blind := token("stranger", "rw prod:*:*"), token("blind", "w prod:*:*", "r 8f2a:*:*")
	sh = sh.With("ROLLCALL_TOKEN", stranger)
	require.NotContains(t, requireSet(t, sh, "1", "a", "-n", "prod", "--create-namespace"), "8f2a")
	for _, caller := range []string{blind, node.Token} { // the id is in use now
		sh = sh.With("ROLLCALL_TOKEN", caller)
		require.Contains(t, requireSet(t, sh, "1", "a", "-n", "prod"), "warning: prod is the display name")
	}
	expect(sh, "namespace create prod", 0, "")
	require.NotContains(t, requireSet(t, sh, "2", "a", "-n", "prod"), "warning")
}

func TestAppConfig_MistakesInWrites_CallNoServer(t *testing.T) {
	t.Parallel()
	sh := withoutServer(t)
	for line, want := range map[string]string{
		"set a --keep-content":                    "add --type, --description, --app, --tags, --data-key or --secret",
		"set a file --keep-content --app shop":    "leave out the flag or file",
		"import 127.0.0.1 --password-file secret": "needs --username",
	} {
		expect(sh, "appconfig "+line+" -n shop", 2, want)
	}
}
