package sdk

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The first recipe of docs/use/go-sdk.md pins a commit of a Git repository. Git reads this checkout in its place.
func TestClientModule_PinnedByTheLinesOfTheManual(t *testing.T) {
	Alone(t)
	Long(t) // not parallel: the compiler would starve the nodes of other tests
	root, err := ModuleDir()
	require.NoError(t, err)
	lines := regexp.MustCompile("(?s)```sh\n(export GOPRIVATE.*?)```").FindStringSubmatch(RepositoryFile(t,
		"docs/use/go-sdk.md"))
	require.NotNil(t, lines)
	commit := strings.TrimSpace(runIn(t, root, "git", "rev-parse", "HEAD"))

	// A module cache of its own keeps the commit out of the user's, which serves as the first proxy.
	goEnv := strings.Fields(runIn(t, root, "go", "env", "GOMODCACHE", "GOPROXY"))
	env := []string{
		"env", "ROLLCALL_REPO=127.0.0.1/infra/rollcall.git", "ROLLCALL_COMMIT=" + commit,
		"GOMODCACHE=" + t.TempDir(), "GOFLAGS=-modcacherw -trimpath",
		"GOPROXY=file://" + goEnv[0] + "/cache/download," + goEnv[1],
		"GIT_ALLOW_PROTOCOL=file:https", "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + root + ".insteadOf", "GIT_CONFIG_VALUE_0=https://127.0.0.1/infra/rollcall",
	}
	app := filepath.Join(t.TempDir(), "app")
	require.NoError(t, os.CopyFS(app, os.DirFS(filepath.Join(root, "examples", "provider"))))
	runIn(t, app, "go", "mod", "init", "example.com/app")
	runIn(t, app, append(env, "sh", "-ec", lines[1]+"go build -o provider .")...)

	sums, err := os.ReadFile(filepath.Join(app, "go.sum"))
	require.NoError(t, err)
	require.Regexp(t, `(?m)^127\.0\.0\.1/infra/rollcall\.git v\S+ h1:`, string(sums))
	runUntilListed(t, StartNode(t), filepath.Join(app, "provider"))
}
