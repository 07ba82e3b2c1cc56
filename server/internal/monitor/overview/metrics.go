package overview

import (
	"cmp"
	"maps"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// maxServiceSeries limits the series that name a service. Each node exports them for the whole cluster.
const maxServiceSeries = 1000

type gauges struct{ all, byService *prometheus.Desc }

func newGauges() gauges {
	return gauges{
		all: prometheus.NewDesc("rollcall_problems",
			"Problems of the whole cluster as rollcall status shows them, gathered every 10 seconds.",
			[]string{"code", "severity"}, nil),
		byService: prometheus.NewDesc("rollcall_service_problems",
			"The problems of each service, for the 1,000 worst. Series without a service count the rest.",
			[]string{"code", "severity", "namespace", "group", "service"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (l *Latest) Describe(out chan<- *prometheus.Desc) {
	out <- l.gauges.all
	out <- l.gauges.byService
}

// Collect implements [prometheus.Collector]. In rollcall_problems, a code without a problem has the value 0.
func (l *Latest) Collect(out chan<- prometheus.Metric) {
	findings, counts := l.load(), make(map[group]int)
	for _, c := range problem.Codes() {
		counts[group{api.ProblemCode(c.Name), api.Severity(c.Severity)}] = 0
	}
	for _, f := range findings {
		counts[f.group] += max(f.unnamed, 1)
	}
	for g, n := range counts {
		out <- prometheus.MustNewConstMetric(l.gauges.all, prometheus.GaugeValue, float64(n), string(g.code), string(g.severity))
	}
	for s, n := range countByService(findings) {
		// A condition may name a service as a client has sent it, and a label must be valid UTF-8.
		m, err := prometheus.NewConstMetric(l.gauges.byService, prometheus.GaugeValue, float64(n),
			string(s.code), string(s.severity), s.service.Namespace, s.service.Group, s.service.Name)
		if err == nil {
			out <- m
		}
	}
}

// series has the labels of rollcall_service_problems.
type series struct {
	group
	service naming.ServiceKey
}

// countByService counts the problems of services. Beyond the limit, all nodes leave out the same services.
func countByService(all []finding) map[series]int {
	counts := make(map[series]int)
	for _, f := range all {
		if namesResource(f.about) && !f.about.Config {
			counts[series{f.group, f.about.Key}]++
		}
	}
	if len(counts) <= maxServiceSeries {
		return counts
	}
	worstFirst := slices.SortedFunc(maps.Keys(counts), func(a, b series) int {
		return cmp.Or(a.compare(b.group), a.service.Compare(b.service))
	})
	for _, s := range worstFirst[maxServiceSeries:] {
		counts[series{group: s.group}] += counts[s]
		delete(counts, s)
	}
	return counts
}
