package appconfig_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
	"rollcall/naming"
)

func TestAppConfigExport_IsTheInverseOfApply(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	key := func(group, dataID string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: "public", Group: group, Name: dataID}
	}
	all := map[naming.ServiceKey]admintest.ConfigDetails{
		key("A", "a"):                      {Content: "1", Type: "text"},
		key("A", strings.Repeat("x", 256)): {Content: "2", Type: "text"},
		key("B", "AB"):                     {Content: "cipher text", Type: "json", DataKey: "k==", Description: "null"},
		key("B", "ab"):                     {Content: "3", Type: "text", App: "shop"},
		key(naming.DefaultGroup, "loose"):  {Content: "4", Type: "text"},
	}
	for k, d := range all {
		require.NoError(t, admintest.Publish(t.Context(), node.Admin, k, d))
	}
	dir, zip := configDir(t, "loose", "old", ".metadata.yaml", "metadata: []"), filepath.Join(t.TempDir(), "all.zip")
	exits(t, sh, 0, "export", zip)
	for _, selection := range [][]string{{}, {"--group", "A"}, {"--name", "ab"}} {
		exits(t, sh, 0, append([]string{"export", dir, "--force"}, selection...)...)
	}
	for _, source := range []string{dir, zip} {
		changed := admintest.ConfigDetails{
			Content: "9", Type: "json", Description: "d", App: "a", Tags: "t", DataKey: "k", Use: "u", Effect: "e", Schema: "s",
		}
		for k := range all {
			require.NoError(t, admintest.Publish(t.Context(), node.Admin, k, changed))
		}
		exits(t, sh, 0, "apply", source, "--force", "--force-conflicts")
		for k, want := range all {
			got, err := admintest.Read(t.Context(), node.Admin, k)
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}

	broken := configDir(t, "A/a", "old", ".metadata.yml", "metadata: [")
	require.ErrorContains(t, exits(t, sh, 1, "export", broken, "--force").Err, "would be lost")
	content, err := os.ReadFile(filepath.Join(broken, "A/a"))
	require.NoError(t, err)
	require.Equal(t, "old", string(content))
}

func TestAppConfigExport_ReplacesNoLink(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	exits(t, sh, 0, "apply", configDir(t, "G/a", "1"))
	dir := configDir(t, "zip", "old", "dir/G/a", "old", "merged/G/b", "old")
	links := map[string]string{"all.zip": "zip", "to-dir": "dir", "dangling": "new", "merged/G/a": "b"}
	for link, target := range links {
		require.NoError(t, os.Symlink(target, filepath.Join(dir, link)))
	}
	for _, link := range []string{"all.zip", "to-dir", "dangling"} {
		exits(t, sh, 0, "export", filepath.Join(dir, link), "--force")
	}
	require.ErrorContains(t, exits(t, sh, 1, "export", filepath.Join(dir, "merged"), "--force").Err, "is a link")

	for link, want := range links {
		target, err := os.Readlink(filepath.Join(dir, link))
		require.NoError(t, err)
		require.Equal(t, want, target)
	}
	for file, want := range map[string]string{"zip": "^PK", "dir/G/a": "^1$", "new/G/a": "^1$", "merged/G/b": "^old$"} {
		content, err := os.ReadFile(filepath.Join(dir, file))
		require.NoError(t, err)
		require.Regexp(t, want, string(content), file)
	}
}
