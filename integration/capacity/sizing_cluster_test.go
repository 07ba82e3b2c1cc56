//go:build linux && !race

package capacity

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// sizedCluster is nodes under the load of rollcall bench, with a login. Each node has a network
// interface of its own.
type sizedCluster struct {
	*Cluster
	b       *testing.B
	servers string
	token   string
	ctx     context.Context // of the load
	endLoad context.CancelFunc
}

const sizingProfiles = "6060"

func startSizedCluster(b *testing.B, size int) sizedCluster {
	b.Helper()
	c := StartCluster(b, size, StartNetwork(b).On(), WithArgs("--pprof", "0.0.0.0:"+sizingProfiles))
	token := c.Nodes[0].AddApplication(b, "shop", "writer")
	var servers []string
	for _, n := range c.Nodes {
		Eventually(b, time.Minute, func() error {
			conn, err := TryConnect(n.GRPCAddr(), WithLogin(token))
			if err != nil {
				return err
			}
			defer conn.Close()
			return Succeed(conn, "ServiceQueryRequest", Service{Name: "any"}.Fields())
		})
		servers = append(servers, token+"@"+n.Addr())
	}
	ctx, cancel := context.WithCancel(b.Context())
	return sizedCluster{c, b, strings.Join(servers, ","), token, ctx, cancel}
}

// total returns the sum of a metric over the nodes.
func (c sizedCluster) total(metric string) (sum float64) {
	for _, n := range c.Nodes {
		sum += n.Metric(c.b, metric)
	}
	return sum
}

// await waits until the total of a metric has reached a value.
func (c sizedCluster) await(metric string, want int) {
	Eventually(c.b, 8*time.Minute, func() error {
		if have := int(c.total(metric)); have < want {
			return fmt.Errorf("%s is %d instead of %d", metric, have, want)
		}
		return nil
	})
}

// start starts rollcall bench, which is killed when the benchmark ends.
func (c sizedCluster) start(args string, out io.Writer) *exec.Cmd {
	path, err := Binary()
	require.NoError(c.b, err)
	cmd := exec.CommandContext(c.ctx, path, strings.Fields("bench --quiet --server "+c.servers+" "+args)...) //nolint:gosec // the program under test
	cmd.Env = CleanEnv()
	cmd.Stdout = out
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = ChildAttr()
	require.NoError(c.b, cmd.Start())
	return cmd
}

// hold runs a scenario until the benchmark ends.
func (c sizedCluster) hold(format string, args ...any) {
	cmd := c.start(fmt.Sprintf(format+" --duration 15m", args...), nil)
	c.b.Cleanup(func() {
		_ = cmd.Wait() // it was killed
		require.Equal(c.b, -1, cmd.ProcessState.ExitCode(), "%s ended too early", format)
	})
}

// call runs a scenario at a rate for a time. finish waits for its end, and requires that the nodes have kept up.
func (c sizedCluster) call(scenario string, rate int, d time.Duration) (finish func()) {
	var out bytes.Buffer
	cmd := c.start(fmt.Sprintf("%s --connections 30 --rate %d --duration %v -o json", scenario, rate, d), &out)
	return func() {
		require.NoError(c.b, cmd.Wait(), scenario)
		var result struct{ Rate, Errors float64 }
		require.NoError(c.b, json.Unmarshal(out.Bytes(), &result))
		require.Zero(c.b, result.Errors, scenario)
		require.InEpsilon(c.b, rate, result.Rate, 0.1, "calls a second of %s", scenario)
	}
}

// watch returns the mean need of the nodes for a time, and their mean resident memory at its end.
func (c sizedCluster) watch(d time.Duration) (mean need, rss float64) {
	share := 1 / float64(len(c.Nodes))
	read := func() (total need, rss float64) {
		for k, u := range UsageOf(c.b, c.Nodes) {
			pid, err := c.Nodes[k].PID()
			require.NoError(c.b, err)
			counts, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
			require.NoError(c.b, err)
			total = total.plus(share,
				need{needCores: u.CPU.Seconds(), needNetwork: float64(u.Sent), needDisk: c.number(counts, `\nwrite_bytes: `)})
			rss += share * float64(u.RSS)
		}
		return total, rss
	}
	before, _ := read()
	began := time.Now()
	<-time.After(d)
	after, rss := read()
	mean = after.plus(-1, before).times(1 / time.Since(began).Seconds())
	for _, n := range c.Nodes {
		mean[needData] += share * c.data(n)
	}
	return mean, rss
}

// data returns the bytes of a node's stacks and live heap.
func (c sizedCluster) data(n *Node) float64 {
	var stats []byte
	for range 2 { // the second collection empties the pools
		url := "http://" + net.JoinHostPort(n.Host, sizingProfiles) + "/debug/pprof/heap?gc=1&debug=1"
		request, err := http.NewRequestWithContext(c.b.Context(), http.MethodGet, url, nil)
		require.NoError(c.b, err)
		answer, err := n.HTTP.Do(request)
		require.NoError(c.b, err)
		stats, err = io.ReadAll(answer.Body)
		require.NoError(c.b, errors.Join(err, answer.Body.Close()))
	}
	return c.number(stats, "# HeapAlloc = ") + c.number(stats, "# Stack = ")
}

// number returns the number behind a label.
func (c sizedCluster) number(text []byte, label string) float64 {
	found := regexp.MustCompile(label + `(\d+)`).FindSubmatch(text)
	require.NotNil(c.b, found, label)
	n, err := strconv.ParseFloat(string(found[1]), 64)
	require.NoError(c.b, err)
	return n
}
