package docs_test

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPackedManual_HasWhatItLinksTo(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), "../packaging/manual.sh", dir).CombinedOutput()
	require.NoError(t, err, "%s", out)
	pages := read(t, dir+"/*.md", dir+"/docs/*.md", dir+"/docs/*/*.md")
	for page, text := range pages {
		for _, link := range regexp.MustCompile(`\]\(([^)#:]+)[)#]`).FindAllStringSubmatch(text, -1) {
			require.FileExists(t, filepath.Join(filepath.Dir(page), link[1]), page)
		}
	}
	require.Contains(t, pages[dir+"/docs/operate/monitoring.md"], "](../deploy/alerts.yaml)")
	require.Contains(t, pages[dir+"/docs/contribute/architecture.md"], "(source: `push/engine.go`)")
	require.FileExists(t, dir+"/deploy/helm/rollcall/files/alerts.yaml")
}
