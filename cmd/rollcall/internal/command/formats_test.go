package command_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/server"
)

// The commits of the releases whose fixtures have files of the command line.
const (
	release060 = "3fa0bae3"
	release070 = "ac904b98"
)

// unpackRelease returns a directory with a copy of the fixture of a release.
func unpackRelease(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	archive := "../../../../server/testdata/releases/" + commit + ".tar.gz"
	out, err := exec.CommandContext(t.Context(), "tar", "-xzmof", archive, "-C", dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return dir
}

// startRelease starts the standalone node of an unpacked fixture, without health checks. It returns a shell whose
// commands call it with the token that the release has saved for the context local.
func startRelease(t *testing.T, dir string) clitest.Shell {
	t.Helper()
	n := clitest.StartWithoutUsers(t, clitest.WithSDKPorts(t), func(cfg *server.Config) {
		cfg.DataDir = filepath.Join(dir, "standalone-15")
		cfg.CheckDeny = "0.0.0.0/0"
		cfg.AppConfigVersionAge = century
		cfg.TokenTTL = century
	})
	login := savedProfiles(dir).Logins()[profile.LoginKey("local", "127.0.0.1:8848")]
	require.NotEmpty(t, login.Token)
	if time.Until(login.Ends) < time.Hour {
		login.Token = server.OperatorToken(n.DataDir, n.HTTPAddr())
	}
	return clitest.New(t).With("ROLLCALL_SERVER", n.HTTPAddr()).With("ROLLCALL_TOKEN", login.Token)
}

// century keeps the previous versions and the replaced token keys of a fixture, whatever the date.
const century = 100 * 365 * 24 * time.Hour

func savedProfiles(dir string) profile.Store {
	return profile.StoreIn(filepath.Join(dir, "cli", "rollcall"))
}

func TestFormats_ContextsOfReleases_AreRead(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{release060, release070} {
		sh := clitest.New(t)
		sh.Env.Profiles = savedProfiles(unpackRelease(t, commit))
		require.Equal(t, []string{"local", "prod"}, strings.Fields(sh.OK("context", "list", "-o", "name")), commit)
		require.Contains(t, sh.OK("context", "list"), "https://127.0.0.1:8858,https://127.0.0.1:8868", commit)
	}
}

func TestFormats_ExportOfRelease060_HasNoDifference(t *testing.T) {
	t.Parallel()
	dir := unpackRelease(t, release060)
	sh := startRelease(t, dir)
	for _, namespace := range []string{"public", "shop"} { // a difference has the exit code 3
		sh.OK("appconfig", "diff", filepath.Join(dir, "export", namespace), "-n", namespace)
	}
}

// Somebody has published changed.yaml since the export. applied.yaml is an edited file that was applied.
func TestFormats_ExportOfRelease070_ConflictsOnlyWithALaterChange(t *testing.T) {
	t.Parallel()
	dir := unpackRelease(t, release070)
	sh := startRelease(t, dir)
	require.Contains(t, sh.OK("appconfig", "apply", filepath.Join(dir, "export", "shop"), "-n", "shop", "--yes"),
		"4 unchanged")

	public := filepath.Join(dir, "export", "public")
	refused := sh.Run("appconfig", "apply", public, "--yes", "--jq", `.items[] | select(.conflict) | .dataId`)
	require.Equal(t, 1, refused.Code, refused.Notes)
	require.Equal(t, "changed.yaml\n", refused.Out)
	require.Contains(t, sh.OK("appconfig", "apply", public, "--yes", "--force-conflicts"), "6 unchanged")
}

func TestFormats_RenderedFileOfRelease070_KeepsItsSources(t *testing.T) {
	t.Parallel()
	dir := unpackRelease(t, release070)
	sh := startRelease(t, dir)
	path := func(name string) string { return filepath.Join(dir, "render", name) }

	// This template fails before it names a service, so only the stored sources lead to db.
	require.NoError(t, os.WriteFile(path("broken.tmpl"), []byte("{{.Mistake}}"), 0o600))
	renderer := sh.Start("render", path("broken.tmpl"), path("db.conf"))
	clitest.Eventually(t, func() bool { return strings.Contains(sh.OK("subscribers", "db"), "render:db.conf") })
	clitest.Eventually(t, func() bool {
		return strings.Contains(sh.OK("appconfig", "listeners", "app.yaml", "-o", "json"), "render:db.conf")
	})
	renderer.Stop()

	want, err := os.ReadFile(path("db.conf"))
	require.NoError(t, err)
	sh.OK("render", path("db.tmpl"), path("again.conf"), "--once")
	got, err := os.ReadFile(path("again.conf"))
	require.NoError(t, err)
	require.Equal(t, string(want), string(got))
}
