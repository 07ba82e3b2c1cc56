package checks

import (
	"maps"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/service/probe"
)

type metrics struct {
	verdicts         *prometheus.CounterVec
	seconds, late    prometheus.Histogram
	probes, targets  *prometheus.Desc
	interval, frozen *prometheus.Desc
	checker          *Checker
	total            map[string]*classCounts // by type
}

// classCounts counts probes by class.
type classCounts [NoRoute + 1]atomic.Int64

func newMetrics(c *Checker, reg prometheus.Registerer) *metrics {
	m := &metrics{
		checker: c,
		probes: prometheus.NewDesc("rollcall_check_probes_total",
			"Probes of health checks, by check type and class of result: passed, failed, degraded (no valid "+
				"response), no-answer, no-route, misconfigured, inconclusive.", []string{"type", "class"}, nil),
		verdicts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "rollcall_check_verdicts_total", Help: "Times that probes made an instance healthy or unhealthy.",
		}, []string{"healthy"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "rollcall_check_seconds", Help: "Duration of a round of probes.", Buckets: []float64{.001, .005, .02, .1, .5, 1, 2, 5},
		}),
		late: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "rollcall_check_late_seconds", Help: "Time by which probes start later than scheduled.", Buckets: []float64{.01, .1, .5, 1, 2, 5, 10},
		}),
		targets:  prometheus.NewDesc("rollcall_check_targets", "Instances that this node probes, by the state of their health check.", []string{"state"}, nil),
		interval: prometheus.NewDesc("rollcall_check_interval_seconds", "Shortest time between two probes of a healthy target that check-rate allows.", nil, nil),
		frozen:   prometheus.NewDesc("rollcall_check_frozen", "1 while this node withholds results because it was paused, may have lost its network, or gets no result from a peer.", nil, nil),
		total:    map[string]*classCounts{naming.CheckTCP: {}, naming.CheckHTTP: {}, naming.CheckGRPC: {}, naming.CheckMySQL: {}},
	}
	if reg != nil {
		reg.MustRegister(m.verdicts, m.seconds, m.late, m)
	}
	return m
}

// Describe implements [prometheus.Collector].
func (m *metrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- m.probes
	ch <- m.targets
	ch <- m.interval
	ch <- m.frozen
}

// Collect implements [prometheus.Collector].
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	for kind, counts := range m.total {
		for class := range NoRoute + 1 {
			if n := counts[class].Load(); n > 0 {
				ch <- prometheus.MustNewConstMetric(m.probes, prometheus.CounterValue, float64(n), kind, class.String())
			}
		}
	}
	m.checker.mu.Lock()
	count := maps.Clone(m.checker.byState)
	interval := m.checker.shortestLocked()
	m.checker.mu.Unlock()
	ch <- prometheus.MustNewConstMetric(m.interval, prometheus.GaugeValue, interval.Seconds())
	withholds := 0.0
	if count[api.CheckFrozen] > 0 || time.Since(m.checker.timers.Restarted()) < probe.DefaultInterval {
		withholds = 1
	}
	ch <- prometheus.MustNewConstMetric(m.frozen, prometheus.GaugeValue, withholds)
	for _, state := range api.CheckStates() {
		ch <- prometheus.MustNewConstMetric(m.targets, prometheus.GaugeValue, float64(count[state]), state)
	}
}

func (m *metrics) count(kind string, class Class) {
	if counts := m.total[kind]; counts != nil { // a newer version may have stored another type
		counts[class].Add(1)
	}
}

// Probes returns how many probes of a type this node has made.
func (c *Checker) Probes(kind string) (n int64) {
	for class := range NoRoute + 1 {
		n += c.metrics.total[kind][class].Load()
	}
	return n
}
