package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/naming"
)

func TestAppConfigExport_IsTheInverseOfApply(t *testing.T) {
	cl := serveConfigFiles(t)
	key := func(group, dataID string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: "public", Group: group, Name: dataID}
	}
	all := map[naming.ServiceKey]client.ConfigDetails{
		key("A", "a"):                      {Content: "1", Type: "text"},
		key("A", strings.Repeat("x", 256)): {Content: "2", Type: "text"},
		key("B", "AB"):                     {Content: "cipher text", Type: "json", DataKey: "k==", Description: "null"},
		key("B", "ab"):                     {Content: "3", Type: "text", App: "shop"},
		key(naming.DefaultGroup, "loose"):  {Content: "4", Type: "text"},
	}
	for k, d := range all {
		require.NoError(t, cl.PublishConfig(t.Context(), k, d))
	}
	dir, zip := configFolder(t, "loose", "old", ".metadata.yaml", "metadata: []"), filepath.Join(t.TempDir(), "all.zip")
	appconfigExits(t, 0, "export", zip)
	for _, selection := range [][]string{{}, {"--group", "A"}, {"--name", "ab"}} {
		appconfigExits(t, 0, append([]string{"export", dir, "--force"}, selection...)...)
	}
	for _, source := range []string{dir, zip} {
		changed := client.ConfigDetails{
			Content: "9", Type: "json", Description: "d", App: "a", Tags: "t", DataKey: "k", Use: "u", Effect: "e", Schema: "s",
		}
		for k := range all {
			require.NoError(t, cl.PublishConfig(t.Context(), k, changed))
		}
		appconfigExits(t, 0, "apply", source, "--force")
		for k, want := range all {
			got, err := cl.ConfigDetails(t.Context(), k)
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}

	broken := configFolder(t, "A/a", "old", ".metadata.yml", "metadata: [")
	require.ErrorContains(t, appconfigExits(t, 1, "export", broken, "--force").err, "would be lost")
	content, err := os.ReadFile(filepath.Join(broken, "A/a"))
	require.NoError(t, err)
	require.Equal(t, "old", string(content))
}
