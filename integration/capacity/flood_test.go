//go:build !race

package capacity

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// A faulty application registers ever new names, with the default limits.
func TestLimits_AFloodIsRefusedInTime(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	metadata := MetadataJSON(t, "text", strings.Repeat("x", 900))
	for name, request := range map[string]func(k int64) Params{
		"persistent services": func(k int64) Params {
			return Params{"serviceName": fmt.Sprint("flood-", k), "ip": "127.0.0.9", "port": "1", "ephemeral": "false", "metadata": metadata}
		},
		"ephemeral instances": func(k int64) Params {
			return Params{
				"serviceName": fmt.Sprint("flood-", k%140_000), "ip": fmt.Sprintf("127.%d.%d.%d", 1+k>>16&127, k>>8&255, k&255), "port": "1",
				"metadata": `{"preserved.heart.beat.timeout":"3600000","preserved.ip.delete.timeout":"3600000"}`,
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := StartNode(t)
			begin := time.Now()
			var sent, refused atomic.Int64
			running := func() bool { // a busy machine needs longer to reach a limit
				return time.Since(begin) < 5*time.Minute || refused.Load() == 0 && time.Since(begin) < 20*time.Minute
			}
			var first sync.Once
			var floods sync.WaitGroup
			for range 16 {
				floods.Go(func() {
					for running() {
						k := sent.Add(1)
						r, err := n.TryRaw(http.MethodPost, V1Instance, "", request(k).With(Params{"namespaceId": "faulty"}).Encode())
						if err == nil && r.Status == http.StatusBadRequest && strings.Contains(r.Body, "--limit-") {
							refused.Add(1)
							first.Do(func() { t.Logf("request %d, after %s: %s", k, time.Since(begin).Round(time.Second), r.Body) })
						}
					}
				})
			}
			defer floods.Wait()
			for k := 0; running(); k++ {
				s := Service{Namespace: "sound", Name: fmt.Sprint("service-", k)}
				Register(t, n, s.At("127.0.0.1", 80))
				RequireHosts(t, n, s, "127.0.0.1:80")
				Pause(t, time.Second)
			}
			t.Logf("%d requests, %d refused; peak of memory %d MB", sent.Load(), refused.Load(), n.PeakResident(t))
			require.Positive(t, refused.Load())
			require.Less(t, n.PeakResident(t), 4<<10)
		})
	}
}
