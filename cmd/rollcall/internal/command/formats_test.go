package command_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/server"
)

func TestFormats_ContextsAndExportOfRelease060_AreRead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const archive = "../../../../server/testdata/releases/3fa0bae3.tar.gz"
	out, err := exec.CommandContext(t.Context(), "tar", "-xzmof", archive, "-C", dir).CombinedOutput()
	require.NoError(t, err, "%s", out)

	sh := clitest.New(t)
	sh.Env.Profiles = profile.StoreIn(filepath.Join(dir, "cli", "rollcall"))
	require.Equal(t, []string{"local", "prod"}, strings.Fields(sh.OK("context", "list", "-o", "name")))
	require.Contains(t, sh.OK("context", "list"), "https://127.0.0.1:8858,https://127.0.0.1:8868")

	data := filepath.Join(dir, "standalone-15")
	clitest.StartWithoutUsers(t, func(cfg *server.Config) { cfg.DataDir, cfg.CheckDeny = data, "0.0.0.0/0" })
	for _, namespace := range []string{"public", "shop"} { // a difference has the exit code 3
		sh.OK("appconfig", "diff", filepath.Join(dir, "export", namespace), "-n", namespace, "--data-dir", data)
	}
}
