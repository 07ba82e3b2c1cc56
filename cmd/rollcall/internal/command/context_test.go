package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/profile"
)

func TestContext_FlagThenVariableThenContext(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	resolved := func(args ...string) [2]string {
		c, _, err := newRoot().Find([]string{"appconfig", "list"})
		require.NoError(t, err)
		require.NoError(t, c.ParseFlags(args))
		options := cli.ToolOf(c)
		require.NoError(t, options.Check())
		return [2]string{options.Server, options.Namespace}
	}
	require.NoError(t, piped(t, "context", "add", "a", "--server", "a1, a2", "-n", "test").err)
	require.NoError(t, piped(t, "context", "add", "b", "--server", "b1").err)
	require.ErrorContains(t, piped(t, "context", "add", "b", "--server", "b2").err, "--force")
	require.Equal(t, "a\nb\n", piped(t, "context", "list", "-o", "name").out)
	require.Equal(t, [2]string{"a1", "test"}, resolved())
	require.Equal(t, [2]string{"b1", "public"}, resolved("--context", "b"))
	require.Equal(t, [2]string{cli.DefaultServer, "public"}, resolved("--context="))
	require.NoError(t, piped(t, "context", "use", "b").err)
	require.Equal(t, [2]string{"b1", "public"}, resolved())
	t.Setenv("ROLLCALL_CONTEXT", "a")
	require.Equal(t, [2]string{"a1", "test"}, resolved())
	t.Setenv("ROLLCALL_SERVER", "v")
	t.Setenv("ROLLCALL_NAMESPACE", "vn")
	require.Equal(t, [2]string{"v", "vn"}, resolved())
	require.Equal(t, [2]string{"f", "fn"}, resolved("--server", "f", "-n", "fn"))
	require.NoError(t, piped(t, "context", "delete", "a").err)
	require.ErrorContains(t, piped(t, "node", "list").err, `there is no context "a"`)
}

func TestContext_KeepsItsOwnLogin(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	n, _, password := startGuarded(t)
	for _, name := range []string{"admin", "guest"} {
		require.NoError(t, piped(t, "context", "add", name, "--server", stoppedServer()+","+n.HTTPAddr()).err)
	}
	require.NoError(t, piped(t, "login", "anna", "--password-file", password).err)
	require.NoError(t, piped(t, "user", "list").err)
	require.NoError(t, piped(t, "user", "list", "--server", n.HTTPAddr()).err)
	require.Error(t, piped(t, "user", "list", "--context", "guest").err)
	require.Contains(t, piped(t, "context", "list").out, "ends in 4h")
	require.NoError(t, piped(t, "context", "delete", "admin").err)
	require.Empty(t, profile.UserStore().Logins())
}

func TestContext_FaultyFile_IsNamedAndKept(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	path, err := profile.UserStore().Path(profile.ContextsFile)
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	for _, text := range []string{"contexts:\n  a:\n    sever: x\n", "contexts: [", "current: a\n---\ncurrent: b\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		require.ErrorContains(t, piped(t, "context", "add", "b", "--server", "b1").err, path)
		kept, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, string(kept))
	}
}

func TestNamespace_OfTheVariable_AppliesToServicesAndInstances(t *testing.T) {
	startNodeForLines(t)
	executeLine(t, "instance register db 127.0.0.1:1 --metadata in=public", 0, "")
	t.Setenv("ROLLCALL_NAMESPACE", "shop")
	executeLine(t, "instance register db 127.0.0.1:1 --metadata in=shop", 0, "")
	executeLine(t, "instance list db -n shop -o wide", 0, "in=shop")
	executeLine(t, "instance list db -o wide", 0, "in=shop")
	executeLine(t, "service get db -o json", 0, `"shop"`)
	executeLine(t, "instance drain 127.0.0.1 --dry-run --jq [.items[].namespace]|add", 0, "shop")
	for _, line := range []string{"service list", "explain 127.0.0.1", "audit", "events", "checks"} {
		require.NotContains(t, executeLine(t, line+" -o json", 0, ""), `"public"`, line)
	}
	executeLine(t, "instance deregister db 127.0.0.1:1", 0, "")
	executeLine(t, "instance list db -n public -o wide", 0, "in=public")

	t.Setenv("ROLLCALL_NAMESPACE", "")
	require.Contains(t, piped(t, "instance", "list", "db").errs, "ROLLCALL_NAMESPACE is empty")
}
