package appconfig_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func saveFile(t *testing.T, dir, name, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "DEFAULT_GROUP", name), []byte(content), 0o600))
}

func TestApply_KeepsAChangeSinceTheExport(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("stage")
	outputOf(sh, "pool: 10\n", "set shop.yaml")
	outputOf(sh, "endpoint: old\n", "set db.yaml")
	dir := filepath.Join(t.TempDir(), "configs")
	exits(t, sh, 0, "export", dir)
	outputOf(sh, "endpoint: new\n", "set db.yaml --note rotated")
	saveFile(t, dir, "shop.yaml", "pool: 20\n")

	exits(t, sh, 1, "apply", dir, "--dry-run")
	refused := exits(t, sh, 1, "apply", dir)
	require.Regexp(t, `conflict: DEFAULT_GROUP/db.yaml version 2, changed by .*: rotated\n`, refused.Notes)
	require.Contains(t, refused.Notes, "-endpoint: old\n+endpoint: new\n")
	require.Equal(t, "pool: 10\n", outputOf(sh, "", "get shop.yaml"), "nothing is written")

	// Neither another namespace nor another cluster has the exported version.
	other, _ := clitest.Start(t)
	for _, target := range []clitest.Shell{sh.With("ROLLCALL_NAMESPACE", "stage"), other} {
		outputOf(target, "endpoint: theirs\n", "set db.yaml")
		outputOf(target, "endpoint: later\n", "set db.yaml")
		exits(t, target, 0, "apply", dir, "--from-namespace", "public")
	}

	_, advice, _ := strings.Cut(refused.Err.Error(), "\n  rollcall appconfig ")
	advice, _, _ = strings.Cut(advice, "\n")
	outputOf(sh, "", advice)
	saveFile(t, dir, "db.yaml", "endpoint: new\nuser: shop\n")
	require.Contains(t, outputOf(sh, "", "apply "+dir), "2 changed")
}

func TestApply_KeepsTheRecordsOfOtherNamespaces(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("stage", "prod")
	dir := filepath.Join(t.TempDir(), "configs")
	for _, namespace := range []string{"stage", "prod"} {
		outputOf(sh, namespace, "set a -n "+namespace)
		exits(t, sh, 0, "export", dir, "--force", "-n", namespace)
	}
	outputOf(sh, "hotfix", "set a -n stage")
	refused := exits(t, sh, 1, "apply", dir, "-n", "stage", "--from-namespace", "prod")
	require.Contains(t, refused.Notes, "conflict: DEFAULT_GROUP/a version 2")
}

func TestApply_NeedsNoHistory_AndFollowsASeed(t *testing.T) {
	t.Parallel()
	dir := configDir(t, "a", "1", "b", "1")
	sh, _ := clitest.Start(t, func(c *server.Config) { c.AppConfigVersions, c.AppConfigSeed = 1, dir })
	for _, line := range []string{"set a", "set b", "set b --description d", "set b --description=", "remove a"} {
		outputOf(sh, "hotfix", line)
	}
	require.Contains(t, exits(t, sh, 1, "apply", dir).Out, "2 refused")

	loose := configDir(t, "a", "1")
	exits(t, sh, 0, "apply", loose, "--group", "G")
	outputOf(sh, "hotfix", "set a --group G")
	require.ErrorContains(t, exits(t, sh, 1, "apply", loose, "--group", "G").Err, "delete "+filepath.Join(loose, "a")+", and run")
}

func TestApply_DoesNotUndoARollback(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	apply := func(code int, pool string, flags ...string) clitest.Result {
		t.Helper()
		return exits(t, sh, code, append([]string{"apply", configDir(t, "stock.yaml", "pool: "+pool)}, flags...)...)
	}
	apply(0, "10")
	apply(0, "0")
	require.Contains(t, exits(t, sh, 0, "rollback", "stock.yaml").Notes, "version 2 came from files")
	require.Contains(t, apply(1, "0").Notes, "version 3, rolled back to version 1 by")
	apply(0, "10", "--dry-run")
	apply(1, "20")

	apply(0, "10") // the revert in Git
	apply(0, "20")
	apply(0, "30")

	outputOf(sh, "pool: 5", "set stock.yaml")
	require.Contains(t, apply(0, "40", "--force-conflicts").Notes, "discards: DEFAULT_GROUP/stock.yaml version 6")
	apply(0, "50")
	outputOf(sh, "", "undo --yes "+strings.Fields(outputOf(sh, "", "undo -o name"))[0])
	apply(1, "50")
	apply(0, "40")
	outputOf(sh, "", "remove stock.yaml")
	require.ErrorContains(t, apply(1, "40").Err, "delete the file of DEFAULT_GROUP/stock.yaml")
}

func TestApply_ComparesOnlyWhatItWouldOverwrite(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "0", "set a")
	exits(t, sh, 0, "apply", configDir(t, "a", "1")) // it was never exported or applied
	outputOf(sh, "", "set a --keep-content --description theirs")
	described := configDir(t, "a", "1", ".metadata.yml", "metadata: [{group: DEFAULT_GROUP, dataId: a, desc: mine}]")
	require.Contains(t, exits(t, sh, 1, "apply", described).Notes, `desc changes from "" to "theirs"`)
	exits(t, sh, 0, "apply", configDir(t, "a", "2"))
	require.Equal(t, "theirs\n", outputOf(sh, "", "history a --jq .[0].description"))

	damaged := configDir(t, "a", "3", ".metadata.yml", "metadata: [{group: DEFAULT_GROUP, dataId: a, exported: 7}]")
	require.ErrorContains(t, exits(t, sh, 1, "apply", damaged).Err, `line 1: exported is "7"`)
}

func TestApply_PrunesOnlyWhatItsFilesHaveSeen(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for _, name := range []string{"kept", "seen", "changed", "gray"} {
		outputOf(sh, "1", "set "+name)
	}
	dir := filepath.Join(t.TempDir(), "configs")
	exits(t, sh, 0, "export", dir)
	outputOf(sh, "2", "set changed")
	outputOf(sh, "2", "gray set gray --tag x")
	for _, name := range []string{"seen", "changed", "gray"} {
		require.NoError(t, os.Remove(filepath.Join(dir, "DEFAULT_GROUP", name)))
	}
	refused := exits(t, sh, 1, "apply", dir, "--prune", "--yes", "--jq", `[.items[] | select(.conflict) | .dataId] | join(" ")`)
	require.Equal(t, "changed gray\n", refused.Out)
	require.Contains(t, exits(t, sh, 0, "apply", dir, "--prune", "--yes", "--force-conflicts").Out, "3 removed")
}

func TestGraySet_KeepsItsBase_AndTheReleaseOfAnother(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	ben := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "ben", "--role", "writer")))
	outputOf(sh, "endpoint: old\n", "set a")
	const canary = "endpoint: old\npool: 2\n"
	outputOf(sh, canary, "gray set a --address 127.0.0.1")

	refused := runLine(ben, "pool: 3\n", "gray set a --address 127.0.0.1 --if-number 2")
	require.ErrorContains(t, refused.Err, "add --discard 2")
	require.Contains(t, refused.Notes, "+pool: 2\n")
	require.ErrorContains(t, runLine(ben, canary, "gray set a --address 127.0.0.2").Err, "add --discard 2", "it drops an address")
	outputOf(ben, canary, "gray set a --address 127.0.0.1,127.0.0.2")
	require.ErrorContains(t, runLine(ben, "pool: 3\n", "gray set a --address 127.0.0.1,127.0.0.2").Err, "add --discard 2")
	require.ErrorContains(t, runLine(sh, "", "remove a --if-number 1").Err, "add --discard 3")

	outputOf(ben, "endpoint: new\n", "set a")
	outputOf(sh, "", "gray stop a")
	outputOf(sh, canary, "gray set a --tag x") // for other clients
	refused = runLine(sh, "", "gray promote a --if-number 4")
	require.ErrorContains(t, refused.Err, "version 4 (changed by ben")
	require.Contains(t, refused.Notes, "+endpoint: new\n")

	outputOf(sh, "endpoint: old\npool: 3\n", "gray set a --tag y") // edited, and for other clients
	require.ErrorContains(t, runLine(sh, "", "gray promote a tag_y").Err, "copy what must stay into the gray release, and then add --discard 4")
}

func TestProposal_ShowsItsApproverWhatItDiscards(t *testing.T) {
	t.Parallel()
	tm := startTeam(t)
	tm.lead.OK("proposal", "approve", propose(tm.dev, "a: 4\n", "gray set a.yaml --tag x"))
	tm.admin.OK("user", "grant", "dev", "ops")
	tm.dev.OK("proposal", "approve", propose(tm.lead, "a: 5\n", "set a.yaml"))
	tm.dev.Expect("appconfig gray promote a.yaml --propose --note why", 1, "add --discard 5")
	review := tm.lead.OK("proposal", "get", propose(tm.dev, "", "gray promote a.yaml --discard 5"))
	require.Contains(t, review, "discards: DEFAULT_GROUP/a.yaml version 5, changed by lead")
	require.Contains(t, review, "-a: 3\n+a: 5\n")
}
