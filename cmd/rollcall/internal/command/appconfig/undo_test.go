package appconfig_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

// applyShop applies a directory with shop.yaml and new.yaml, and returns the command that its output suggests.
func applyShop(t *testing.T, sh clitest.Shell) (undo string) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"shop.yaml", "new.yaml"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte("db: staging\n"), 0o600))
	}
	applied := sh.Run("appconfig", "apply", dir)
	require.NoError(t, applied.Err)
	return regexp.MustCompile(`undo \d\S+`).FindString(applied.Notes)
}

func TestUndo_RevertsAnApplyAfterAsking(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "db: prod\n", "set shop.yaml")
	undo := applyShop(t, sh)
	id := undo[len("undo "):]
	require.Equal(t, id+"\n", outputOf(sh, "", "undo -o name"))
	require.Regexp(t, `2 +changed +live .* `+id+` \(apply\)`, outputOf(sh, "", "history shop.yaml"))
	require.Contains(t, outputOf(sh, "", undo+" --dry-run"), "+db: prod")
	for line, want := range map[string]string{
		undo: "--yes", undo + " --yes -n other": "belongs to the namespace public", "undo --yes": "needs BATCH",
		undo + " --yes --group G": "undone whole",
	} {
		require.ErrorContains(t, runLine(sh, "", line).Err, want, line)
	}
	require.Equal(t, "db: staging\n", outputOf(sh, "", "get shop.yaml"))

	require.Contains(t, outputOf(sh, "", undo+" --yes --wait"), "1 changed, 1 removed")
	require.Equal(t, "db: prod\n", outputOf(sh, "", "get shop.yaml"))
	require.Equal(t, "shop.yaml\n", outputOf(sh, "", "list -o name"))
	require.Contains(t, outputOf(sh, "", undo), "2 unchanged")
}

func TestGrayPercent_RefusesWithoutAWrite(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "a: 1", "set shop.yaml")
	for flags, want := range map[string]string{
		"--percent 10": "has no listener", "--percent 0": "from 1 to 100", "--percent 101": "from 1 to 100", "--percent 5 --tag a": "exactly one of",
	} {
		require.ErrorContains(t, runLine(sh, "a: 2", "gray set shop.yaml "+flags).Err, want, flags)
	}
	require.Empty(t, outputOf(sh, "", "gray list -o name"))
}

func TestUndo_WithoutAPreviousVersion_SaysSoAndChangesNothing(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t, func(cfg *server.Config) { cfg.AppConfigVersions = 1 })
	outputOf(sh, "db: prod\n", "set shop.yaml")
	undo := applyShop(t, sh)
	outputOf(sh, "", "set shop.yaml --keep-content --description changed") // drops version 1
	refused := runLine(sh, "", undo+" --yes")
	require.ErrorContains(t, refused.Err, "--partial")
	require.Contains(t, refused.Out, "the history no longer has its previous version 1")
	require.Equal(t, "new.yaml\nshop.yaml\n", outputOf(sh, "", "list -o name"))
	require.Contains(t, outputOf(sh, "", undo+" --yes --partial"), "1 removed, 1 skipped")
	outputOf(sh, "other", "set new.yaml")
	require.ErrorContains(t, runLine(sh, "", undo+" --yes --partial").Err, "none of the configurations can be undone")
	require.ErrorContains(t, runLine(sh, "", undo+" --dry-run --partial").Err, "none of the configurations can be undone")
}
