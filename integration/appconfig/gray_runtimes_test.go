//go:build linux && !race

package appconfig

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// grayRelease is a gray release with the clients that its rule selects.
type grayRelease struct {
	name    string
	rule    []string // flags of "appconfig gray set"
	clients []string
	content string // empty: it is not live
}

// grayClient is a process with the content that its listener got last.
type grayClient struct {
	*external.ConfigProcess
	name, has string
}

// grayTrial compares clients with what their releases and the main content say.
type grayTrial struct {
	*Cluster
	clients  []*grayClient
	main     string
	releases []*grayRelease // by precedence
	changes  int
}

// check requires that the listeners of the clients whose content has changed are called with it, that no
// other listener is called, and that each client reads its content.
func (g *grayTrial) check(t *testing.T, step string) {
	t.Helper()
	for _, c := range g.clients {
		want := g.main
		for _, r := range slices.Backward(g.releases) {
			if r.content != "" && slices.Contains(r.clients, c.name) {
				want = r.content
			}
		}
		if c.has != want {
			t.Logf("%s: %s awaits %s", step, c.name, want)
			c.Notified(t, want)
			c.has = want
		}
	}
	for _, c := range g.clients {
		c.Do(t, "get", c.has)
	}
	g.AwaitConfigListeners(t, len(g.clients))
	Pause(t, Secs(1)) // for stray calls; and the SDKs limit equal requests to five a second
	for _, c := range g.clients {
		require.Empty(t, c.Changes, "%s: the listener of %s was called", step, c.name)
	}
}

// set gives a release a new content.
func (g *grayTrial) set(t *testing.T, r *grayRelease, step string) {
	t.Helper()
	g.changes++
	r.content = fmt.Sprint("gray-", g.changes)
	setRelease(t, g.AwaitLeader(t), r.content, r.rule...)
	g.check(t, step+" "+r.name)
}

// end stops or promotes a release.
func (g *grayTrial) end(t *testing.T, r *grayRelease, verb string) {
	t.Helper()
	g.AwaitLeader(t).RequireTool(t, "appconfig", "gray", verb, "app.yaml", r.name)
	if verb == "promote" {
		g.main = r.content
	}
	r.content = ""
	g.check(t, verb+" "+r.name)
}

// run keeps releases live while each node is killed in turn. Then it stops and promotes each.
func (g *grayTrial) run(t *testing.T, releases ...*grayRelease) {
	t.Helper()
	g.releases = releases
	for _, r := range slices.Backward(releases) {
		g.set(t, r, "publish")
	}
	for _, n := range g.Nodes {
		n.Kill(t)
		for _, r := range releases {
			g.set(t, r, "without "+n.Name+" change")
		}
		require.NoError(t, n.Start())
	}
	for _, r := range releases {
		g.end(t, r, "stop")
	}
	for _, r := range releases {
		g.set(t, r, "publish")
		g.end(t, r, "promote")
	}
}

// ownAddresses returns the addresses among which the SDKs for Go and Python choose the one that they report.
func ownAddresses(t *testing.T) (own []string) {
	t.Helper()
	all, err := net.InterfaceAddrs()
	require.NoError(t, err)
	for _, a := range all {
		if network, ok := a.(*net.IPNet); ok && !network.IP.IsLoopback() {
			own = append(own, network.IP.String())
		}
	}
	return own
}

// Gray releases by address, tag and label reach only the clients that match, also after the node of a
// client is killed. Stopping a release takes its clients back, and promoting it reaches all.
// Every SDK confirms a change, so that --wait succeeds.
func TestRuntimes_AppConfigGray(t *testing.T) {
	ParallelWithRuntimes(t)
	const (
		tag    = "nacos_app_conn_labels=Vipserver-Tag=blue"
		zone   = "nacos_app_conn_labels=zone=a"
		short  = "nacos_config_gray_label=early"
		javaAt = "JAVA_TOOL_OPTIONS=-Dcom.alibaba.nacos.client.local.ip="
	)
	g := &grayTrial{Cluster: StartCluster(t, 3), main: "main"}
	for _, sdk := range []struct {
		name, folder, version string
		processes             map[string][]string // their variables
	}{
		// Over HTTP a client has only the address of its socket.
		{"java1", "java", "1.4.7", map[string][]string{"poll": nil}},
		{"python2", "python", "2.0.11", map[string][]string{"poll": nil}},
		{"java2", "java", "2.5.1", map[string][]string{"tag": {tag, short, javaAt + "127.0.0.21"}, "zone": {zone, javaAt + "127.0.0.22"}}},
		{"java3", "java", "3.2.1", map[string][]string{"tag": {tag, short, javaAt + "127.0.0.31"}, "zone": {zone, javaAt + "127.0.0.32"}}},
		{"go", "go-v2", "2.3.2", map[string][]string{"tag": {tag, short}, "zone": {zone}}},
		{"python3", "python", "3.2.0", map[string][]string{"tag": {tag, short}, "zone": {zone}}},
	} {
		program := external.InstallConfigProgram(t, sdk.folder, sdk.version)
		for kind, env := range sdk.processes {
			g.clients = append(g.clients,
				&grayClient{ConfigProcess: program.Start(t, g.Cluster, t.TempDir(), env...), name: sdk.name + "-" + kind})
		}
	}
	for _, c := range g.clients {
		c.Do(t, "get", "")
	}
	g.AwaitConfigListeners(t, len(g.clients))
	PublishConfig(t, g.AwaitLeader(t), "app.yaml", g.main)
	g.check(t, "publish main")

	setRelease(t, g.AwaitLeader(t), "confirmed", "--tag", "blue", "--wait")
	g.AwaitLeader(t).RequireTool(t, "appconfig", "gray", "promote", "app.yaml", "--wait")
	g.main = "confirmed"
	g.check(t, "wait for every SDK")

	tagged := []string{"java2-tag", "java3-tag", "go-tag", "python3-tag"}
	g.run(t,
		&grayRelease{name: "beta", rule: []string{"--address", "127.0.0.1"}, clients: []string{"java1-poll", "python2-poll"}},
		&grayRelease{name: "tag_blue", rule: []string{"--tag", "blue"}, clients: tagged},
		&grayRelease{name: "label_zone=a", rule: []string{"--label", "zone=a"}, clients: []string{"java2-zone", "java3-zone", "go-zone", "python3-zone"}},
	)
	g.run(t,
		&grayRelease{
			name: "beta", rule: []string{"--address", strings.Join(append(ownAddresses(t), "127.0.0.22", "127.0.0.32"), ",")},
			clients: []string{"java2-zone", "java3-zone", "go-tag", "go-zone", "python3-tag", "python3-zone"},
		},
		&grayRelease{name: "label_nacos.config.gray.label=early", rule: []string{"--label", "nacos.config.gray.label=early"}, clients: tagged},
	)
}
