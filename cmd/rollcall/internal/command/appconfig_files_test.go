package command

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
	"rollcall/server"
)

// serveConfigFiles starts a server that commands call, and returns a client of it.
func serveConfigFiles(t *testing.T, edits ...func(*server.Config)) *client.Admin {
	t.Helper()
	address := startServer(t, edits...)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("ROLLCALL_SERVER", address)
	cl, err := client.NewAdmin(address, "", "test")
	require.NoError(t, err)
	return cl
}

// appconfigExits runs a subcommand of appconfig and checks its exit code.
func appconfigExits(t *testing.T, code int, args ...string) cliOutcome {
	t.Helper()
	s := piped(t, append([]string{"appconfig"}, args...)...)
	require.Equal(t, code, cli.ExitCode(s.err), "%v\n%s%s", s.err, s.out, s.errs)
	return s
}

func TestAppConfigExport_ThenApply_ChangesNothingAndCopiesEverything(t *testing.T) {
	cl := serveConfigFiles(t)
	all := map[[2]string]client.ConfigDetails{
		{"G", "app.yaml"}: {Content: "\ufeffa: 1\r\n", Type: "yaml", Description: "说明: 1", App: "shop", Tags: "a,b", Use: "u", Effect: "e", Schema: "s\n"},
		{"G", "APP.yaml"}: {Content: "a: [", Type: "text"},
		{"..", ".."}:      {Content: "cipher text", Type: "json", DataKey: "k=="},
	}
	for name, d := range all {
		require.NoError(t, cl.PublishConfig(t.Context(), naming.ServiceKey{Namespace: "public", Group: name[0], Name: name[1]}, d))
	}
	for namespace, name := range map[string]string{"folder": "out", "zip": "out.zip"} {
		parent := t.TempDir()
		target := filepath.Join(parent, name)
		s := appconfigExits(t, 0, "export", target)
		require.Contains(t, s.out, "exported 3 configurations")
		require.Contains(t, s.errs, "encrypted 1")
		require.NoError(t, filepath.Walk(target, func(path string, info fs.FileInfo, err error) error {
			require.Zero(t, info.Mode().Perm()&0o077, path)
			return err
		}))
		entries, err := os.ReadDir(parent)
		require.NoError(t, err)
		require.Len(t, entries, 1)

		require.Equal(t, "namespace public: 3 unchanged\n", appconfigExits(t, 0, "apply", target, "--prune").out)
		require.Empty(t, appconfigExits(t, 0, "diff", target, "--prune").out)
		appconfigExits(t, 0, "apply", target, "-n", namespace, "--force")
		for name, want := range all {
			got, err := cl.ConfigDetails(t.Context(), naming.ServiceKey{Namespace: namespace, Group: name[0], Name: name[1]})
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}
}

func TestAppConfigExport_ReplacesOnlyWithForce(t *testing.T) {
	serveConfigFiles(t)
	dir := configFolder(t, "G/a", "old", "G/mine", "x", "a.zip", "old")
	require.ErrorContains(t, appconfigExits(t, 1, "export", t.TempDir()).err, "has no configuration")
	appconfigExits(t, 0, "apply", configFolder(t, "G/a", "new", "G/b", "b"))
	require.ErrorContains(t, appconfigExits(t, 1, "export", dir).err, "--force")
	require.ErrorContains(t, appconfigExits(t, 1, "export", filepath.Join(dir, "a.zip")).err, "--force")
	require.NoError(t, os.Remove(filepath.Join(dir, "a.zip")))

	require.Contains(t, appconfigExits(t, 0, "export", dir, "--force", "--name", "a").errs, "mine is not from this export")
	content, err := os.ReadFile(filepath.Join(dir, "G/a"))
	require.NoError(t, err)
	require.Equal(t, "new", string(content))
	require.FileExists(t, filepath.Join(dir, "G/mine"))
	require.NoFileExists(t, filepath.Join(dir, "G/b"))
}

func TestAppConfigFiles_FaultyServers(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	files, parent := configFolder(t, "a", "1"), t.TempDir()
	old := httptest.NewServer(http.NotFoundHandler())
	defer old.Close()
	for _, args := range [][]string{{"export", filepath.Join(parent, "out")}, {"apply", files}, {"diff", files}} {
		require.ErrorContains(t, appconfigExits(t, 1, append(args, "--server", old.URL)...).err, "too old")
	}
	cut := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := "PK\x03\x04"
		if r.URL.Query().Has("dryRun") {
			answer = "{}"
		}
		_, _ = w.Write([]byte(answer))
	}))
	defer cut.Close()
	require.ErrorContains(t, appconfigExits(t, 1, "export", filepath.Join(parent, "out.zip"), "--server", cut.URL).err, "was not written")
	require.ErrorContains(t, appconfigExits(t, 1, "apply", files, "--server", cut.URL).err, "outcome unknown")
	entries, err := os.ReadDir(parent)
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestAppConfigApply_KeepsAttributesThatAreNotNamed(t *testing.T) {
	cl := serveConfigFiles(t)
	k := naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "a.txt"}
	require.NoError(t, cl.PublishConfig(t.Context(), k, client.ConfigDetails{Content: "1", Type: "json", Description: "d", App: "shop", Tags: "x"}))
	dir := configFolder(t, "a.txt", "2", ".metadata.yml", "metadata: [{group: DEFAULT_GROUP, dataId: a.txt, desc: ''}]")
	require.Contains(t, appconfigExits(t, 0, "apply", dir, "--dry-run").out, "namespace public: 1 changed (dry run: nothing was written)\n")
	require.Equal(t, "1", appconfigExits(t, 0, "get", "a.txt").out)
	appconfigExits(t, 0, "apply", dir, "--note", "why")
	got, err := cl.ReadConfig(t.Context(), k)
	require.NoError(t, err)
	require.Equal(t, []string{"2", "json", "", "shop", "x", "why"}, []string{got.Content, got.Type, got.Description, got.App, got.Tags, got.Note})
}

func TestAppConfigApply_SyntaxErrors_NeedForce(t *testing.T) {
	serveConfigFiles(t)
	dir := configFolder(t, "good", "1", "a.json", "{\n x", "b.xml", "<a>\n\n</b>")
	s := appconfigExits(t, 1, "apply", dir)
	require.Regexp(t, `(?s)refused +DEFAULT_GROUP/a.json: .*line 2, column 2.*refused +DEFAULT_GROUP/b.xml: .*line 3`, s.out)
	require.ErrorContains(t, s.err, "nothing was written")
	appconfigExits(t, 1, "get", "good")
	require.Contains(t, appconfigExits(t, 0, "apply", dir, "--force").out, "3 created")
}

func TestAppConfigApply_Prune(t *testing.T) {
	serveConfigFiles(t)
	appconfigExits(t, 0, "apply", configFolder(t, "G/a", "1", "G/b", "1", "H/c", "1"))
	remaining := func() string { return appconfigExits(t, 0, "list", "-o", "name").out }
	dir := configFolder(t, "G/a", "2", ".metadata.yml", "metadata: [{group: G, dataId: b}]")

	require.ErrorContains(t, appconfigExits(t, 2, "apply", dir, "--prune").err, "removes 2 configurations")
	require.ErrorContains(t, typed(t, cli.Terminals{true, true, true}, "n\n", "appconfig", "apply", dir, "--prune").err, "not confirmed")
	require.ErrorContains(t, appconfigExits(t, 1, "apply", t.TempDir(), "--prune", "--yes").err, "no configuration")
	require.ErrorContains(t, appconfigExits(t, 1, "apply", configFolder(t, "G/a", "2", "G/x/b", "1"), "--prune", "--yes").err, "G/x")
	require.ErrorContains(t, appconfigExits(t, 1, "apply", configFolder(t, "G/a", "2", "G/b", "\xff"), "--prune", "--yes").err, "G/b is not UTF-8")
	require.Contains(t, appconfigExits(t, 0, "apply", dir, "--prune", "--dry-run").out, "removed  H/c")
	require.Equal(t, "a\nb\nc\n", remaining())
	require.Equal(t, "1", appconfigExits(t, 0, "get", "a", "--group", "G").out)

	require.NoError(t, typed(t, cli.Terminals{true, true, true}, "y\n", "appconfig", "apply", dir, "--prune", "--group", "G").err)
	require.Equal(t, "a\nc\n", remaining())
}

func TestAppConfigApply_UnrecognizedEntry_PublishesTheRestAndFails(t *testing.T) {
	serveConfigFiles(t)
	dir := configFolder(t, "G/a", "1", "G/x/b", "1")
	s := appconfigExits(t, 1, "apply", dir)
	require.Contains(t, s.out, "created  G/a")
	require.Contains(t, s.errs, "G/x is left out")
	appconfigExits(t, 1, "diff", dir)
	for _, source := range []string{dir, "export.zip"} {
		require.ErrorContains(t, appconfigExits(t, 2, "import", source).err, "rollcall appconfig apply "+source)
	}
}

func TestAppConfigDiff(t *testing.T) {
	serveConfigFiles(t)
	appconfigExits(t, 0, "apply", configFolder(t, "a", "1\n", "gone", "g\n", "same", "s\n"))
	dir := configFolder(t, "a", "2\x1b[0m\r\n", "new", "n\n", "same", "s\n", ".metadata.yml", "metadata: [{group: DEFAULT_GROUP, dataId: same, desc: d, use: u}]")
	const change = "@@ -1 +1 @@\n-1\n+2\x1b[0m\r\n"
	require.Equal(t, "--- public/DEFAULT_GROUP/a\n+++ a\n"+change+"--- /dev/null\n+++ new\n@@ -0,0 +1 @@\n+n\n"+
		"DEFAULT_GROUP/same: desc changes from \"\" to \"d\"\nDEFAULT_GROUP/same: use changes from \"\" to \"u\"\n", appconfigExits(t, 3, "diff", dir).out)
	require.Equal(t, "a changed\ngone removed\nnew added\nsame changed\n", appconfigExits(t, 3, "diff", dir, "--prune", "--jq", `.[] | .dataId + " " + .change`).out)
	require.Contains(t, typed(t, cli.Terminals{Out: true}, "", "appconfig", "diff", dir).out, `+2\u001b[0m\r`+"\n")

	require.Contains(t, appconfigExits(t, 3, "diff", "a", filepath.Join(dir, "a")).out, change)
	require.NoError(t, typed(t, cli.Terminals{}, "1\n", "appconfig", "diff", "a", "-").err)

	appconfigExits(t, 0, "apply", dir, "-n", "test")
	require.Equal(t, "a\ngone\nnew\nsame\n", appconfigExits(t, 3, "diff", "--to-namespace", "test", "-o", "name").out)
	require.Equal(t, "--- public/DEFAULT_GROUP/a\n+++ test/DEFAULT_GROUP/a\n"+change, appconfigExits(t, 3, "diff", "a", "--to-namespace", "test").out)
	appconfigExits(t, 1, "diff", "none", "--to-namespace", "test")

	appconfigExits(t, 0, "apply", dir)
	require.Equal(t, "--- public/DEFAULT_GROUP/a (version 1)\n+++ public/DEFAULT_GROUP/a\n"+change, appconfigExits(t, 3, "diff", "a", "--from-number", "1").out)
	require.Empty(t, appconfigExits(t, 0, "diff", "a", "--from-number", "2", "--to-number", "2", "-o", "name").out)
	appconfigExits(t, 1, "diff", "a", "--from-number", "9")
	appconfigExits(t, 1, "diff", filepath.Join(dir, "none"))
	for _, args := range [][]string{{}, {"a", "--to-number", "1"}, {"a", "b", "--prune"}, {"--to-namespace", "public"}, {"--from-number", "1"}} {
		appconfigExits(t, 2, append([]string{"diff"}, args...)...)
	}
}
