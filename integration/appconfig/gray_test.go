//go:build !race

package appconfig

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// setRelease publishes a gray release of app.yaml with the command line.
func setRelease(t *testing.T, n *Node, content string, rule ...string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "app.yaml")
	require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
	n.RequireTool(t, append([]string{"appconfig", "gray", "set", "app.yaml", file}, rule...)...)
}

// Clients of the Go SDK read the gray release of their tag or label, until it is stopped or promoted.
// Listeners are left to TestRuntimes_AppConfigGray: this SDK begins to listen only after 5 s.
func TestAppConfig_GrayWithGoSDK(t *testing.T) {
	t.Parallel()
	const id = "app.yaml"
	n := StartNode(t)
	sdk := sdkForConfigs(t, []*Node{n}, map[string]string{"Vipserver-Tag": "blue"})
	tagged, labelled := configClientV2(sdk), configClientV2(sdkForConfigs(t, []*Node{n}, map[string]string{"zone": "a"}))
	read := func(wantTagged, wantLabelled string) {
		t.Helper()
		Pause(t, Secs(0.5)) // beyond five reads a second, the SDK answers from its snapshot
		for want, c := range map[*string]configClient{&wantTagged: tagged, &wantLabelled: labelled} {
			got, err := c.get(id)
			require.NoError(t, err)
			require.Equal(t, *want, got)
		}
	}
	PublishConfig(t, n, id, "main")
	require.NoError(t,
		SDKError(sdk.PublishConfig(vo.ConfigParam{DataId: id, Group: ConfigGroup, Content: "blue", Tag: "blue"})))
	read("blue", "main")

	setRelease(t, n, "zone", "--label", "zone=a")
	read("blue", "zone")

	n.RequireTool(t, "appconfig", "gray", "stop", id, "tag_blue")
	read("main", "zone")
	n.RequireTool(t, "appconfig", "gray", "promote", id)
	read("zone", "zone")
}
