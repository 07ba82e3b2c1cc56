package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

func crowdedConfig(n int) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: fmt.Sprintf("crowd-%06d", n)}
}

// storeConfigs adds the configurations with a range of numbers. Each has a line with its number, then the filler.
func (c *crowdedNode) storeConfigs(from, to int, filler string) {
	var items []appconfig.Item
	for n := from; n < to; n++ {
		items = append(items, appconfig.Item{Key: crowdedConfig(n), Edit: func(config *appconfig.Config) error {
			config.Content = fmt.Sprintf("number=%d\n%s", n, filler)
			return nil
		}})
	}
	_, err := c.configs.Import(c.tb.Context(), items, appconfig.Overwrite, appconfig.Write{})
	require.NoError(c.tb, err)
}

// askJSON sends a body with POST, or without one GET, and decodes the answer.
func (c *crowdedNode) askJSON(path, body string, into any) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(c.tb.Context(), method, "http://"+c.HTTPAddr()+path, strings.NewReader(body))
	require.NoError(c.tb, err)
	request.Header.Set("Accept-Encoding", "identity") // pooled compressors would blur the allocations
	if body != "" {
		request.Header.Set("Content-Type", "application/json")
	}
	answer, err := http.DefaultClient.Do(request)
	require.NoError(c.tb, err)
	defer answer.Body.Close()
	require.Equal(c.tb, http.StatusOK, answer.StatusCode, path)
	require.NoError(c.tb, json.NewDecoder(answer.Body).Decode(into), path)
}

// configPages returns a call for a page of 10 of each list of configurations.
func (c *crowdedNode) configPages() map[string]func() {
	var first api.List[api.ConfigState]
	c.askJSON("/rollcall/v1/configs?size=400", "", &first)
	require.NotEmpty(c.tb, first.Next)
	calls := make(map[string]func())
	for name, path := range map[string]string{
		"configs":                 "/rollcall/v1/configs?size=10",
		"configs, later page":     "/rollcall/v1/configs?size=10&after=" + first.Next,
		"configs, all namespaces": "/rollcall/v1/configs?size=10&namespace=*",
		"v1 accurate":             "/nacos/v1/cs/configs?search=accurate&dataId=&group=&pageNo=1&pageSize=10",
		"v1 blur":                 "/nacos/v1/cs/configs?search=blur&dataId=&group=&pageNo=1&pageSize=10",
		"v3":                      "/nacos/v3/admin/cs/config/list?dataId=&groupName=&pageNo=1&pageSize=10",
	} {
		calls[name] = func() {
			var page json.RawMessage
			c.askJSON(path, "", &page)
			require.Equal(c.tb, 10, strings.Count(string(page), `"dataId"`), path)
		}
	}
	return calls
}

// BenchmarkConfigPages reports the median time of a page of 10 among 10,000 and 100,000 configurations, and
// their ratio.
func BenchmarkConfigPages(b *testing.B) {
	sizes := [...]int{10_000, 100_000}
	var calls [len(sizes)]map[string]func()
	for n, size := range sizes {
		c := newCrowdedNode(b)
		c.storeConfigs(0, size, "")
		calls[n] = c.configPages()
	}
	for _, name := range slices.Sorted(maps.Keys(calls[0])) {
		b.Run(name, func(b *testing.B) {
			var took [len(sizes)][]time.Duration
			for b.Loop() {
				for n := range sizes {
					began := time.Now()
					calls[n][name]()
					took[n] = append(took[n], time.Since(began))
				}
			}
			var medians [len(sizes)]float64
			for n, size := range sizes {
				slices.Sort(took[n])
				medians[n] = float64(took[n][len(took[n])/2]) / float64(time.Microsecond)
				b.ReportMetric(medians[n], fmt.Sprintf("µs-at-%d", size))
			}
			b.ReportMetric(medians[1]/medians[0], "ratio")
		})
	}
}

// requireAtMost measures until a sample is within a limit: the counts are those of the process, to which
// background work only adds.
func requireAtMost(t *testing.T, limit uint64, what string, measure func() uint64) {
	t.Helper()
	sample := measure()
	for deadline := time.Now().Add(nodeWait); sample > limit && time.Now().Before(deadline); {
		sample = measure()
	}
	t.Logf("%s: %d bytes", what, sample)
	require.LessOrEqual(t, sample, limit, what)
}

func TestConfigLists_LargeFiles_NeedLittleMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	files := 100
	if os.Getenv("ROLLCALL_LONG") != "" {
		files = 1000
	}
	c := newCrowdedNode(t)
	c.storeConfigs(0, files, strings.Repeat("a line of 20 bytes.\n", 25_000))

	requireAtMost(t, uint64(files)*20_000, "allocated for the list", func() uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		listed := 0
		for next, more := "", true; more; more = next != "" {
			var page api.List[api.ConfigState]
			c.askJSON("/rollcall/v1/configs?size=500&after="+next, "", &page)
			listed, next = listed+len(page.Items), page.Next
		}
		runtime.ReadMemStats(&after)
		require.Equal(t, files, listed)
		return after.TotalAlloc - before.TotalAlloc
	})

	t.Run("search", func(t *testing.T) {
		if os.Getenv("ROLLCALL_LONG") == "" {
			t.Skip("make test-full-size runs this test, because its collections starve the search on a busy machine")
		}
		requireAtMost(t, 20_000_000, "live during the search", func() uint64 {
			return liveGrowth(func() {
				found := 0
				for next, more := "", true; more; more = next != "" {
					var page api.ConfigMatches
					c.askJSON("/rollcall/v1/configs/search?size=500&after="+next, `{"text":"number="}`, &page)
					found += len(page.Items)
					next = page.Next
				}
				require.Equal(t, files, found)
			})
		})
	})
}

// liveGrowth returns by how many bytes the reachable memory grows at most while a function runs.
func liveGrowth(run func()) (growth uint64) {
	live := func() uint64 {
		runtime.GC()
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	before, stop, result := live(), make(chan struct{}), make(chan uint64)
	go func() {
		for peak := before; ; peak = max(peak, live()) {
			select {
			case <-stop:
				result <- peak - before
				return
			default:
			}
		}
	}()
	defer func() { // also if the test fails
		close(stop)
		growth = <-result
	}()
	run()
	return 0
}
