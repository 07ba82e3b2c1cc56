package server

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/internal/testing/metricstest"
	"rollcall/naming"
)

var update = flag.Bool("update", false, "rewrite the generated files")

func TestReference_HasAllMetrics(t *testing.T) {
	t.Parallel()
	const page = "../docs/reference/metrics.md"
	cfg := dnsConfig(t) // and every other setting that adds a metric
	cfg.TLSCert = filepath.Join(t.TempDir(), "node.pem")
	cfg.TLSKey, cfg.BackupDir = cfg.TLSCert, t.TempDir()
	writeCertificate(t, cfg.TLSCert, 1, time.Hour)
	standalone := runNode(t, cfg)
	cfg = nodeConfig(t)
	cfg.Bind, cfg.Port = fmt.Sprintf("127.%d.%d.1", 1+rand.IntN(250), rand.IntN(250)), 18848
	cfg.BootstrapExpect, cfg.Join = 1, cfg.Bind+":17847"
	member := runNode(t, cfg)

	sdkMetrics, sdkConfig := prometheus.NewRegistry(), client.DefaultConfig()
	sdkConfig.Servers, sdkConfig.Metrics = []string{member.HTTPAddr()}, sdkMetrics
	sdk, err := client.New(t.Context(), sdkConfig)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, sdk.Close()) })
	_, err = sdk.Subscribe(t.Context(), naming.ServiceKey{Name: "orders"}, naming.Filter{}, func(client.Change) {})
	require.NoError(t, err)
	// The histograms of pushes show their type only after the first push.
	wait(t, func() bool {
		families, err := member.metrics.Gather()
		return err == nil && slices.ContainsFunc(families, func(f *dto.MetricFamily) bool {
			return f.GetName() == "rollcall_push_ack_seconds"
		})
	})

	metricstest.Reference(t, page, "node", *update, standalone.metrics, member.metrics)
	metricstest.Reference(t, page, "SDK", *update, sdkMetrics)
}
