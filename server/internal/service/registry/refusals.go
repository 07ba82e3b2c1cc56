package registry

import (
	"cmp"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"rollcall/internal/problem"
	"rollcall/naming"
)

const (
	// refusalInterval is the time for which the text of a refusal is used again, and not logged
	// again. Finding the largest user reads all services of the namespace.
	refusalInterval = 10 * time.Second
	// warningShare is the part of a limit from which on the metrics warn.
	warningShare = 0.8
)

// refusals explains and counts the requests that exceed a limit.
type refusals struct {
	counts *prometheus.CounterVec

	mu     sync.Mutex
	recent map[refusalKey]recentRefusal
}

type refusalKey struct {
	limit     limit
	namespace string // empty for limitNamespaces
}

type recentRefusal struct {
	at  time.Time
	err func() error // computes it once
}

func newRefusals() *refusals {
	counts := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "rollcall_limit_refusals_total", Help: "Requests that were refused at a quota."}, []string{"limit"})
	for _, l := range []limit{limitNamespaces, limitServices, limitInstances, limitMetadata, limitBatch} {
		counts.WithLabelValues(string(l))
	}
	return &refusals{counts: counts, recent: make(map[refusalKey]recentRefusal)}
}

// refuse returns the error for a request that exceeds a limit in a namespace.
func (r *Registry) refuse(l limit, namespace string) error {
	r.refusals.counts.WithLabelValues(string(l)).Inc()
	key := refusalKey{l, namespace}
	if l == limitNamespaces {
		key.namespace = ""
	}
	expired := func(_ refusalKey, o recentRefusal) bool { return time.Since(o.at) >= refusalInterval }
	r.refusals.mu.Lock()
	recent, ok := r.refusals.recent[key]
	if !ok || expired(key, recent) {
		maps.DeleteFunc(r.refusals.recent, expired)
		recent = recentRefusal{time.Now(), sync.OnceValue(func() error { return r.explainRefusal(key) })}
		r.refusals.recent[key] = recent
	}
	r.refusals.mu.Unlock()
	return recent.err()
}

// explainRefusal returns and logs the error that names a limit and its largest user.
func (r *Registry) explainRefusal(key refusalKey) error {
	limits, field := r.cfg.Limits, "serviceName"
	var reached string
	switch user, amount := r.largestUser(key); key.limit {
	case limitNamespaces:
		field = "namespaceId"
		reached = fmt.Sprintf("the limit of %d namespaces with services is reached; the largest user is %s with %d", limits.Namespaces, user, amount)
	case limitServices:
		reached = fmt.Sprintf("namespace %s has reached its limit of %d services; the largest user is %s with %d", key.namespace, limits.Services, user, amount)
	case limitInstances:
		field = "ip"
		reached = fmt.Sprintf("namespace %s would exceed its limit of %d instances; the largest user is %s with %d", key.namespace, limits.Instances, user, amount)
	default:
		field = "metadata"
		reached = fmt.Sprintf("namespace %s would exceed its limit of %d MB of metadata; the largest user is %s with %d KB", key.namespace, limits.MetadataMB, user, amount>>10)
	}
	err := &naming.InvalidError{Fault: naming.FaultValue, Field: field, Rule: naming.RuleQuota, Text: fmt.Sprintf("%s. Remove what is not needed, or start the nodes with a larger --limit-%s", reached, key.limit)}
	problem.Passing(r.log, "requests are refused by a limit", "err", err)
	return err
}

// largestUser returns who holds the most of what a limit counts: a service, or for services and
// namespaces the address of their instances.
func (r *Registry) largestUser(key refusalKey) (user string, amount int) {
	amounts, previous := make(map[string]int), ""
	for _, k := range r.router.Services(key.namespace) {
		st, _ := r.router.Stat(k)
		owner := "the address " + st.IP
		if st.Instances == 0 {
			owner = "the group " + k.Group + ", without instances,"
		}
		switch key.limit {
		case limitInstances:
			amounts["the service "+k.Grouped()] = st.Instances
		case limitMetadata:
			amounts["the service "+k.Grouped()] = st.Bytes
		default:
			if key.limit == limitServices || k.Namespace != previous {
				amounts[owner]++
			}
		}
		previous = k.Namespace
	}
	for name, n := range amounts {
		if n > amount || n == amount && name < user {
			user, amount = name, n
		}
	}
	return cmp.Or(user, "this request"), amount
}

// limitMetrics exports how much of each limit is used.
type limitMetrics struct {
	r              *Registry
	share, warning *prometheus.Desc
}

func newLimitMetrics(r *Registry) limitMetrics {
	return limitMetrics{
		r,
		prometheus.NewDesc("rollcall_limit_usage_ratio", "Highest share of a quota that any namespace uses; 1 is all of it.", []string{"limit"}, nil),
		prometheus.NewDesc("rollcall_limit_warning", "1 for each namespace that uses at least 80% of a quota.", []string{"limit", "namespace"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (m limitMetrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- m.share
	ch <- m.warning
}

// Collect implements [prometheus.Collector].
func (m limitMetrics) Collect(ch chan<- prometheus.Metric) {
	highest := map[limit]float64{limitNamespaces: 0, limitServices: 0, limitInstances: 0, limitMetadata: 0}
	add := func(g gauge, namespace string) {
		if g.most == 0 {
			return
		}
		share := float64(g.used) / float64(g.most)
		highest[g.limit] = max(highest[g.limit], share)
		if share >= warningShare {
			ch <- prometheus.MustNewConstMetric(m.warning, prometheus.GaugeValue, 1, string(g.limit), namespace)
		}
	}
	limits := m.r.cfg.Limits
	_, inUse := m.r.index.count(scope{})
	add(gauge{limitNamespaces, inUse, limits.Namespaces}, "")
	for _, namespace := range m.r.index.namespaceIDs() {
		held, _ := m.r.usage(namespace)
		for _, g := range limits.gauges(held) {
			add(g, namespace)
		}
	}
	for l, share := range highest {
		ch <- prometheus.MustNewConstMetric(m.share, prometheus.GaugeValue, share, string(l))
	}
}
