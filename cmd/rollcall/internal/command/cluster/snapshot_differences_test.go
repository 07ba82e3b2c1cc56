package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestSnapshotRestore_ListsWhatItChanges(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	run := func(input string, lines ...string) {
		for _, line := range lines {
			sh.Input(input).OK(strings.Fields(line)...)
		}
	}
	file := filepath.Join(t.TempDir(), "backup")
	run("first-hidden-text", "appconfig set same", "appconfig set edited", "appconfig set gone", "appconfig set tried",
		"appconfig set again", "appconfig remove again --yes",
		"user add ann --role admin --password-file -", "token add leaked --role writer", "snapshot save "+file)
	preview := "snapshot restore " + file + " --dry-run"
	require.Equal(t, []api.BackupDifference{}, clitest.JSON[api.Restored](sh, preview).Differences)
	require.Equal(t, 4, clitest.JSON[api.Backup](sh, preview).Configurations, "one is removed")

	leaked := strings.TrimSpace(sh.OK("token", "list", "--jq", `.[] | select(.user == "leaked").id`))
	run("second-hidden-text", "appconfig set edited", "appconfig remove gone --yes", "appconfig set again",
		"appconfig rotate-key", "user password ann --password-file -", "user grant ann reader", "user revoke ann admin",
		"token remove "+leaked+" --yes", "token add prometheus --role monitor", "appconfig gray set tried --tag a")
	address := registerPersistent(t, sh)
	for n := range 22 {
		sh.OK("namespace", "add", fmt.Sprintf("n%02d", n))
	}
	out := sh.Expect(preview, 0, "namespace: 2 more")
	for _, line := range []string{
		"would remove  configuration public/DEFAULT_GROUP/again\n",
		"would remove  instance public/DEFAULT_GROUP/a " + address,
		"access        users, roles, tokens and keys stay as they are\n",
		"would alter   configuration public/DEFAULT_GROUP/edited; changes content\n",
		"would alter   configuration public/DEFAULT_GROUP/tried; changes gray releases\n",
		"would add     configuration public/DEFAULT_GROUP/gone\n",
	} {
		require.Contains(t, out, line)
	}
	require.NotRegexp(t, "/same|n21|brings back|prometheus|user ann|data key", out)
	sh.Expect(preview+" -o wide", 0, "namespace n21")
	require.NotRegexp(t, "hidden|rc_|[$]2a|"+leaked, sh.Expect(preview+" -o json", 0, "n21"))

	content, err := os.ReadFile(file)
	require.NoError(t, err)
	asked := sh.Input("n\n").OnTerminal().Run("snapshot", "restore", file)
	require.ErrorContains(t, asked.Err, "not confirmed")
	require.Contains(t, asked.Notes, "would remove  configuration public/DEFAULT_GROUP/again")
	require.ErrorContains(t, sh.Run("snapshot", "restore", file).Err, "add --yes")
	require.ErrorContains(t, sh.Input(string(content)).OnTerminal().Run("snapshot", "restore", "-").Err, "add --yes")
	// The first result of the health check must not arrive between the plan and the restore.
	clitest.Eventually(t, func() bool { return strings.Contains(sh.OK(strings.Fields(preview)...), "would remove  health ") })
	planned := clitest.JSON[api.Restored](sh, preview).Differences
	require.Equal(t, planned, clitest.JSON[api.Restored](sh, "snapshot restore --yes "+file).Differences)
}

func TestSnapshotRestore_OfAnotherCluster_ListsTheAccessThatItChanges(t *testing.T) {
	t.Parallel()
	from, _ := clitest.Start(t)
	sh, _ := clitest.Start(t)
	file := filepath.Join(t.TempDir(), "backup")
	from.Input("first-hidden-text").OK(strings.Fields("user add ann --role admin --password-file -")...)
	from.OK(strings.Fields("token add leaked --role writer")...)
	from.OK("snapshot", "save", file)
	leaked := strings.TrimSpace(from.OK("token", "list", "--jq", `.[] | select(.user == "leaked").id`))
	sh.Input("second-hidden-text").OK(strings.Fields("user add ann --role reader --password-file -")...)
	sh.OK(strings.Fields("token add prometheus --role monitor")...)

	preview := "snapshot restore " + file + " --without-sealed --dry-run"
	out := sh.Expect(preview, 0, "users, roles, tokens and keys come from the snapshot")
	for _, line := range []string{
		"token prometheus ",
		"user prometheus; revokes login, role monitor\n",
		"; brings back role admin, previous password, ended sessions; revokes role reader\n",
		"token leaked " + leaked[:12] + "; brings back login\n",
	} {
		require.Contains(t, out, line)
	}
	require.NotRegexp(t, "hidden|rc_|[$]2a|"+leaked, sh.Expect(preview+" -o json", 0, "leaked"))
	sh.Expect("snapshot restore "+file+" --without-sealed --yes", 0, "-before-restore-")
}
