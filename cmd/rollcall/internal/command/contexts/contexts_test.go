package contexts_test

import (
	"os"
	"path/filepath"
	"testing"

	"rollcall/internal/account"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestContext_FlagThenVariableThenContext(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	resolved := func(args ...string) (options [2]string) {
		tool := cli.NewTool(&sh.Env)
		c := tool.Top(cli.Spec{Name: "show", Run: func(*cobra.Command, []string) error {
			options = [2]string{tool.Server, tool.Namespace}
			return nil
		}})
		c.SetArgs(append([]string{}, args...))
		require.NoError(t, c.Execute())
		return options
	}
	sh.OK("context", "add", "a", "--server", "a1, a2", "-n", "test")
	sh.OK("context", "add", "b", "--server", "b1")
	require.ErrorContains(t, sh.Run("context", "add", "b", "--server", "b2").Err, "--force")
	require.Equal(t, "a\nb\n", sh.Run("context", "list", "-o", "name").Out)
	require.Equal(t, [2]string{"a1", "test"}, resolved())
	require.Equal(t, [2]string{"b1", "public"}, resolved("--context", "b"))
	require.Equal(t, [2]string{"127.0.0.1:8848", "public"}, resolved("--context="))
	sh.OK("context", "use", "b")
	require.Equal(t, [2]string{"b1", "public"}, resolved())
	sh = sh.With("ROLLCALL_CONTEXT", "a")
	require.Equal(t, [2]string{"a1", "test"}, resolved())
	sh = sh.With("ROLLCALL_SERVER", "v")
	sh = sh.With("ROLLCALL_NAMESPACE", "vn")
	require.Equal(t, [2]string{"v", "vn"}, resolved())
	require.Equal(t, [2]string{"f", "fn"}, resolved("--server", "f", "-n", "fn"))
	sh.OK("context", "delete", "a")
	require.ErrorContains(t, sh.Run("node", "list").Err, `there is no context "a"`)
}

func TestContext_KeepsItsOwnLogin(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	_, n := clitest.Start(t)
	require.NoError(t, n.Admin.AddUser(t.Context(), "anna", "correct horse battery", "", []string{account.RoleAdmin}, false))
	for _, name := range []string{"admin", "guest"} {
		sh.OK("context", "add", name, "--server", clitest.StoppedServer()+","+n.HTTPAddr())
	}
	sh.Input("correct horse battery").OK("login", "anna", "--password-file", "-")
	sh.OK("user", "list")
	sh.OK("user", "list", "--server", n.HTTPAddr())
	require.Error(t, sh.Run("user", "list", "--context", "guest").Err)
	require.Contains(t, sh.Run("context", "list").Out, "ends in 4h")
	sh.OK("context", "delete", "admin")
	require.Empty(t, sh.Env.Profiles.Logins())
}

func TestContext_FaultyFile_IsNamedAndKept(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	path, err := sh.Env.Profiles.Path("contexts.yaml")
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	for _, text := range []string{"contexts:\n  a:\n    sever: x\n", "contexts: [", "current: a\n---\ncurrent: b\n"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		require.ErrorContains(t, sh.Run("context", "add", "b", "--server", "b1").Err, path)
		kept, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, string(kept))
	}
}

func TestContext_IsSavedThroughALink(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	link, err := sh.Env.Profiles.Path("contexts.yaml")
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "dotfile")
	require.NoError(t, os.MkdirAll(filepath.Dir(link), 0o700))
	require.NoError(t, os.Symlink(file, link))
	sh.OK("context", "add", "prod", "--server", "n1")
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Contains(t, string(content), "prod")
}
