//go:build linux && !race

package drain

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// Twenty instances are replaced one by one under 1,000 calls a second. Each is drained, and closes its
// connections a second later without a deregistration. No caller repeats a call.
func TestRuntimes_RollingDeployment(t *testing.T) {
	Long(t)
	Alone(t)
	const service, instances, rate = "orders", 20, 320
	rates := map[string]int{"java": rate, "python": 80} // a lookup in the SDK for Python takes milliseconds
	var programs []external.ConfigProgram
	for language, version := range map[string]string{"java": "2.5.1", "python": "3.2.0"} {
		p := external.InstallConfigProgram(t, language, version)
		programs = append(programs, external.ConfigProgram{
			Path: filepath.Join(filepath.Dir(p.Path), "caller"),
			Env:  append(p.Env, fmt.Sprint("RATE=", rates[language])),
		})
	}
	c, traffic := StartCluster(t, 3), &drainTraffic{calls: make(map[string]int)}
	c.AwaitLeader(t)
	providers, backends := make([]*client.Client, instances), make([]*drainBackend, instances)
	start := func(k int) {
		providers[k] = DialClient(t, client.ModeGRPC, "", c.Nodes[k%3])
		backends[k] = traffic.backend(t, providers[k], service)
	}
	for k := range instances {
		start(k)
	}
	for _, n := range c.Nodes {
		AwaitAddresses(t, n, service, instances)
	}
	var processes []*external.ConfigProcess
	for _, p := range programs {
		processes = append(processes, p.Start(t, c, t.TempDir(), "SERVICE="+service))
	}
	stopOwn, stopNacos := callWithOwnSDK(t, c.Nodes[0], service, rate), callWithNacosSDK(t, c.Nodes[1], service, rate)
	require.Eventually(t, func() bool { return len(traffic.counts()) == 4 }, 2*time.Minute, 100*time.Millisecond, "not all callers call")

	before, began := traffic.counts(), time.Now()
	var tookMs []int64
	for k := range instances {
		provider, old := providers[k], backends[k]
		start(k)
		result := old.drain(t, c.Nodes[(k+1)%3])
		require.Equal(t, 4, result.Acknowledged)
		tookMs = append(tookMs, result.TookMs)
		old.stop()
		require.NoError(t, provider.Close())
	}
	for caller, calls := range traffic.counts() {
		t.Logf("%-8s %d calls in %v", caller, calls-before[caller], time.Since(began).Round(time.Second/10))
		require.Greater(t, calls, before[caller]+instances)
	}
	require.Empty(t, slices.Concat(stopOwn(), stopNacos()))
	for _, p := range processes {
		_, err := fmt.Fprintln(p.Commands)
		require.NoError(t, err)
		require.Equal(t, "0", external.NextLine(t, p.Results), "failed calls")
	}
	slices.Sort(tookMs)
	traffic.mu.Lock()
	defer traffic.mu.Unlock()
	t.Logf("drains: median %d ms, longest %d ms; %d calls in flight arrived up to %v after the answer", tookMs[instances/2], tookMs[instances-1], traffic.late, traffic.latest)
	require.Zero(t, traffic.stale, "calls that chose an instance after its drain was complete")
}

// callWithNacosSDK is callAtRate for the Go SDK of Nacos.
func callWithNacosSDK(t *testing.T, n *Node, service string, rate int) (stop func() []error) {
	t.Helper()
	dir := t.TempDir()
	sdk, err := clients.NewNamingClient(vo.NacosClientParam{
		ClientConfig:  &constant.ClientConfig{TimeoutMs: 5000, NotLoadCacheAtStart: true, LogDir: dir, CacheDir: dir, LogLevel: "error"},
		ServerConfigs: []constant.ServerConfig{{IpAddr: n.Host, Port: uint64(n.Port)}}, //nolint:gosec // a port
	})
	require.NoError(t, err)
	t.Cleanup(sdk.CloseClient)
	return callAtRate(t, "go", rate, func() (string, error) {
		i, err := sdk.SelectOneHealthyInstance(vo.SelectOneHealthInstanceParam{ServiceName: service})
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("%s:%d", i.Ip, i.Port), nil
	})
}
