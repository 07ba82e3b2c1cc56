package docs_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPackedManual_HasWhatItLinksTo(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), "../packaging/manual.sh", dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	packed := os.DirFS(dir)
	require.Empty(t, strings.Join(deadLinks(t, packed), "\n"))
	pages := markdownPages(t, packed)
	for name := range markdownPages(t, os.DirFS("..")) {
		if strings.HasPrefix(name, "docs/") {
			require.Contains(t, pages, name)
		}
	}
	require.Contains(t, pages["docs/operate/monitoring.md"], "](../../deploy/alerts.yaml)")
	require.Regexp(t, "\\(source: `\\w+/[\\w/]+\\.go`\\)", pages["docs/contribute/architecture.md"])
	require.FileExists(t, dir+"/deploy/helm/rollcall/files/alerts.yaml")
}
