//go:build linux

package monitor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// demoProcesses returns the processes whose working directory is below the visitor's home.
func demoProcesses(t *testing.T, d *Demo) (found []string) {
	t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*/cwd")
	require.NoError(t, err)
	for _, link := range all {
		if dir, _ := os.Readlink(link); strings.HasPrefix(dir, d.Home+"/") {
			found = append(found, link)
		}
	}
	return found
}

// requireNothingLeft stops the demo with a signal.
func requireNothingLeft(t *testing.T, d *Demo, signal os.Signal) {
	t.Helper()
	require.NotEmpty(t, demoProcesses(t, d))
	require.Zero(t, d.Stop(t, signal))
	require.Empty(t, demoProcesses(t, d))
	files, err := os.ReadDir(d.Home)
	require.NoError(t, err)
	require.Empty(t, files)
}

// otherCluster returns the variables of a visitor who works with another cluster, which must get no request.
func otherCluster(t *testing.T) []string {
	t.Helper()
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Error("called", r.URL) }))
	t.Cleanup(other.Close)
	config := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(config, "rollcall"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(config, "rollcall", "contexts.yaml"), []byte("{unreadable"), 0o600))
	return []string{
		"ROLLCALL_SERVER=" + other.URL, "ROLLCALL_JOIN=" + other.Listener.Addr().String(), "ROLLCALL_TOKEN=other",
		"ROLLCALL_CONTEXT=production", "ROLLCALL_NAMESPACE=production", "XDG_CONFIG_HOME=" + config,
		"HTTP_PROXY=" + other.URL, "HTTPS_PROXY=" + other.URL,
	}
}

func TestDemo_SuggestionsWorkAsPrinted(t *testing.T) {
	t.Parallel()
	d := StartDemo(t, otherCluster(t)...)
	require.Len(t, d.Suggestions, 6)
	drain := d.Suggestions[0]
	deploy := d.Suggestions[1]
	rollout := d.Suggestions[2]
	incident := d.Suggestions[3]
	kill := d.Suggestions[4]
	explain := d.Suggestions[5]
	next := func(pattern string) []string { return d.Await(t, len(d.Output()), pattern) }
	prints := func(line, pattern string) {
		Eventually(t, DemoTimeout, func() error {
			if output, _ := d.Paste(t, line); !regexp.MustCompile(pattern).MatchString(output) {
				return fmt.Errorf("%s does not print %s:\n%s", line, pattern, output)
			}
			return nil
		})
	}
	const served = ` +[1-9]\d*/s`

	require.Contains(t, d.RequirePaste(t, drain[0]), "3 of 3 subscribers have acknowledged")
	next(`inventory-1 +0/s +inventory-2` + served)
	d.RequirePaste(t, drain[1])

	d.RequirePaste(t, deploy[0])
	refusal, err := d.Paste(t, deploy[1])
	require.Error(t, err)
	require.Contains(t, refusal, "has not passed its health check")
	require.Regexp(t, `starting .* 500`, d.RequirePaste(t, deploy[2]))

	killed := len(d.Output())
	d.RequirePaste(t, kill[0])
	prints(kill[1], `(?m)^demo-3 .*(unreachable|down)`)
	d.RequirePaste(t, kill[2])
	d.Await(t, killed, `(?s)demo-3 has exited \(signal: killed\).*demo-3 runs again`)
	require.Equal(t, "0", next(`(\d+) failed +inventory-1` + served)[1], "failed calls")

	rolledOut := len(d.Output())
	prints(rollout[0], `(?s)step 1: 1 of 3 addresses.*the rollout was withdrawn`) // once the clients of the node are back
	d.Await(t, rolledOut, `orders-\d runs again`)
	require.Equal(t, 1, strings.Count(d.Output()[rolledOut:], "has exited"))

	published := len(d.Output())
	d.RequirePaste(t, incident[0])
	prints(incident[1], `warning +no-instances +orders: .*\n`+
		` +changed before: demo-orders.yaml, version 4, .* received by 3 of 3 failed instances`)
	d.Await(t, published, `orders-1 \S+ has exited \(timeout "soon" is not a duration\)`)
	d.Await(t, published, `, [1-9]\d* failed`)
	d.RequirePaste(t, incident[2])
	prints(incident[1], `(?s)Everything is all right.* 9 instances`)
	next(`inventory-1` + served)

	require.Regexp(t, `^orders \S+ was removed: its application deregistered it \(.*, by the client at 127.0.[01].1:\d+\)`,
		d.RequirePaste(t, explain[0]))
	requireNothingLeft(t, d, os.Interrupt)
}

func TestDemo_Hangup_LeavesNothing(t *testing.T) {
	t.Parallel()
	requireNothingLeft(t, StartDemo(t), syscall.SIGHUP)
}

func TestDemo_Killed_ItsProcessesAndCommandsEnd(t *testing.T) {
	t.Parallel()
	d := StartDemo(t)
	require.NotEmpty(t, demoProcesses(t, d))
	d.Stop(t, os.Kill)
	Eventually(t, DemoTimeout, func() error {
		if left := demoProcesses(t, d); left != nil {
			return fmt.Errorf("still running: %s", left)
		}
		return nil
	})
	require.NoFileExists(t, strings.Fields(d.Suggestions[0][0])[0])
	pids, err := filepath.Glob(d.Home + "/*/*.pid")
	require.NoError(t, err)
	require.Empty(t, pids)
}
