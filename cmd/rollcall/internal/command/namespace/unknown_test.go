package namespace_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// firstWrites returns the commands that can start a namespace.
func firstWrites(t *testing.T) []string {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "db.yaml")
	require.NoError(t, os.WriteFile(file, []byte("pool: 10\n"), 0o600))
	return []string{
		"appconfig set db.yaml " + file + " --wait=5s",
		"appconfig apply " + dir,
		"instance register db 127.0.0.2:80 --ephemeral=false",
		"service set db --create",
	}
}

// listed returns the ID of each namespace, and whether it was created.
func listed(sh clitest.Shell) []string {
	return strings.Fields(sh.OK("namespace", "list", "--jq", `.items[] | "\(.id)=\(.created == true)"`))
}

func TestWrite_ToAnUnknownNamespace_IsRefusedWithTheNearestName(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("namespace", "add", "prod")
	writes := firstWrites(t)
	for _, write := range append(writes, writes[1]+" --dry-run", "appconfig syntax refuse") {
		shown := sh.Expect(write+" -n prdo", 1, "nothing was changed: there is no namespace prdo")
		require.Contains(t, shown, "did you mean prod?")
	}
	require.Equal(t, []string{"prod=true", "public=true"}, listed(sh))
}

func TestCreateNamespace_CreatesItWithTheWrite(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	writes := firstWrites(t)
	sh.Expect(writes[1]+" -n planned --create-namespace --dry-run", 0, "db.yaml")
	for n, write := range writes {
		for range 2 { // as in a pipeline that always has the flag
			sh.Expect(write+" --create-namespace -n "+string(rune('a'+n)), 0, "")
		}
	}
	require.Equal(t, []string{"a=true", "b=true", "c=true", "d=true", "public=true"}, listed(sh))
}

func TestCreateNamespace_WithoutAnAdministrator_StartsToUseIt(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	token := sh.OK("token", "add", "pipeline", "--role", "writer")
	pipeline := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(token))
	set := firstWrites(t)[0] + " -n stage"
	pipeline.Expect(set, 1, "there is no namespace stage")
	pipeline.Expect(set+" --create-namespace", 0, "published")
	require.Equal(t, []string{"public=true", "stage=false"}, listed(sh))

	pipeline.Expect("appconfig remove db.yaml -n stage", 0, "removed")
	pipeline.Expect("appconfig rollback db.yaml -n stage", 0, "db.yaml")
}
