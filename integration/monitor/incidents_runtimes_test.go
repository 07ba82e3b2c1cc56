//go:build linux && !race

package monitor

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// awaitSuggestion waits until status prints a line that begins with start. It returns the publications that status
// lists below that line, and the arguments of the command that it suggests.
func awaitSuggestion(t *testing.T, n *Node, start string, deadline time.Time) (changes string, command []string) {
	t.Helper()
	pattern := regexp.MustCompile(`(?m)^` + start + ".*\n((?:\\s+changed before: .*\n)*)\\s+-> [^`]*`rollcall ([^`]+)`")
	for ; ; Pause(t, time.Second) {
		out, errs, _ := n.Tool(t, "status")
		require.True(t, time.Now().Before(deadline), "status has not shown %q in time:\n%s%s", start, out, errs)
		if match := pattern.FindStringSubmatch(out); match != nil {
			t.Log(match[0])
			return match[1], strings.Fields(match[2])
		}
	}
}

// tieCounts counts the ties between services and configurations. Each service reads only the one with its name.
type tieCounts struct{ wrong, found, missing int }

// check reports a tie to the configuration of another service.
func (c *tieCounts) check(t *testing.T, where, service, dataID string, detail any) {
	t.Helper()
	if dataID != service+".yaml" {
		c.wrong++
		t.Errorf("wrong tie: %s of %s has %s: %+v", where, service, dataID, detail)
	}
}

// count compares the number of ties with the true one.
func (c *tieCounts) count(t *testing.T, what string, got, want int) {
	t.Helper()
	t.Logf("%s: %d of %d", what, got, want)
	if got > want {
		t.Errorf("wrong ties: %s", what)
	}
	c.wrong, c.found, c.missing = c.wrong+max(got-want, 0), c.found+min(got, want), c.missing+max(want-got, 0)
}

// listened checks GET service/configs, and returns its number of configurations.
func (c *tieCounts) listened(t *testing.T, n *Node, service string) int {
	t.Helper()
	configs := ofService[api.List[api.ServiceConfig]](t, n, "configs", service).Items
	for _, config := range configs {
		c.check(t, "service/configs", service, config.DataID, config)
	}
	c.count(t, "configurations of "+service, min(len(configs), 1), 1)
	return len(configs)
}

// changed checks the timeline and the problem of a service, after a version was sent to lost and remaining instances.
func (c *tieCounts) changed(t *testing.T, n *Node, service string, version int64, lost, remaining int) {
	t.Helper()
	for _, m := range ofService[api.Timeline](t, n, "timeline", service).Marks {
		if m.Config != nil {
			c.check(t, "the timeline", service, m.Config.DataID, m)
		}
	}
	var fatal api.PrecedingChange
	for _, change := range changesOf(incidentAt(t, n, service, api.ProblemInstancesLost)) {
		c.check(t, "changed before", service, change.DataID, change.Text)
		if change.DataID == service+".yaml" && change.Version == version {
			fatal = change
		}
	}
	c.count(t, "lost instances of "+service, fatal.Lost.Sent, lost)
	c.count(t, "remaining instances of "+service, fatal.Remaining.Sent, remaining)
	c.count(t, "healthy services that got "+service+".yaml", fatal.HealthyServices, 0)
}

// Three of four Spring processes crash on a publication. Status warns, and its command restores the content.
// Then a gray release ends two of three processes of another application on the same hosts.
func TestRuntimes_Incident(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	program := external.InstallConfigProgram(t, "spring", "2023.0.3.4")
	c := StartCluster(t, 3, WithArgs("--move-rate", "0"))
	n := c.Nodes[0]
	proxy := &Cluster{Nodes: []*Node{StartMoveBalancer(t, c.Nodes).Front}}
	publish := func(dataID, greeting string, command ...string) {
		file := filepath.Join(t.TempDir(), dataID)
		require.NoError(t, os.WriteFile(file, []byte("greeting: "+greeting+"\n"), 0o600))
		n.RequireTool(t, slices.Concat([]string{"appconfig"}, command, []string{dataID, file})...)
	}
	// A process reports the address of its host, while the nodes see that of the proxy. Those on host 4 never crash.
	start := func(service string, hosts ...int) (started []*external.ConfigProcess) {
		for _, host := range hosts {
			address := fmt.Sprint("127.0.0.2", host)
			env := []string{
				"SERVICE=" + service, "DATA_ID=" + service + ".yaml", "SPRING_CLOUD_NACOS_DISCOVERY_IP=" + address,
				"JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx128m -Dcom.alibaba.nacos.client.local.ip=" + address,
			}
			if host != 4 {
				env = append(env, "FATAL=bad")
			}
			started = append(started, program.Start(t, proxy, t.TempDir(), env...))
		}
		for _, p := range started {
			p.Do(t, "get", "good")
		}
		return started
	}
	publish("orders.yaml", "good", "set")
	publish("billing.yaml", "good", "set")
	StartFleet(t, c.Nodes).Subscribe(1, []string{"orders", "billing"}, c.Nodes[1])
	billing, orders := start("billing", 1, 2, 4), start("orders", 1, 2, 3, 4)
	for _, first := range []int{0, 2} { // a rolling restart, two processes at a time
		for _, p := range orders[first : first+2] {
			require.NoError(t, p.Commands.(io.Closer).Close())
		}
		copy(orders[first:], start("orders", first+1, first+2))
	}
	Eventually(t, time.Minute, func() error {
		if hosts := List(t, n, Service{Name: "orders"}.Params()).Addrs(); len(hosts) != len(orders) {
			return fmt.Errorf("orders has %v", hosts)
		}
		return nil
	})
	c.AwaitConfigListeners(t, len(orders)+len(billing))
	var ties tieCounts
	require.Equal(t, 1, ties.listened(t, n, "orders"), "one process of orders has a host of its own")
	ties.listened(t, n, "billing")

	publish("billing.yaml", "harmless", "set")
	published := time.Now()
	publish("orders.yaml", "bad", "set")
	orders[3].Notified(t, "bad")
	changes, undo := awaitSuggestion(t, n, `warning +instances-lost .*orders`, published.Add(90*time.Second))
	t.Logf("status has warned %v after the publication", time.Since(published).Round(time.Second))
	require.Contains(t, changes, "changed before: orders.yaml, version 2,")
	ties.changed(t, n, "orders", 2, 3, 1)
	n.RequireTool(t, undo...)
	require.Equal(t, "greeting: good\n", n.RequireTool(t, "appconfig", "get", "orders.yaml"))
	orders[3].Notified(t, "good")

	publish("billing.yaml", "bad", "gray", "set", "--address", "127.0.0.21,127.0.0.22")
	// No process of billing has ever deregistered, so only the publication makes its loss a warning.
	changes, undo = awaitSuggestion(t, n, `warning +instances-lost .*billing`, time.Now().Add(90*time.Second))
	ties.changed(t, n, "billing", 3, 2, 0)
	ties.listened(t, n, "billing")
	t.Logf("ties: %d wrong, %d found, %d missing", ties.wrong, ties.found, ties.missing)
	require.Contains(t, changes, "changed before: billing.yaml, version 3 (gray release beta),")
	n.RequireTool(t, undo...)
	require.NotContains(t, n.RequireTool(t, "appconfig", "list", "--gray"), "billing.yaml")
	billing[2].Do(t, "get", "harmless")
}
