package command

import (
	"bytes"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server"
)

func TestDataDir_WithoutAnother_IsThatOfThePackage(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Chdir(t.TempDir())
	n, dataDir, _ := startGuarded(t)
	require.NoError(t, os.WriteFile("package.yaml", []byte("data-dir: "+dataDir+"\n"), 0o600))
	users := func(args ...string) (string, error) {
		var out bytes.Buffer
		env := processEnv()
		env.PackageConfig = "package.yaml"
		root := New(env)
		root.SetOut(&out)
		root.SetArgs(append([]string{"user", "list"}, args...))
		err := cli.Execute(t.Context(), root)
		return out.String(), err
	}

	out, err := users()
	require.NoError(t, err)
	require.Contains(t, out, "anna")

	_, err = users("--server", n.HTTPAddr(), "--data-dir", t.TempDir())
	require.ErrorContains(t, err, "rollcall login")
	require.NoError(t, os.Mkdir(server.DefaultConfig().DataDir, 0o700))
	_, err = users("--server", n.HTTPAddr())
	require.ErrorContains(t, err, "rollcall login")
	require.NotContains(t, err.Error(), "sudo")
}
