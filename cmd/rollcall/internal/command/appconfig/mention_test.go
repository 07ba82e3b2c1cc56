package appconfig_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestAppConfig_EachWriteMentionsLiveReleases(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	source, address := startSource(t)
	outputOf(source, "applied", "set a")
	dir := configDir(t, "a", "applied")
	require.Empty(t, runLine(sh, "1", "set a").Notes)
	require.Empty(t, runLine(sh, "x", "gray set a --tag x").Notes, "it names its own release")
	const stays = "warning: a has the gray release tag_x, whose clients keep their content"
	for _, step := range [][2]string{
		{"set a --dry-run", stays},
		{"set a", stays},
		{"set a", stays}, // unchanged
		{"set a --keep-content --description d", stays},
		{"rollback a --to 1", stays},
		{"gray set a --tag y", "also has the gray release tag_x, and each client gets the first"},
		{"set a", "the gray releases tag_x and tag_y"},
		{"gray stop a tag_y", stays},
		{"gray set a --tag y", "also has the gray release tag_x, and each client gets the first"},
		{"gray promote a tag_y", stays},
		{"apply --dry-run " + dir, stays},
		{"apply " + dir, stays},
		{"apply " + dir, stays}, // unchanged
		{"import " + address, "a has 1 gray release, whose clients keep"},
		{"diff " + dir, "a has 1 gray release, and only its main content is compared"},
		{"diff a " + filepath.Join(dir, "a"), "a has 1 gray release, and only"},
		{"apply --prune --dry-run --force-conflicts " + configDir(t, "b", "1"), "also ends the gray release tag_x"},
		{"remove a", "also ends the gray release tag_x"},
	} {
		r := runLine(sh, "2", step[0])
		require.NoError(t, r.Err, step[0])
		require.Contains(t, r.Notes, step[1], step[0])
	}
	require.Empty(t, runLine(sh, "", "rollback a").Notes)
}

// through returns the flag for a proxy of a node. edit sees the body of each request for a wait, and may answer it.
func through(t *testing.T, node *clitest.Node, edit func(w http.ResponseWriter, body []byte) (answered bool)) string {
	t.Helper()
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.HTTPAddr()})
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a truncated one fails at the node
		r.Body = io.NopCloser(bytes.NewReader(body))
		if !strings.HasSuffix(r.URL.Path, "/wait") || !edit(w, body) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(s.Close)
	return " --server " + s.URL
}

func TestConfigWait_ClaimsWhatWasChecked(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	outputOf(sh, "1", "set a")
	outputOf(sh, "canary", "gray set a --label zone=a")
	_, report := connectListener(t, node, "a")
	report("canary")
	notes := func(content, line string) string {
		r := runLine(sh, content, line)
		require.NoError(t, r.Err, line)
		return r.Notes
	}
	const stays = "; 1 listener stays on the gray release label_zone=a\n"
	for _, line := range []string{"set a --wait", "apply --wait " + configDir(t, "a", "3"), "rollback a --wait", "listeners a --wait"} {
		require.Contains(t, notes("2", line), "no client has confirmed it"+stays, line)
	}
	startPoller(t, "a", "", 1000, node)
	awaitOutput(t, sh, "listeners a --jq .current", "2")
	require.Contains(t, notes("4", "set a --wait"), "a is confirmed by 1 of 1 listeners"+stays)
	require.Contains(t, notes("canary", "gray set a --label zone=a --wait"), "1 of 1 listeners; 1 listener stays on the main content\n")
}

func TestConfigWait_FailsIfARestoreReplacesItsVersion(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	outputOf(sh, "1", "set a")
	backup := filepath.Join(t.TempDir(), "backup")
	sh.OK("snapshot", "save", backup)
	for n, line := range []string{"set a --wait", "apply --wait " + configDir(t, "a", "applied")} {
		mine := 2 + 4*n // a round writes four versions: mine, a restore, theirs and a restore
		var restore sync.Once
		server := through(t, node, func(_ http.ResponseWriter, body []byte) bool {
			if bytes.Contains(body, fmt.Appendf(nil, `"number":%d`, mine)) {
				restore.Do(func() {
					sh.Run("snapshot", "restore", backup, "--yes")
					_, _ = node.Admin.ChangeConfig(t.Context(), configNamed("a"), api.ConfigChange{Content: new("theirs")}) // checked below
				})
			}
			return false
		})
		replaced := fmt.Sprintf("a later change has replaced version %d of a", mine)
		require.ErrorContains(t, runLine(sh, "mine", line+server).Err, replaced, line)
		require.Equal(t, fmt.Sprintln(mine+2), outputOf(sh, "", "listeners a --jq .number"))
		sh.OK("snapshot", "restore", backup, "--yes")
	}
}
