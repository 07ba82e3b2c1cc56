package server

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/config/appconfig"
)

// BenchmarkPublish_WithHangingWebhooks publishes in turns at a node without webhooks, and at one whose five receivers hang.
func BenchmarkPublish_WithHangingWebhooks(b *testing.B) {
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}))
	b.Cleanup(receiver.Close)
	dir, settings := b.TempDir(), ""
	for n := range 5 {
		settings += fmt.Sprintf("team-%d: {type: slack, url-file: %s/url}\n", n, dir)
	}
	require.NoError(b, os.WriteFile(dir+"/url", []byte(receiver.URL), 0o600))
	require.NoError(b, os.WriteFile(dir+"/webhooks.yaml", []byte(settings), 0o600))

	var nodes [2]*Node
	for k, file := range []string{"", filepath.Join(dir, "webhooks.yaml")} {
		cfg := DefaultConfig()
		cfg.DataDir, cfg.Bind, cfg.Port, cfg.WebhooksFile = b.TempDir(), "127.0.0.1", 0, file
		n, err := newNode(cfg)
		require.NoError(b, err)
		b.Cleanup(func() { require.NoError(b, n.Close()) })
		require.NoError(b, n.Start())
		require.Eventually(b, func() bool { return n.Ready() == nil }, nodeWait, time.Millisecond)
		nodes[k] = n
	}
	var took [2]time.Duration
	ctx := consistency.WithAuthor(b.Context(), consistency.Author{Actor: "dev", User: "dev", Auditor: silentAuditor{}})
	for round := 0; b.Loop(); round++ {
		for k := range nodes {
			k = (k + round) % len(nodes)
			began := time.Now()
			_, err := nodes[k].configs.Set(ctx, ordersYAML(), appconfig.Config{Content: fmt.Sprint("pool: ", round)}, appconfig.Write{})
			took[k] += time.Since(began)
			require.NoError(b, err)
		}
	}
	require.NotEmpty(b, nodes[1].persistent.Audit())
	b.ReportMetric(float64(took[1])/float64(took[0]), "ratio")
}

// silentAuditor makes writes get their entries in the audit.
type silentAuditor struct{}

func (silentAuditor) Wrote()                                    {}
func (silentAuditor) Note(consistency.Author, consistency.Note) {}
