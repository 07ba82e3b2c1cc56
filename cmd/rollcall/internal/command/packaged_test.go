package command_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func TestDataDir_WithoutAnother_IsThatOfThePackage(t *testing.T) {
	t.Chdir(t.TempDir())
	_, n := clitest.Start(t)
	require.NoError(t, os.WriteFile("package.yaml", []byte("data-dir: "+n.DataDir+"\n"), 0o600))
	sh := clitest.New(t)
	sh.Env.PackageConfig = "package.yaml"
	sh.Expect("user list", 0, clitest.User)
	sh.Expect("user list --server "+n.HTTPAddr()+" --data-dir "+t.TempDir(), 1, "rollcall login")

	require.NoError(t, os.Mkdir(server.DefaultConfig().DataDir, 0o700))
	require.NotContains(t, sh.Expect("user list --server "+n.HTTPAddr(), 1, "rollcall login"), "sudo")
}
