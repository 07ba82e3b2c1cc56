package command

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestAppConfig_NamesItsScope(t *testing.T) {
	startNodeForLines(t)
	const where, flags = "in group G of namespace shop", " -n shop --group G"
	for _, x := range []struct {
		line string
		code int
		want string
	}{
		{"appconfig get a", 1, "appconfig list -n shop"},
		{"appconfig remove a", 1, "appconfig list -n shop"},
		{"appconfig set a", 0, "published a " + where},
		{"appconfig set a", 0, "nothing changed: a " + where},
		{"appconfig history a", 0, where + " has no previous version"},
		{"appconfig gray list a", 0, where + " has no gray release"},
		{"appconfig gray list", 0, "group G of namespace shop has no gray release"},
		{"appconfig gray stop a", 1, "gray set a" + flags},
		{"appconfig gray set a --tag x", 0, where},
		{"appconfig gray promote a", 0, where},
		{"appconfig gray set b --tag x", 0, "gray stop b" + flags},
		{"appconfig restore a --number 99", 1, "history a" + flags},
		{"appconfig restore a 99", 1, "history a" + flags},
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
		executeLine(t, x.line+flags, x.code, x.want)
	}

	t.Setenv("ROLLCALL_NAMESPACE", "shop")
	out := requireSet(t, "1", "c", "-n", "", "--group", "")
	require.Contains(t, out, "warning: --namespace is empty")
	require.Contains(t, out, "warning: --group is empty")
	require.Contains(t, out, "published c in group DEFAULT_GROUP of namespace public")
	requireSet(t, "1", "d", "--group", "G")
	require.Equal(t, "d\n", piped(t, "appconfig", "list", "--group", "", "-o", "name").out)
}

func TestAppConfig_NameOfANamespace_IsNoNewID(t *testing.T) {
	to := startImportTarget(t)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("ROLLCALL_SERVER", to.addr)
	t.Setenv("ROLLCALL_TOKEN", to.token)
	executeLine(t, "namespace create 8f2a --name prod", 0, "")
	for _, line := range []string{
		"set a", "set a --dry-run", "remove a", "rollback a", "restore a 1", "gray set a --tag x", "gray promote a", "gray stop a",
		"syntax refuse", "apply " + configFolder(t, "a", "1"), "import " + to.addr,
	} {
		executeLine(t, "appconfig "+line+" -n prod", 1, "prod is the display name of the namespace 8f2a")
	}
	executeLine(t, "appconfig set a -n 8F2A", 1, "only in letter case: use -n 8f2a")
	executeLine(t, "appconfig set a -n Public", 1, "use -n public")
	require.Equal(t, "8f2a\npublic\n", piped(t, "namespace", "list", "-o", "name").out)

	token := func(user string, rules ...string) string {
		for _, rule := range rules {
			executeLine(t, "role allow "+user+" "+rule, 0, "")
		}
		s := piped(t, "token", "add", user, "--role", user)
		require.NoError(t, s.err)
		return strings.TrimSpace(s.out)
	}
	stranger, blind := token("stranger", "rw prod:*:*"), token("blind", "w prod:*:*", "r 8f2a:*:*")
	t.Setenv("ROLLCALL_TOKEN", stranger)
	require.NotContains(t, requireSet(t, "1", "a", "-n", "prod"), "8f2a")
	for _, caller := range []string{blind, to.token} { // the id is in use now
		t.Setenv("ROLLCALL_TOKEN", caller)
		require.Contains(t, requireSet(t, "1", "a", "-n", "prod"), "warning: prod is the display name")
	}
	executeLine(t, "namespace create prod", 0, "")
	require.NotContains(t, requireSet(t, "2", "a", "-n", "prod"), "warning")
}

func TestAppConfig_Rollback(t *testing.T) {
	cl, at := startNodeForLines(t)
	rollback := func(flags, want, content string) {
		t.Helper()
		executeLine(t, "appconfig rollback a "+flags, 0, want)
		require.Equal(t, content, piped(t, "appconfig", "get", "a").out)
	}
	requireSet(t, "v1", "a")
	executeLine(t, "appconfig rollback a", 1, "no previous version")
	requireSet(t, "v2", "a")
	executeLine(t, "appconfig gray set a --tag x", 0, "version 3")
	requireSet(t, "v4", "a")
	rollback("--dry-run", "would have rolled back a in group DEFAULT_GROUP of namespace public to version 2", "v4")
	rollback("--note why --wait", "to version 2, published as version 5", "v2")
	executeLine(t, "appconfig history a --all", 0, "why")
	executeLine(t, "appconfig rollback a --if-number 4", 1, "is not at version 4")
	rollback("--if-number 5", "to version 1, published as version 6", "v1")
	executeLine(t, "appconfig rollback a", 1, "no previous version")
	executeLine(t, "appconfig rollback a --to 3", 1, "gray release")
	executeLine(t, "appconfig rollback a --to 0", 1, "no version 0")
	rollback("--to 4 --jq [.origin,.number]|add", "11", "v4")
	rollback("--to 4", "nothing changed", "v4")
	executeLine(t, "appconfig remove a", 0, "")
	executeLine(t, "appconfig rollback a --to 8", 1, "marks a removal")
	rollback("", "to version 7, published as version 9", "v4")
	rollback("", "to version 2", "v2")

	out := executeLine(t, "appconfig restore a 1", 0, "to version 9, published as version 11")
	require.Contains(t, out, "rollcall appconfig rollback a -n public --to")
	require.NotContains(t, piped(t, "appconfig", "--help").out, "restore")

	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: at})
	racing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/restore") {
			_ = cl.SetConfig(r.Context(), configNamed("a"), "theirs", "", "") // the content is checked below
		}
		node.ServeHTTP(w, r)
	}))
	defer racing.Close()
	executeLine(t, "appconfig rollback a --server "+racing.URL, 1, "it has version 12")
	require.Equal(t, "theirs", piped(t, "appconfig", "get", "a").out)
	requireSet(t, "v1", "same")
	executeLine(t, "appconfig set same --keep-content --description d", 0, "")
	require.Contains(t, piped(t, "appconfig", "rollback", "same").errs, "the content stays the same")
}

func TestConfigImport_Follow_CatchesUpOnlyWithItsOwnCopies(t *testing.T) {
	t.Parallel()
	to, ctx := startImportTarget(t), t.Context()
	m := &mockNacos{configs: map[string]string{}}
	for _, id := range []string{"changed", "gone", "edited", "described", "deleted", "edited-and-gone"} {
		m.configs[id] = "1"
	}
	nacos := m.start(t)
	_, err := runImport(t, "secret", to.configArgs(nacos)...)
	require.NoError(t, err)
	_, err = runImport(t, "secret", to.configArgs((&mockNacos{configs: map[string]string{"foreign": "1"}}).start(t))...)
	require.NoError(t, err)
	for id, change := range map[string]api.ConfigChange{
		"edited": {Content: new("ours")}, "edited-and-gone": {Content: new("ours")}, "described": {Description: new("ours")},
	} {
		_, err = to.ChangeConfig(ctx, shopConfig(id), change)
		require.NoError(t, err)
	}
	require.NoError(t, to.RemoveConfig(ctx, shopConfig("deleted")))
	m.with(func() {
		m.configs = map[string]string{"changed": "2", "edited": "2", "described": "2", "deleted": "2", "foreign": "2", "blank": ""}
	})

	r := startImport(t, "secret", to.configArgs(nacos, "--follow")...)
	to.await(t, r, "changed", "2")
	to.await(t, r, "gone", "")
	m.with(func() { m.configs["changed"] = "3" })
	to.await(t, r, "changed", "3")
	r.stop()
	require.ErrorContains(t, <-r.ended, "configurations left out: 5")
	require.Contains(t, r.String(), "blank in group DEFAULT_GROUP is left out: it is empty")
	for id, want := range map[string]string{"edited": "ours", "edited-and-gone": "ours", "described": "1", "deleted": "", "foreign": "1"} {
		got, _ := to.Config(ctx, shopConfig(id))
		require.Equal(t, want, got, "%s: %s", id, r)
	}
}

func TestConfigImport_Follow_SourceThatLostEverything_RemovesNothing(t *testing.T) {
	t.Parallel()
	for _, restart := range []bool{false, true} {
		to := startImportTarget(t)
		m := &mockNacos{configs: map[string]string{"a": "1", "b": "1"}}
		args := to.configArgs(m.start(t), "--follow")
		r := startImport(t, "secret", args...)
		to.await(t, r, "a", "1")
		to.await(t, r, "b", "1")
		if restart {
			r.stop()
			require.NoError(t, <-r.ended)
		}
		m.with(func() { m.configs = map[string]string{"other": "1"} })
		if restart {
			r = startImport(t, "secret", args...)
		}
		to.await(t, r, "other", "1")
		m.with(func() { m.configs = map[string]string{} })
		to.await(t, r, "other", "")
		to.await(t, r, "a", "1")
		m.with(func() { m.configs = map[string]string{"a": "2", "b": "2"} })
		to.await(t, r, "a", "2")
		r.stop()
		require.NoError(t, <-r.ended)
		require.Contains(t, r.String(), "may have lost its data")
		require.Contains(t, r.String(), "removed other in group DEFAULT_GROUP of namespace shop")
	}
}
