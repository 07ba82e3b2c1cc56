package server_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

// BenchmarkFirstPages reports the median time of each first page, the overview and a scrape with
// 10,000 and 100,000 subscribed services, and their ratio.
func BenchmarkFirstPages(b *testing.B) { server.MeasureFirstPages(b, subscribeOnceToEach) }

// subscribeOnceToEach subscribes to services over a few connections, and waits for the first pushes.
func subscribeOnceToEach(b *testing.B, address string, services []string) {
	b.Helper()
	var pushes atomic.Int64
	sessions := openAll(b, address, 20)
	require.NoError(b, each(len(sessions), func(k int) error {
		go sessions[k].receive(true, func(int) { pushes.Add(1) })
		for n := k; n < len(services); n += len(sessions) {
			var answer []byte
			if err := sessions[k].conn.Invoke(b.Context(), unaryMethod, subscription(b, services[n]), &answer); err != nil {
				return err
			}
		}
		return nil
	}))
	require.Eventually(b, func() bool { return pushes.Load() >= int64(len(services)) }, pushTimeout, 10*time.Millisecond)
}
