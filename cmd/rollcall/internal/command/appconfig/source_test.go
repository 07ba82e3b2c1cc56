package appconfig_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// exportDir exports into a new directory.
func exportDir(t *testing.T, sh clitest.Shell, flags ...string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "configs")
	exits(t, sh, 0, append([]string{"export", dir}, flags...)...)
	return dir
}

// checkout returns a copy of a directory.
func checkout(t *testing.T, dir string) string {
	t.Helper()
	clone := t.TempDir()
	require.NoError(t, os.CopyFS(clone, os.DirFS(dir)))
	return clone
}

func TestApply_RefusesTheExportOfAnotherNamespace(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("namespace", "add", "prod")
	outputOf(sh, "pool: 10\n", "set shop.yaml -n prod")
	dir := exportDir(t, sh, "-n", "prod")
	saveFile(t, dir, "new.yaml", "pool: 1\n")
	zip := filepath.Join(t.TempDir(), "prod.zip")
	exits(t, sh, 0, "export", zip, "-n", "prod")

	for _, args := range []string{
		dir, zip, dir + " --dry-run", dir + " --name new.yaml", dir + " --force-conflicts",
		dir + " --from-namespace dev",
	} {
		sh.Expect("appconfig apply "+args, 1, "the target is the namespace public, but files such as DEFAULT_GROUP/")
	}
	group := filepath.Join(dir, "DEFAULT_GROUP")
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(group, link))
	for _, source := range []string{group, link} {
		sh.Expect("appconfig apply "+source, 1, "is one group of an export")
	}
	require.Empty(t, outputOf(sh, "", "list -o name"))
	sh.Expect("appconfig apply "+dir, 1, "(--from-namespace prod)")
	sh.Expect("appconfig apply "+dir+" --from-namespace prod", 0, "2 created")
	saveFile(t, dir, "new.yaml", "pool: 2\n")
	sh.Expect("appconfig apply "+dir+" --from-namespace prod", 0, "1 changed")
}

func TestApply_HasNotSeenTheRunsOfAnotherSource(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "password: old\n", "set db.yaml")
	outputOf(sh, "pool: 10\n", "set shop.yaml")
	first := exportDir(t, sh)
	second := exportDir(t, sh)
	saveFile(t, first, "db.yaml", "password: new\n")
	exits(t, sh, 0, "apply", first)
	saveFile(t, second, "shop.yaml", "pool: 20\n")

	for _, stale := range []string{second, configDir(t, "db.yaml", "password: old\n")} {
		require.Contains(t, exits(t, sh, 1, "apply", stale).Notes, "conflict: DEFAULT_GROUP/db.yaml version 2")
	}
	require.Equal(t, "password: new\n", outputOf(sh, "", "get db.yaml"))

	exits(t, sh, 0, "export", second, "--force", "--name", "db.yaml")
	exits(t, sh, 0, "apply", second)
	require.Contains(t, exits(t, sh, 1, "apply", first).Notes, "conflict: DEFAULT_GROUP/shop.yaml version 2")
}

func TestApply_CheckoutsAndLaterExportsAreOneSource(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(t *testing.T, dir string){
		"export": func(*testing.T, string) {},
		"no metadata": func(t *testing.T, dir string) {
			require.NoError(t, os.Remove(filepath.Join(dir, ".metadata.yml")))
		},
		"export of 0.7.0": func(t *testing.T, dir string) {
			text, err := os.ReadFile(filepath.Join(dir, ".metadata.yml"))
			require.NoError(t, err)
			require.Contains(t, string(text), " as export-")
			text = regexp.MustCompile(` as export-\w+`).ReplaceAll(text, nil)
			require.NoError(t, os.WriteFile(filepath.Join(dir, ".metadata.yml"), text, 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh, _ := clitest.Start(t)
			outputOf(sh, "0", "set a")
			outputOf(sh, "0", "set b")
			repository := exportDir(t, sh)
			prepare(t, repository)
			commit := func(content string, flags ...string) {
				saveFile(t, repository, "a", content)
				saveFile(t, repository, "added", content)
				exits(t, sh, 0, append([]string{"apply", checkout(t, repository)}, flags...)...)
			}
			commit("1")
			commit("2", "--name", "added") // a selection without any item
			outputOf(sh, "hotfix", "set b")
			exits(t, sh, 0, "export", repository, "--force", "--name", "b")
			commit("3")
			require.Equal(t, "3", outputOf(sh, "", "get added"))
		})
	}
}

func TestApply_KeepsWhatWasCreatedAfterTheExport(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "1", "set a")
	outputOf(sh, "1", "set earlier")
	outputOf(sh, "", "remove earlier")
	dir := exportDir(t, sh)
	outputOf(sh, "on", "set kill-switch")
	outputOf(sh, "on", "gray set canary --tag x")

	refused := exits(t, sh, 1, "apply", dir, "--prune", "--yes")
	require.Contains(t, refused.Notes, "conflict: DEFAULT_GROUP/kill-switch version 1, created by")
	require.Contains(t, refused.Notes, "conflict: DEFAULT_GROUP/canary version 1, gray release")
	saveFile(t, dir, "kill-switch", "off")
	exits(t, sh, 1, "apply", dir)
	require.Equal(t, "on", outputOf(sh, "", "get kill-switch"))

	saveFile(t, dir, "kill-switch", "on")
	saveFile(t, dir, "earlier", "2")
	sh.Expect("appconfig apply "+dir, 0, "1 created, 2 unchanged")
	require.NoError(t, os.Remove(filepath.Join(dir, "DEFAULT_GROUP", "kill-switch")))
	sh.Expect("appconfig apply "+dir+" --prune --yes --name *i*", 0, "1 removed")
}

func TestApply_Name_LeavesTheOtherTeamsAlone(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for _, name := range []string{"orders.yaml", "orders-old.yaml", "stock.yaml", "stock-old.yaml"} {
		outputOf(sh, "pool: 1\n", "set "+name)
	}
	dir := exportDir(t, sh)
	outputOf(sh, "pool: 5\n", "set stock.yaml")
	saveFile(t, dir, "orders.yaml", "pool: 2\n")
	for _, name := range []string{"orders-old.yaml", "stock-old.yaml"} {
		require.NoError(t, os.Remove(filepath.Join(dir, "DEFAULT_GROUP", name)))
	}
	sh.OK("role", "allow", "orders", "rw", "public:*:config/orders*")
	team := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "orders", "--role", "orders")))

	exits(t, sh, 1, "apply", dir)
	team.Expect("appconfig apply "+dir, 1, `the permission "configuration write" in the namespace public`)
	team.Expect("appconfig apply "+dir+" --name orders* --prune --yes", 0, "1 changed, 1 removed\n")
	require.Equal(t, "orders.yaml\nstock-old.yaml\nstock.yaml\n", outputOf(sh, "", "list -o name"))
	require.Equal(t, "pool: 5\n", outputOf(sh, "", "get stock.yaml"))
	sh.Expect("appconfig apply "+dir+" --name ordres*", 1, `has a data ID that matches "ordres*"`)
	sh.Expect("appconfig apply "+dir+" --name=", 2, "--name is empty")
}
