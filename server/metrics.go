package server

import (
	"regexp"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/registry"
)

// newMetrics returns a registry with the metrics of the process.
func newMetrics() *prometheus.Registry {
	liveHeap := collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/gc/heap/live:bytes$`)}
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(
		collectors.NewGoCollector(collectors.WithGoCollectorRuntimeMetrics(liveHeap)),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return metrics
}

// monitor exports metrics under the names of Nacos, for its dashboards.
type monitor struct {
	registry *registry.Registry
	engine   *push.Engine
	checker  *checks.Checker

	naming, subscribers, publishers *prometheus.Desc
}

func newMonitor(r *registry.Registry, e *push.Engine, c *checks.Checker) *monitor {
	return &monitor{
		registry: r, engine: e, checker: c,
		naming: prometheus.NewDesc("nacos_monitor",
			"Counts of services, instances, pushes and health checks, for Nacos dashboards.", []string{"module", "name"}, nil),
		subscribers: prometheus.NewDesc("nacos_naming_subscriber", "Subscriptions over UDP (v1) and gRPC (v2).", []string{"version"}, nil),
		publishers:  prometheus.NewDesc("nacos_naming_publisher", "Clients that publish over HTTP (v1) and gRPC (v2).", []string{"version"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (m *monitor) Describe(ch chan<- *prometheus.Desc) {
	ch <- m.naming
	ch <- m.subscribers
	ch <- m.publishers
}

// Collect implements [prometheus.Collector].
func (m *monitor) Collect(ch chan<- prometheus.Metric) {
	c := m.registry.Counts()
	state := m.engine.State(false)
	avg, most := float64(state.AvgMs), float64(state.MaxMs)
	if state.Succeeded == 0 {
		avg, most = -1, -1 // as the original begins
	}
	for name, value := range map[string]float64{
		"serviceCount": float64(c.Services), "ipCount": float64(c.Instances), "subscriberCount": float64(c.Subscriptions),
		"longConnection": float64(c.Connections), "totalPush": float64(state.Succeeded + state.Failed), "failedPush": float64(state.Failed),
		"avgPushCost": avg, "maxPushCost": most,
		"tcpHealthCheck": float64(m.checker.Probes(naming.CheckTCP)), "httpHealthCheck": float64(m.checker.Probes(naming.CheckHTTP)),
		"mysqlHealthCheck": float64(m.checker.Probes(naming.CheckMySQL)),
	} {
		ch <- prometheus.MustNewConstMetric(m.naming, prometheus.GaugeValue, value, "naming", name)
	}
	udp, grpc := m.engine.SubscriptionsBy("udp"), m.engine.SubscriptionsBy("grpc")
	ch <- prometheus.MustNewConstMetric(m.subscribers, prometheus.GaugeValue, float64(udp), "v1")
	ch <- prometheus.MustNewConstMetric(m.subscribers, prometheus.GaugeValue, float64(grpc), "v2")
	ch <- prometheus.MustNewConstMetric(m.publishers, prometheus.GaugeValue, float64(c.EphemeralPublishers+c.PersistentPublishers), "v1")
	ch <- prometheus.MustNewConstMetric(m.publishers, prometheus.GaugeValue, float64(c.Connections), "v2")
}
