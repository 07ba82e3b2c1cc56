package appconfig_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func database(password string, pool int) string {
	return fmt.Sprintf("db:\n  password: %s\n  pool: %d\n", password, pool)
}

// everything returns all that a command prints, whether or not it fails.
func everything(sh clitest.Shell, line string) string {
	r := sh.Run(strings.Fields(line)...)
	return fmt.Sprint(r.Out, r.Notes, r.Err)
}

func filesIn(t *testing.T, dir string) (all string) {
	t.Helper()
	require.NoError(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		all += string(content)
		return err
	}))
	return all
}

func TestPasswords_AreMaskedUnlessTheFlagShowsThem(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := filepath.Join(t.TempDir(), "configs")
	sh.Input(database("Kettle1", 10)).OK("appconfig", "set", "shop.yaml")
	sh.Input("pool: 1\npassword: ${db.password}\n").OK("appconfig", "set", "plain.yaml")
	notes := everything(sh, "appconfig export "+dir)
	require.Contains(t, notes, "shop.yaml")
	require.NotContains(t, notes, "plain.yaml")
	file := filepath.Join(dir, "DEFAULT_GROUP", "shop.yaml")
	require.NoError(t, os.WriteFile(file, []byte(database("Kettle1", 20)), 0o600))
	sh.Expect("appconfig apply --dry-run "+dir, 0, "+  pool: 20")

	sh.Input(database("Kettle2", 10)).OK("appconfig", "set", "shop.yaml")
	sh.Expect("appconfig diff shop.yaml --from-number 1", 3, "+  password: ****** (changed)")
	for _, line := range []string{
		"appconfig apply " + dir, "appconfig apply --dry-run --force-conflicts " + dir, "appconfig diff " + dir,
		"appconfig diff shop.yaml --from-number 1", "appconfig search password",
	} {
		for _, format := range []string{"", " -o json", " -o wide"} {
			require.NotContains(t, everything(sh, line+format), "Kettle", line+format)
		}
		require.Contains(t, everything(sh, line+" --show-secrets"), "Kettle2", line)
	}
}

func TestSecret_IsInNoOutputButItsOwn(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := filepath.Join(t.TempDir(), "configs")
	file := filepath.Join(t.TempDir(), "db.yaml")
	require.NoError(t, os.WriteFile(file, []byte("harmless: Kettle4\n"), 0o600))
	sh.OK("namespace", "add", "test")
	sh.Input("a: 1\n").OK("appconfig", "set", "shop.yaml")
	sh.Input("harmless: Kettle1\n").OK("appconfig", "set", "db.yaml")
	sh.Input("harmless: Kettle2\n").OK("appconfig", "set", "db.yaml", "--secret")
	sh.Input("harmless: Kettle3\n").OK("appconfig", "gray", "set", "db.yaml", "--tag", "canary")
	sh.Expect("appconfig export "+dir, 0, "listed 1 secret configuration")
	require.NotContains(t, filesIn(t, dir), "Kettle")

	for _, line := range []string{
		"appconfig diff db.yaml --from-number 1", "appconfig diff db.yaml --from-number 1 --to-number 3",
		"appconfig diff db.yaml " + file, "appconfig diff --to-namespace test", "appconfig diff --prune " + dir,
		"appconfig apply --dry-run --prune " + dir, "appconfig search harmless",
	} {
		for _, format := range []string{"", " -o json", " -o wide", " --show-secrets"} {
			require.NotContains(t, everything(sh, line+format), "Kettle", line+format)
		}
	}
	sh.Expect("appconfig diff db.yaml "+file, 3, "the content differs")
	sh.OK("appconfig", "diff", "--prune", dir)
	sh.OK("appconfig", "apply", "--prune", "--yes", dir)
	require.Equal(t, "harmless: Kettle2\n", sh.OK("appconfig", "get", "db.yaml"))

	require.NoError(t, os.Rename(file, filepath.Join(dir, "DEFAULT_GROUP", "db.yaml")))
	sh.Expect("appconfig apply --force-conflicts "+dir, 1, "it is secret")
	require.NoError(t, os.Remove(filepath.Join(dir, "DEFAULT_GROUP", "db.yaml")))
	sh.OK("appconfig", "remove", "db.yaml")
	sh.Expect("appconfig apply "+dir, 1, "does not have it")
	sh.Expect("appconfig diff "+dir, 3, "db.yaml")
}

func TestSecret_ThatAJobMayNotRead_IsNoDifference(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := filepath.Join(t.TempDir(), "prod")
	sh.Input("a: 1\n").OK("appconfig", "set", "shop.yaml", "-n", "prod", "--create-namespace")
	sh.Input("a: 1\n").OK("appconfig", "set", "db.yaml", "-n", "prod", "--group", "SECRETS", "--secret")
	sh.OK("appconfig", "export", dir, "-n", "prod")
	sh.OK("role", "allow", "plan", "r", "prod:DEFAULT_GROUP:config/*")
	job := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "plan", "--role", "plan")))
	job.Expect("appconfig diff -n prod "+dir, 0, "SECRETS/db.yaml is not compared")
	job.Expect("appconfig apply -n prod "+dir, 1, `"configuration write" in the namespace prod`)
	job.Expect("appconfig history db.yaml -n prod --group SECRETS", 1, "on prod:SECRETS:config/db.yaml")
}

func TestSecret_StaysUntilItIsUnmarked(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	isSecret := func() bool { return !strings.Contains(everything(sh, "appconfig search harmless"), "Kettle") }
	sh.Input("harmless: Kettle1\n").OK("appconfig", "set", "db.yaml", "--tags", "a,b,c,d,e")
	require.False(t, isSecret())
	backup := filepath.Join(t.TempDir(), "backup")
	sh.OK("snapshot", "save", backup)
	sh.OK("appconfig", "set", "db.yaml", "--keep-content", "--secret")
	sh.Input("harmless: Kettle2\n").OK("appconfig", "set", "db.yaml", "--tags", "other")
	require.True(t, isSecret(), "after other tags")
	sh.OK("appconfig", "rollback", "db.yaml", "--to", "1")
	require.True(t, isSecret(), "after a rollback")
	sh.OK("appconfig", "remove", "db.yaml")
	sh.Input("harmless: Kettle3\n").OK("appconfig", "set", "db.yaml")
	require.True(t, isSecret(), "after a removal")
	sh.OK("snapshot", "restore", backup, "--yes")
	require.True(t, isSecret(), "after a restore")
	sh.OK("appconfig", "set", "db.yaml", "--keep-content", "--secret=false")
	require.False(t, isSecret())
}
