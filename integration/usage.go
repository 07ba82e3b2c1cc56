package integration

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// ReportLatencies reports the median, the 99th percentile and the maximum. It sorts the times.
func ReportLatencies(b *testing.B, times []time.Duration) {
	b.Helper()
	slices.Sort(times)
	ms := func(q float64) float64 { return float64(times[int(q*float64(len(times)-1))].Microseconds()) / 1000 }
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ms(0.5), "p50-ms")
	b.ReportMetric(ms(0.99), "p99-ms")
	b.ReportMetric(ms(1), "max-ms")
}

// Usage is the processor time and memory of a process.
type Usage struct {
	CPU  time.Duration
	Sent int // bytes
	RSS  int // bytes
}

// UsageOf returns what the process of each node has used.
func UsageOf(tb testing.TB, nodes []*Node) []Usage {
	tb.Helper()
	out := make([]Usage, len(nodes))
	for k, node := range nodes {
		p, err := node.process()
		require.NoError(tb, err)
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.cmd.Process.Pid))
		require.NoError(tb, err)
		fields := strings.Fields(string(stat)[strings.LastIndexByte(string(stat), ')')+1:])
		number := func(n int) int {
			v, err := strconv.Atoi(fields[n-3])
			require.NoError(tb, err)
			return v
		}
		out[k].CPU = time.Duration(number(14)+number(15)) * 10 * time.Millisecond // ticks of 1/100 s
		out[k].RSS = number(24) * os.Getpagesize()
		dev, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/dev", p.cmd.Process.Pid)) // of its own namespace
		require.NoError(tb, err)
		for line := range strings.Lines(string(dev)) {
			if name, counts, ok := strings.Cut(strings.TrimSpace(line), ":"); ok && name == "eth0" {
				out[k].Sent, err = strconv.Atoi(strings.Fields(counts)[8])
				require.NoError(tb, err)
			}
		}
	}
	return out
}

// PrivateMemory returns the resident bytes of a process that belong to no file.
func PrivateMemory(pid int) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	var kB int
	_, err = fmt.Sscan(rest, &kB)
	return kB << 10, err
}

// PeakResident returns the most memory that the process had, in MB.
func (n *Node) PeakResident(t *testing.T) (mb int) {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.Cmd().Process.Pid))
	require.NoError(t, err)
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(line, &mb)
	require.NoError(t, err)
	return mb >> 10
}

// Resident returns the memory of the process, in MB.
func (n *Node) Resident(t *testing.T) (mb int) {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.Cmd().Process.Pid))
	require.NoError(t, err)
	_, line, found := strings.Cut(string(status), "VmRSS:")
	require.True(t, found)
	_, err = fmt.Sscan(line, &mb)
	require.NoError(t, err)
	return mb >> 10
}
