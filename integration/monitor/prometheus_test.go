//go:build linux && !race

package monitor

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
	"rollcall/naming"
)

// A real Prometheus runs the job of the manual and the alert rules as they are shipped.
func TestPrometheus_NamesTheServiceInTargetsAndAlerts(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t)
	e := external.NewEdge(t)
	rules, err := filepath.Abs("../deploy/alerts.yaml")
	require.NoError(t, err)
	e.Write("prometheus-token", n.AddApplication(t, "prometheus", "monitor"))
	e.Write("prometheus.yml",
		strings.Replace(external.Recipe(t, "prometheus.yml"), "127.0.0.1:8848", n.Addr(), 1)+fmt.Sprintf(`
  - {job_name: rollcall, static_configs: [{targets: [%q]}], authorization: {credentials_file: prometheus-token}}
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%q]
`, n.Addr(), rules))
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token = []string{n.Addr()}, n.AddApplication(t, "shop", "writer")
	shop, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { _ = shop.Close() })
	orders, instance := naming.ServiceKey{Group: "checkout", Name: "orders"}, naming.NewInstance("127.0.0.1", 1)
	require.NoError(t, shop.Register(t.Context(), orders, instance))
	_, err = shop.SubscribeChan(t.Context(), orders, naming.Filter{})
	require.NoError(t, err)

	port, err := FreePort()
	require.NoError(t, err)
	prometheus := NodeAt("127.0.0.1", port)
	e.Start("prometheus", "--config.file", "prometheus.yml", "--storage.tsdb.path", "data", "--web.listen-address",
		prometheus.Addr())
	await := func(series string) {
		query := url.Values{"query": {series + `,namespace="public",group="checkout",service="orders"}`}}.Encode()
		Eventually(t, 3*time.Minute, func() error {
			r, err := prometheus.TryRaw("GET", "/api/v1/query", query, "")
			if err == nil && !strings.Contains(r.Body, `"metric"`) {
				err = fmt.Errorf("no %s: %s", series, r.Body)
			}
			return err
		})
	}
	await(`up{job="services",instance="127.0.0.1:1"`)
	require.NoError(t, shop.Deregister(t.Context(), orders, instance))
	await(`ALERTS{alertname="RollcallServiceWithoutInstances",alertstate="firing"`)
}
