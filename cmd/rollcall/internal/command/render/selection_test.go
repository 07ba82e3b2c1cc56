//go:build unix

package render_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/naming"
)

func placed(ip string, port int, cluster, version string) naming.Instance {
	i := naming.NewInstance(ip, port)
	i.Cluster = cluster
	i.Metadata = map[string]string{"version": version}
	return i
}

// awaitConfirmed waits until the renderer has confirmed the newest list of orders.
func (f *fixture) awaitConfirmed() {
	f.t.Helper()
	clitest.Eventually(f.t, func() bool {
		all := f.subscribers()
		return len(all) == 1 && all[0].Current
	})
}

func TestRender_InstancesSelectsClustersAndMetadata(t *testing.T) {
	f := start(t)
	f.register(placed("127.0.0.1", 1, "east", "v1"), placed("127.0.0.1", 2, "east", "v2"),
		placed("127.0.0.1", 3, "west", "v2"), placed("127.0.0.1", 4, "north", "v1"))
	for arguments, want := range map[string]string{
		`(cluster "east")`:                         "1 2 ",
		`(cluster "east, west")`:                   "1 2 3 ",
		`(selector "version!=v2")`:                 "1 4 ",
		`(selector "version=v2") (cluster "west")`: "3 ",
		`"DEFAULT_GROUP" (selector "canary")`:      "",
	} {
		content, _ := f.once(fmt.Sprintf(`{{range instances "orders" %s}}{{.Port}} {{end}}`, arguments))
		require.Equal(t, want, content, arguments)
	}
	for arguments, want := range map[string]string{
		`"version=v2"`:                  `write (selector "version=v2")`,
		`(selector "=v2")`:              "key=value",
		`(selector "")`:                 "is empty",
		`(cluster "")`:                  "is empty",
		`(cluster "a") (cluster "b")`:   "several with commas",
		`(selector "a") (selector "b")`: "several with commas",
		`7`:                             "a group, (cluster",
	} {
		template := f.write("template", fmt.Sprintf(`{{instances "orders" %s}}`, arguments))
		f.Expect("render --once "+template+" "+f.path("file"), 1, want)
	}
}

func TestRender_DrainLeavesAnInstanceInEachSelectionAndInTheFile(t *testing.T) {
	for name, template := range map[string]string{
		"cluster":  `{{range instances "orders" (cluster "east")}}{{.Address}} {{end}}`,
		"metadata": `{{range instances "orders" (selector "version=v1")}}{{.Address}} {{end}}`,
		"one of two upstreams": `{{range instances "orders" (selector "version=v1")}}{{.Address}} {{end}}` +
			`{{range instances "orders" (selector "version=v2")}}{{.Address}} {{end}}`,
		"if": `{{range instances "orders"}}{{if eq .Cluster "east"}}server {{.Address}};{{end}}{{end}}`,
		"if beside other addresses": `{{range instances "orders"}}{{if eq .Cluster "east"}}{{.Address}} {{end}}{{end}}` +
			`listen 127.0.0.3:3`,
		"if within words": `{{range instances "orders"}}{{if eq .Cluster "east"}}tcp:{{.Address}}-a {{end}}{{end}}`,
		"if by address":   `{{range instances "orders"}}{{if ne .IP "127.0.0.3"}}{{.IP}}:{{.Port}} {{end}}{{end}}`,
		"if without port": `{{range instances "orders"}}{{if ne .Port 3}}"{{.IP}}", {{end}}{{end}}`,
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t)
			f.registerProcesses(placed("127.0.0.1", 1, "east", "v1"), placed("127.0.0.2", 2, "east", "v1"),
				placed("127.0.0.3", 3, "west", "v2"), placed("127.0.0.3", 3, "east-2", "v2"))
			f.follow(f.write("template", template))
			f.awaitConfirmed()
			f.Expect("instance drain orders 127.0.0.1:1 --wait --settle 0s", 0, "safe to stop")
			f.Expect("instance drain orders 127.0.0.2:2 --wait --settle 0s", 4, "last instance")
			require.Contains(t, f.read("loaded"), "127.0.0.2")
			f.Expect("instance drain orders 127.0.0.3:3 --cluster west --wait=0", 0, "")
			f.Expect("instance drain orders 127.0.0.2:2 --force --wait --settle 0s", 0, "")
			require.NotContains(t, f.read("loaded"), "127.0.0.2")
		})
	}
}

func TestRender_AnEmptySelectionHoldsUpNoDrain(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2))
	f.follow(f.write("template", addresses+`{{range instances "orders" (selector "canary")}}{{.Address}}{{end}}`))
	f.awaitConfirmed()
	f.Expect("instance drain orders 127.0.0.1:1 --wait --settle 0s", 0, "safe to stop")

	// The file does not have the new instance yet, and will before the drain completes.
	f.write("hold", "")
	f.registerProcesses(at(3))
	f.Expect("instance drain orders 127.0.0.1:2 --wait=0", 0, "")
}

func TestRender_DrainKnowsTheLastFileOfAStoppedRenderer(t *testing.T) {
	f := start(t)
	f.registerProcesses(placed("127.0.0.1", 1, "east", "v1"), placed("127.0.0.1", 2, "east", "v2"))
	p := f.follow(f.write("template", `{{range instances "orders"}}{{if eq .Port 1}}{{.IP}} {{.Port}}{{end}}{{end}}`))
	f.awaitConfirmed()
	require.NoError(t, p.Stop().Err)
	clitest.Eventually(t, func() bool { return len(f.subscribers()) == 0 })
	f.Expect("instance drain orders 127.0.0.1:1 --wait=1s", 4, "last working instance")

	p = f.follow(f.write("template", addresses))
	f.awaitConfirmed()
	require.NoError(t, p.Stop().Err)
	clitest.Eventually(t, func() bool { return len(f.subscribers()) == 0 })
	f.Expect("instance drain orders 127.0.0.1:1 --wait=0", 0, "drained orders")
}

func TestRender_DrainOfTheOnlyInstanceInAFile_CompletesIfAnotherTakesItsPlace(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2), at(3))
	f.follow(f.write("template", `{{index (instances "orders") 0}}`))
	f.awaitConfirmed()
	f.Expect("instance drain orders 127.0.0.1:1 --wait --settle 0s", 0, "safe to stop")
	require.Equal(t, "127.0.0.1:2", f.read("loaded"))
}
