//go:build linux && !race

package appconfig

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// Each SDK publishes, reads, changes and removes: before its node is killed, without that node, and after
// its restart. The listener is called exactly once for each change.
func TestRuntimes_AppConfigSDKs(t *testing.T) {
	ParallelWithRuntimes(t)
	for _, name := range []string{"java-1.4.7", "java-2.0.4", "java-2.5.1", "java-3.1.1", "java-3.2.1", "go-v2-2.3.2", "python-2.0.11", "python-3.2.0", "node-2.6.3"} {
		t.Run(name, func(t *testing.T) {
			last := strings.LastIndex(name, "-")
			client, version := name[:last], name[last+1:]
			program := external.InstallConfigProgram(t, client, version)
			c := StartCluster(t, 3)
			p := program.Start(t, c, t.TempDir())
			p.Do(t, "get", "")
			if client == "node" { // it calls a new listener with the current content
				p.Notified(t, "")
			}
			round := func(phase string) {
				var times []time.Duration
				for _, command := range []string{"publish " + phase + "-1", "publish " + phase + "-2", "remove"} {
					Pause(t, Secs(0.5)) // Java limits equal requests to five a second
					_, content, _ := strings.Cut(command, " ")
					c.AwaitConfigListeners(t, 1)
					p.Do(t, command, "true")
					times = append(times, p.Notified(t, content))
					p.Do(t, "get", content)
				}
				t.Logf("%-9s the listener was called after %v", phase, times)
			}
			round("healthy")
			used := c.AwaitConfigListeners(t, 1)
			used.Kill(t)
			round("killed")
			require.NoError(t, used.Start())
			round("restarted")
			Pause(t, Secs(0.5))
			require.Empty(t, p.Changes)
		})
	}
}

// Java 3.x calls the default namespace "public" and 2.x leaves it blank. Each sees the other's changes.
func TestRuntimes_AppConfigDefaultNamespace(t *testing.T) {
	ParallelWithRuntimes(t)
	c := StartCluster(t, 3)
	both := []*external.ConfigProcess{
		external.InstallConfigProgram(t, "java", "2.5.1").Start(t, c, t.TempDir()),
		external.InstallConfigProgram(t, "java", "3.1.1").Start(t, c, t.TempDir()),
	}
	round := func() {
		c.AwaitConfigListeners(t, len(both))
		for k, writer := range both {
			for _, command := range []string{fmt.Sprint("publish from-", k), "remove"} {
				_, content, _ := strings.Cut(command, " ")
				writer.Do(t, command, "true")
				for _, p := range both {
					p.Notified(t, content)
					p.Do(t, "get", content)
				}
			}
		}
	}
	round()
	c.AwaitConfigListeners(t, len(both)).Kill(t)
	round()
}

// A Spring Boot application with one server address registers, reads its configuration and refreshes it.
// It also starts without a quorum, and from its snapshot without any node.
func TestRuntimes_AppConfigSpring(t *testing.T) {
	ParallelWithRuntimes(t)
	program := external.InstallConfigProgram(t, "spring", "2023.0.3.4")
	c := StartCluster(t, 3)
	home := t.TempDir()
	PublishConfig(t, c.Nodes[0], "app.yaml", "greeting: hello")
	app := program.Start(t, c, home)
	app.Do(t, "get", "hello")
	Eventually(t, Secs(20), func() error {
		if hosts := List(t, c.Nodes[0], Params{"serviceName": "shop"}).Addrs(); len(hosts) != 1 {
			return fmt.Errorf("the instances are %v", hosts)
		}
		return nil
	})
	refresh := func(greeting string) {
		c.AwaitConfigListeners(t, 1)
		PublishConfig(t, c.AwaitLeader(t), "app.yaml", "greeting: "+greeting)
		t.Logf("the property was refreshed after %v", app.Notified(t, greeting))
	}
	refresh("hi")
	c.AwaitConfigListeners(t, 1).Kill(t)
	refresh("welcome")
	app.Kill()

	last := c.AwaitLeader(t) // the leader has applied the last write
	for _, n := range c.Running() {
		if n != last {
			n.Kill(t)
		}
	}
	t.Run("no snapshot, one node", func(t *testing.T) {
		program.Start(t, c, t.TempDir()).Do(t, "get", "welcome")
	})
	last.Kill(t)
	t.Run("snapshot, no node", func(t *testing.T) {
		// By default the discovery starter ends an application that cannot register.
		program.Start(t, c, home, "SPRING_CLOUD_NACOS_DISCOVERY_FAILFAST=false").Do(t, "get", "welcome")
	})
}
