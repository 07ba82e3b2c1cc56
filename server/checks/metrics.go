package checks

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/naming"
)

type metrics struct {
	probes, verdicts *prometheus.CounterVec
	seconds, late    prometheus.Histogram
	targets          *prometheus.Desc
	interval, frozen *prometheus.Desc
	checker          *Checker
	total            map[string]*atomic.Int64 // probes by type
}

func newMetrics(c *Checker, reg prometheus.Registerer) *metrics {
	m := &metrics{
		checker: c,
		probes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "rollcall_check_probes_total", Help: "Probes of persistent instances, by result.",
		}, []string{"type", "class"}),
		verdicts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "rollcall_check_verdicts_total", Help: "Changes of health that probes caused.",
		}, []string{"health"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "rollcall_check_seconds", Help: "Duration of a round of probes.", Buckets: []float64{.001, .005, .02, .1, .5, 1, 2, 5},
		}),
		late: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "rollcall_check_late_seconds", Help: "How late probes begin.", Buckets: []float64{.01, .1, .5, 1, 2, 5, 10},
		}),
		targets:  prometheus.NewDesc("rollcall_check_targets", "What this node probes, by state.", []string{"state"}, nil),
		interval: prometheus.NewDesc("rollcall_check_interval_seconds", "Shortest time between two probes of a healthy target that check-rate allows.", nil, nil),
		frozen:   prometheus.NewDesc("rollcall_check_frozen", "1 while this node withholds verdicts because it was paused or may have lost its network.", nil, nil),
		total:    map[string]*atomic.Int64{naming.CheckTCP: new(atomic.Int64), naming.CheckHTTP: new(atomic.Int64), naming.CheckGRPC: new(atomic.Int64), naming.CheckMySQL: new(atomic.Int64)},
	}
	if reg != nil {
		reg.MustRegister(m.probes, m.verdicts, m.seconds, m.late, m)
	}
	return m
}

// Describe implements [prometheus.Collector].
func (m *metrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- m.targets
	ch <- m.interval
	ch <- m.frozen
}

// Collect implements [prometheus.Collector].
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	count := map[string]int{stateUp: 0, stateDown: 0, stateWaiting: 0, eventDisputed: 0, eventUnreachable: 0, eventMisconfigured: 0, eventFlapping: 0, eventFrozen: 0}
	m.checker.mu.Lock()
	for _, t := range m.checker.targets {
		count[t.state()]++
	}
	interval := m.checker.shortest()
	m.checker.mu.Unlock()
	ch <- prometheus.MustNewConstMetric(m.interval, prometheus.GaugeValue, interval.Seconds())
	frozen := 0.0
	if count[eventFrozen] > 0 || time.Since(m.checker.timers.Restarted()) < defaultInterval {
		frozen = 1
	}
	ch <- prometheus.MustNewConstMetric(m.frozen, prometheus.GaugeValue, frozen)
	for state, n := range count {
		ch <- prometheus.MustNewConstMetric(m.targets, prometheus.GaugeValue, float64(n), state)
	}
}

// Probes returns how many probes of a type this node has made.
func (c *Checker) Probes(kind string) int64 { return c.metrics.total[kind].Load() }

// shortest returns the time between two probes of a target with which all together keep to the rate.
func (c *Checker) shortest() time.Duration {
	return time.Duration(len(c.targets)) * time.Second / time.Duration(c.cfg.Rate)
}
