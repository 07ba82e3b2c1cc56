//go:build linux && !race

package integration

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// configProgram is the installed program config of a folder under clients; see clients/README.md.
type configProgram struct {
	path string
	env  []string
}

func installConfigProgram(t *testing.T, client, version string) configProgram {
	t.Helper()
	folder, err := filepath.Abs(filepath.Join("clients", client))
	require.NoError(t, err)
	return configProgram{filepath.Join(folder, "config"), installClient(t, folder, version)}
}

// configProcess is a running configProgram.
type configProcess struct {
	commands         io.Writer
	results, changes chan string
	kill             func()
}

// start runs the program until the test ends. The SDK keeps its snapshots in home.
func (p configProgram) start(t *testing.T, c *Cluster, home string, env ...string) *configProcess {
	t.Helper()
	var servers []string
	for _, n := range c.Nodes {
		servers = append(servers, n.Addr())
	}
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	cmd := group(ctx, p.path, slices.Concat(p.env, []string{"HOME=" + home, "SERVERS=" + strings.Join(servers, ",")}, env))
	var log logBuffer
	cmd.Dir, cmd.Stderr = home, &log
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	process := &configProcess{in, make(chan string, 1), make(chan string, 1000), sync.OnceFunc(func() {
		cancel()
		_ = cmd.Wait() // reports the signal
	})}
	go func() {
		defer close(process.results)
		defer close(process.changes)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			switch word, value, _ := strings.Cut(lines.Text(), " "); word {
			case "result":
				process.results <- value
			case "changed":
				process.changes <- value
			}
		}
	}()
	t.Cleanup(func() {
		if process.kill(); t.Failed() {
			t.Logf("output of the client:\n%s", log.tail())
		}
	})
	return process
}

func nextLine(t *testing.T, lines <-chan string) string {
	t.Helper()
	select {
	case line, ok := <-lines:
		require.True(t, ok, "the client has exited")
		return line
	case <-time.After(2 * time.Minute):
		require.FailNow(t, "the client has printed nothing")
		return ""
	}
}

// result sends a command once, and returns its result.
func (p *configProcess) result(t *testing.T, command string) string {
	t.Helper()
	_, err := fmt.Fprintln(p.commands, command)
	require.NoError(t, err)
	return nextLine(t, p.results)
}

// do repeats a command until it has the result: an SDK fails while it changes the node.
func (p *configProcess) do(t *testing.T, command, want string) {
	t.Helper()
	eventually(t, time.Minute, func() error {
		if got := p.result(t, command); got != want {
			t.Logf("%s: got %q, want %q", command, got, want)
			pause(t, time.Second)
			return fmt.Errorf("%s failed", command)
		}
		return nil
	})
}

// notified requires that the next call of the listener has the content, and returns how long it waited.
func (p *configProcess) notified(t *testing.T, want string) time.Duration {
	t.Helper()
	began := time.Now()
	require.Equal(t, want, nextLine(t, p.changes))
	return time.Since(began).Round(time.Millisecond)
}

// awaitConfigListeners waits until the running nodes have at least so many listeners together, and
// returns a node that has one.
func (c *Cluster) awaitConfigListeners(t *testing.T, want int) (used *Node) {
	t.Helper()
	eventually(t, time.Minute, func() error {
		got := 0
		for _, n := range c.Running() {
			if count := int(n.metric(t, "rollcall_appconfig_listeners")); count > 0 {
				got, used = got+count, n
			}
		}
		if got < want {
			return fmt.Errorf("%d of %d listeners", got, want)
		}
		return nil
	})
	return used
}

// Each SDK publishes, reads, changes and removes: before its node is killed, without that node, and after
// its restart. The listener is called exactly once for each change.
func TestRuntimes_AppConfigSDKs(t *testing.T) {
	long(t)
	for _, name := range []string{"java-1.4.7", "java-2.0.4", "java-2.5.1", "java-3.1.1", "java-3.2.1", "go-v2-2.3.2", "python-2.0.11", "python-3.2.0", "node-2.6.3"} {
		t.Run(name, func(t *testing.T) {
			last := strings.LastIndex(name, "-")
			client, version := name[:last], name[last+1:]
			program, c := installConfigProgram(t, client, version), StartCluster(t, 3)
			p := program.start(t, c, t.TempDir())
			p.do(t, "get", "")
			if client == "node" { // it calls a new listener with the current content
				p.notified(t, "")
			}
			round := func(phase string) {
				var times []time.Duration
				for _, command := range []string{"publish " + phase + "-1", "publish " + phase + "-2", "remove"} {
					pause(t, secs(0.5)) // Java limits equal requests to five a second
					_, content, _ := strings.Cut(command, " ")
					c.awaitConfigListeners(t, 1)
					p.do(t, command, "true")
					times = append(times, p.notified(t, content))
					p.do(t, "get", content)
				}
				t.Logf("%-9s the listener was called after %v", phase, times)
			}
			round("healthy")
			used := c.awaitConfigListeners(t, 1)
			used.Kill(t)
			round("killed")
			require.NoError(t, used.Start())
			round("restarted")
			pause(t, secs(0.5))
			require.Empty(t, p.changes)
		})
	}
}

// Java 3.x calls the default namespace "public" and 2.x leaves it blank. Each sees the other's changes.
func TestRuntimes_AppConfigDefaultNamespace(t *testing.T) {
	long(t)
	c := StartCluster(t, 3)
	both := []*configProcess{
		installConfigProgram(t, "java", "2.5.1").start(t, c, t.TempDir()),
		installConfigProgram(t, "java", "3.1.1").start(t, c, t.TempDir()),
	}
	round := func() {
		c.awaitConfigListeners(t, len(both))
		for k, writer := range both {
			for _, command := range []string{fmt.Sprint("publish from-", k), "remove"} {
				_, content, _ := strings.Cut(command, " ")
				writer.do(t, command, "true")
				for _, p := range both {
					p.notified(t, content)
					p.do(t, "get", content)
				}
			}
		}
	}
	round()
	c.awaitConfigListeners(t, len(both)).Kill(t)
	round()
}

// A Spring Boot application with one server address registers, reads its configuration and refreshes it.
// It also starts without a quorum, and from its snapshot without any node.
func TestRuntimes_AppConfigSpring(t *testing.T) {
	long(t)
	program, c, home := installConfigProgram(t, "spring", "2023.0.3.4"), StartCluster(t, 3), t.TempDir()
	publishConfig(t, c.Nodes[0], "app.yaml", "greeting: hello")
	app := program.start(t, c, home)
	app.do(t, "get", "hello")
	eventually(t, secs(20), func() error {
		if hosts := list(t, c.Nodes[0], Params{"serviceName": "shop"}).Addrs(); len(hosts) != 1 {
			return fmt.Errorf("the instances are %v", hosts)
		}
		return nil
	})
	refresh := func(greeting string) {
		c.awaitConfigListeners(t, 1)
		publishConfig(t, c.await(t), "app.yaml", "greeting: "+greeting)
		t.Logf("the property was refreshed after %v", app.notified(t, greeting))
	}
	refresh("hi")
	c.awaitConfigListeners(t, 1).Kill(t)
	refresh("welcome")
	app.kill()

	last := c.await(t) // the leader has applied the last write
	for _, n := range c.Running() {
		if n != last {
			n.Kill(t)
		}
	}
	t.Run("no snapshot, one node", func(t *testing.T) {
		program.start(t, c, t.TempDir()).do(t, "get", "welcome")
	})
	last.Kill(t)
	t.Run("snapshot, no node", func(t *testing.T) {
		// By default the discovery starter ends an application that cannot register.
		program.start(t, c, home, "SPRING_CLOUD_NACOS_DISCOVERY_FAILFAST=false").do(t, "get", "welcome")
	})
}
