package appconfig_test

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
	"rollcall/naming"
)

func TestAppConfigExport_ThenApply_ChangesNothingAndCopiesEverything(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	sh.AddNamespaces("folder", "zip")
	all := map[[2]string]admintest.ConfigDetails{
		{"G", "app.yaml"}: {
			Content: "\ufeffa: 1\r\n", Type: "yaml", Description: "说明: 1", App: "shop", Tags: "a,b", Use: "u", Effect: "e",
			Schema: "s\n",
		},
		{"G", "APP.yaml"}: {Content: "a: [", Type: "text"},
		{"..", ".."}:      {Content: "cipher text", Type: "json", DataKey: "k=="},
	}
	for name, d := range all {
		require.NoError(t, admintest.Publish(t.Context(), node.Admin, naming.ServiceKey{Namespace: "public", Group: name[0], Name: name[1]}, d))
	}
	for namespace, name := range map[string]string{"folder": "out", "zip": "out.zip"} {
		parent := t.TempDir()
		target := filepath.Join(parent, name)
		s := exits(t, sh, 0, "export", target)
		require.Contains(t, s.Out, "exported 3 configurations")
		require.Contains(t, s.Notes, "encrypted 1")
		require.NoError(t, filepath.Walk(target, func(path string, info fs.FileInfo, err error) error {
			require.Zero(t, info.Mode().Perm()&0o077, path)
			return err
		}))
		entries, err := os.ReadDir(parent)
		require.NoError(t, err)
		require.Len(t, entries, 1)

		require.Equal(t, "namespace public: 3 unchanged\n", exits(t, sh, 0, "apply", target, "--prune").Out)
		require.Empty(t, exits(t, sh, 0, "diff", target, "--prune").Out)
		exits(t, sh, 0, "apply", target, "-n", namespace, "--force", "--from-namespace", "public")
		for name, want := range all {
			got, err := admintest.Read(t.Context(), node.Admin, naming.ServiceKey{Namespace: namespace, Group: name[0], Name: name[1]})
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}
}

func TestAppConfigExport_ReplacesOnlyWithForce(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := configDir(t, "G/a", "old", "G/mine", "x", "a.zip", "old")
	require.ErrorContains(t, exits(t, sh, 1, "export", t.TempDir()).Err, "has no configuration")
	exits(t, sh, 0, "apply", configDir(t, "G/a", "new", "G/b", "b"))
	require.ErrorContains(t, exits(t, sh, 1, "export", dir).Err, "--force")
	require.ErrorContains(t, exits(t, sh, 1, "export", filepath.Join(dir, "a.zip")).Err, "--force")
	require.NoError(t, os.Remove(filepath.Join(dir, "a.zip")))

	require.Empty(t, exits(t, sh, 0, "export", dir, "--force", "--name", "a").Notes)
	require.Contains(t, exits(t, sh, 0, "export", configDir(t, "mine", "1"), "--force").Notes, "mine is not from this export")
	content, err := os.ReadFile(filepath.Join(dir, "G/a"))
	require.NoError(t, err)
	require.Equal(t, "new", string(content))
	require.FileExists(t, filepath.Join(dir, "G/mine"))
	require.NoFileExists(t, filepath.Join(dir, "G/b"))
}

func TestAppConfigFiles_FaultyServers(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	files, parent := configDir(t, "a", "1"), t.TempDir()
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	for _, args := range [][]string{{"export", filepath.Join(parent, "out")}, {"apply", files}, {"diff", files}} {
		require.ErrorContains(t, exits(t, sh, 1, append(args, "--server", other.URL)...).Err, "is not a Rollcall node")
	}
	cut := clitest.MockNode(t, func(w http.ResponseWriter, r *http.Request) {
		answer := "PK\x03\x04"
		if r.URL.Query().Has("dryRun") {
			answer = "{}"
		}
		_, _ = w.Write([]byte(answer))
	})
	require.ErrorContains(t, exits(t, sh, 1, "export", filepath.Join(parent, "out.zip"), "--server", cut).Err, "was not written")
	require.ErrorContains(t, exits(t, sh, 1, "apply", files, "--server", cut).Err, "outcome unknown")
	entries, err := os.ReadDir(parent)
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestAppConfigApply_KeepsAttributesThatAreNotNamed(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	k := naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "a.txt"}
	require.NoError(t, admintest.Publish(t.Context(), node.Admin, k,
		admintest.ConfigDetails{Content: "1", Type: "json", Description: "d", App: "shop", Tags: "x"}))
	dir := configDir(t, "a.txt", "2", ".metadata.yml", "metadata: [{group: DEFAULT_GROUP, dataId: a.txt, desc: ''}]")
	require.Contains(t, exits(t, sh, 0, "apply", dir, "--dry-run").Out, "namespace public: 1 changed (dry run: nothing was written)\n")
	require.Equal(t, "1", exits(t, sh, 0, "get", "a.txt").Out)
	exits(t, sh, 0, "apply", dir, "--note", "why")
	got, err := node.Admin.ReadConfig(t.Context(), k)
	require.NoError(t, err)
	require.Equal(t, []string{"2", "json", "", "shop", "x", "why"}, []string{got.Content, got.Type, got.Description, got.App, got.Tags, got.Note})
}

func TestAppConfigApply_SyntaxErrors_NeedForce(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := configDir(t, "good", "1", "a.json", "{\n x", "b.xml", "<a>\n\n</b>")
	s := exits(t, sh, 1, "apply", dir)
	require.Regexp(t, `(?s)refused +DEFAULT_GROUP/a.json: .*line 2, column 2.*refused +DEFAULT_GROUP/b.xml: .*line 3`, s.Out)
	require.ErrorContains(t, s.Err, "nothing was written")
	exits(t, sh, 1, "get", "good")
	require.Contains(t, exits(t, sh, 0, "apply", dir, "--force").Out, "3 created")
}

func TestAppConfigApply_Prune(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	exits(t, sh, 0, "apply", configDir(t, "G/a", "1", "G/b", "1", "H/c", "1"))
	remaining := func() string { return exits(t, sh, 0, "list", "-o", "name").Out }
	dir := configDir(t, "G/a", "2", ".metadata.yml", "metadata: [{group: G, dataId: b}]")

	require.ErrorContains(t, exits(t, sh, 2, "apply", dir, "--prune").Err, "removes 2 configurations")
	require.ErrorContains(t, sh.OnTerminal().Input("n\n").Run("appconfig", "apply", dir, "--prune").Err, "not confirmed")
	require.ErrorContains(t, exits(t, sh, 1, "apply", t.TempDir(), "--prune", "--yes").Err, "no configuration")
	require.ErrorContains(t, exits(t, sh, 1, "apply", configDir(t, "G/a", "2", "G/x/b", "1"), "--prune", "--yes").Err, "G/x")
	require.ErrorContains(t, exits(t, sh, 1, "apply", configDir(t, "G/a", "2", "G/b", "\xff"), "--prune", "--yes").Err, "G/b is not UTF-8")
	require.Contains(t, exits(t, sh, 0, "apply", dir, "--prune", "--dry-run").Out, "removed  H/c")
	require.Equal(t, "a\nb\nc\n", remaining())
	require.Equal(t, "1", exits(t, sh, 0, "get", "a", "--group", "G").Out)

	require.NoError(t, sh.OnTerminal().Input("y\n").Run("appconfig", "apply", dir, "--prune", "--group", "G").Err)
	require.Equal(t, "a\nc\n", remaining())
}

func TestAppConfigApply_UnrecognizedEntry_PublishesTheRestAndFails(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := configDir(t, "G/a", "1", "G/x/b", "1")
	s := exits(t, sh, 1, "apply", dir)
	require.Contains(t, s.Out, "created  G/a")
	require.Contains(t, s.Notes, "G/x is left out")
	exits(t, sh, 1, "diff", dir)
	for _, source := range []string{dir, "export.zip"} {
		require.ErrorContains(t, exits(t, sh, 2, "import", source).Err, "rollcall appconfig apply "+source)
	}
}

func TestAppConfigDiff(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("test")
	exits(t, sh, 0, "apply", configDir(t, "a", "1\n", "gone", "g\n", "same", "s\n"))
	dir := configDir(t, "a", "2\x1b[0m\r\n", "new", "n\n", "same", "s\n", ".metadata.yml",
		"metadata: [{group: DEFAULT_GROUP, dataId: same, desc: d, use: u}]")
	const change = "@@ -1 +1 @@\n-1\n+2\x1b[0m\r\n"
	require.Equal(t, "--- public/DEFAULT_GROUP/a\n+++ a\n"+change+"--- /dev/null\n+++ new\n@@ -0,0 +1 @@\n+n\n"+
		"DEFAULT_GROUP/same: desc changes from \"\" to \"d\"\nDEFAULT_GROUP/same: use changes from \"\" to \"u\"\n", exits(t, sh, 3, "diff", dir).Out)
	require.Equal(t, "a changed\ngone removed\nnew added\nsame changed\n",
		exits(t, sh, 3, "diff", dir, "--prune", "--jq", `.[] | .dataId + " " + .change`).Out)
	shown := sh
	shown.Env.Terminals.Out = true
	require.Contains(t, shown.Run("appconfig", "diff", dir).Out, `+2\u001b[0m\r`+"\n")

	require.Contains(t, exits(t, sh, 3, "diff", "a", filepath.Join(dir, "a")).Out, change)
	require.NoError(t, sh.Input("1\n").Run("appconfig", "diff", "a", "-").Err)

	exits(t, sh, 0, "apply", dir, "-n", "test")
	require.Equal(t, "a\ngone\nnew\nsame\n", exits(t, sh, 3, "diff", "--to-namespace", "test", "-o", "name").Out)
	require.Equal(t, "--- public/DEFAULT_GROUP/a\n+++ test/DEFAULT_GROUP/a\n"+change, exits(t, sh, 3, "diff", "a", "--to-namespace", "test").Out)
	exits(t, sh, 1, "diff", "none", "--to-namespace", "test")

	exits(t, sh, 0, "apply", dir)
	require.Equal(t, "--- public/DEFAULT_GROUP/a (version 1)\n+++ public/DEFAULT_GROUP/a\n"+change,
		exits(t, sh, 3, "diff", "a", "--from-number", "1").Out)
	require.Empty(t, exits(t, sh, 0, "diff", "a", "--from-number", "2", "--to-number", "2", "-o", "name").Out)
	exits(t, sh, 1, "diff", "a", "--from-number", "9")
	exits(t, sh, 1, "diff", filepath.Join(dir, "none"))
	for _, args := range [][]string{{}, {"a", "--to-number", "1"}, {"a", "b", "--prune"}, {"--to-namespace", "public"}, {"--from-number", "1"}} {
		exits(t, sh, 2, append([]string{"diff"}, args...)...)
	}
}
