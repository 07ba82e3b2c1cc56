package render_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/naming"
)

const drainFirst = "instance drain orders 127.0.0.1:1 --settle 0s"

// A mount of the one file keeps its inode too.
func TestRender_ReachesASecondHardLink_OnceItsReaderHasClosedIt(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2))
	require.NoError(t, os.Link(f.write("file", ""), f.path("link")))
	f.follow(f.write("template", addresses))
	f.await("link", "127.0.0.1:1 127.0.0.1:2 ")
	clitest.Eventually(t, func() bool { return f.subscribers()[0].Current })

	reader, err := os.Open(f.path("link"))
	require.NoError(t, err)
	f.Expect(drainFirst+" --wait=3s", 1, "render:file")
	require.Equal(t, "127.0.0.1:2 ", f.read("file"))
	require.Equal(t, "127.0.0.1:1 127.0.0.1:2 ", f.read("link"), "the read is not torn")
	require.Len(t, f.read("began"), 2, "the reload is not repeated while it cannot help")
	require.NoError(t, reader.Close())
	f.Expect(drainFirst+" --wait", 0, "safe to stop")
	require.Equal(t, "127.0.0.1:2 ", f.read("link"))
}

func TestRender_FollowsItsNameWhenALinkIsReplaced(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2))
	require.NoError(t, os.Symlink(f.write("available", ""), f.path("file")))
	f.follow(f.write("template", addresses))
	f.await("loaded", "127.0.0.1:1 127.0.0.1:2 ")
	require.NoError(t, os.Rename(f.write("edited", f.read("file")), f.path("file")))
	f.Expect(drainFirst+" --wait", 0, "safe to stop")
	require.Equal(t, "127.0.0.1:2 ", f.read("loaded"))
}

func TestRender_OfOneDirectoryTakeTurns(t *testing.T) {
	f := start(t)
	check := fmt.Sprintf("cd %q && sleep 0.2 && cat *.conf > read.$$ && sleep 0.2 && ! grep -q bad read.$$", f.dir)
	f.Input("bad").OK("appconfig", "set", "a")
	f.Input("good").OK("appconfig", "set", "b")
	first := f.Start("render", "--data-id", "a", f.path("a.conf"), "--reload", check)
	second := f.Start("render", "--data-id", "b", f.path("b.conf"), "--reload", check)
	f.awaitNote(first, "withdrawn")
	clitest.Eventually(t, func() bool { return strings.Contains(f.OK("appconfig", "listeners", "b"), "current") })
	require.NotContains(t, second.Notes(), "withdrawn")
}

func TestRender_GivesAllListsOneScale_AndEachInstanceAName(t *testing.T) {
	f := start(t)
	f.register(at(1), naming.NewInstance("::1", 2))
	canary := at(3)
	canary.Weight = 0.1
	canary.Cluster = "east"
	require.NoError(t, f.provider.Register(t.Context(), naming.ServiceKey{Name: "canary"}, canary))
	const row = `{{.Name}}={{.Weight}} {{end}}`
	content, _ := f.once(`{{range instances "orders"}}` + row + `{{range instances "canary"}}` + row)
	require.Equal(t, "127.0.0.1:1=256 ::1:2=256 east_127.0.0.1:3=26 ", content)
}

func TestRender_WarnsIfTheScaleOfTheFileDistortsAService(t *testing.T) {
	f := start(t)
	canary := at(2)
	large := at(3)
	canary.Weight = 0.1
	large.Weight = 1000
	f.register(at(1), canary)
	f.registerIn("other", large)
	_, notes := f.once(addresses)
	require.Empty(t, notes)
	_, notes = f.once(addresses + `{{instances "other"}}`)
	require.Contains(t, notes, "orders: its weights are rounded too coarsely")
}
