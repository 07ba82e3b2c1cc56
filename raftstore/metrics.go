package raftstore

import (
	"cmp"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the Prometheus metrics of a store. Collect reads the gauges from its state.
type metrics struct {
	s *Store

	applied       prometheus.Counter
	batch         prometheus.Histogram
	write         prometheus.Histogram
	writes        *prometheus.CounterVec
	snapshots     prometheus.Counter
	snapshotBytes prometheus.Gauge
	snapshotIndex prometheus.Gauge
	snapshotTime  prometheus.Gauge
	lag, delay    *prometheus.Desc
}

func newMetrics(s *Store) *metrics {
	return &metrics{
		s:       s,
		applied: prometheus.NewCounter(prometheus.CounterOpts{Name: "rollcall_raft_applied_operations_total", Help: "Persistent writes that this node has applied."}),
		batch: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "rollcall_raft_entry_operations", Help: "Persistent writes that were batched into one Raft log entry.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 9),
		}),
		write: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "rollcall_raft_write_seconds", Help: "Duration of successful persistent writes on the leader.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
		}),
		writes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "rollcall_raft_writes_total",
			Help: "Persistent writes at this node, by outcome: ok, redirected (to the leader), no_leader, read_only, " +
				"unknown (may have been committed), failed.",
		}, []string{"outcome"}),
		snapshots:     prometheus.NewCounter(prometheus.CounterOpts{Name: "rollcall_raft_snapshots_total", Help: "Raft snapshots that this node has taken to shorten its log. They are not backups."}),
		snapshotBytes: prometheus.NewGauge(prometheus.GaugeOpts{Name: "rollcall_raft_snapshot_bytes", Help: "Size of the newest Raft snapshot; 0 if there is none."}),
		snapshotIndex: prometheus.NewGauge(prometheus.GaugeOpts{Name: "rollcall_raft_snapshot_index", Help: "Log index of the newest Raft snapshot; 0 if there is none."}),
		snapshotTime:  prometheus.NewGauge(prometheus.GaugeOpts{Name: "rollcall_raft_snapshot_timestamp_seconds", Help: "Unix time at which this node took or received the newest Raft snapshot; 0 if there is none."}),
		lag:           prometheus.NewDesc("rollcall_raft_peer_lag_entries", "Log entries that a follower lacks. Only the leader exports it.", []string{"peer"}, nil),
		delay:         prometheus.NewDesc("rollcall_raft_peer_lag_seconds", "Age of the oldest log entry that a follower lacks. Only the leader exports it.", []string{"peer"}, nil),
	}
}

func (m *metrics) counters() []prometheus.Collector {
	return []prometheus.Collector{m.applied, m.batch, m.write, m.writes, m.snapshots, m.snapshotBytes, m.snapshotIndex, m.snapshotTime}
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, c := range m.counters() {
		c.Describe(ch)
	}
	for _, g := range gauges(State{}) {
		ch <- g.desc()
	}
	ch <- m.lag
	ch <- m.delay
}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(ch chan<- prometheus.Metric) {
	for _, c := range m.counters() {
		c.Collect(ch)
	}
	st := m.s.State()
	for _, server := range st.Servers {
		if st.Role == RoleLeader && server.LagKnown {
			ch <- prometheus.MustNewConstMetric(m.lag, prometheus.GaugeValue, float64(server.Lag), cmp.Or(server.Name, server.ID))
			ch <- prometheus.MustNewConstMetric(m.delay, prometheus.GaugeValue, server.Delay.Seconds(), cmp.Or(server.Name, server.ID))
		}
	}
	for _, g := range gauges(st) {
		ch <- prometheus.MustNewConstMetric(g.desc(), prometheus.GaugeValue, g.value)
	}
}

// gauge is a metric that is computed from the state.
type gauge struct {
	name, help string
	value      float64
}

func (g gauge) desc() *prometheus.Desc {
	return prometheus.NewDesc("rollcall_raft_"+g.name, g.help, nil, nil)
}

func gauges(st State) []gauge {
	voters := 0
	for _, server := range st.Servers {
		if server.Voter {
			voters++
		}
	}
	return []gauge{
		{"leader", "1 if this node is the leader.", oneIf(st.Role == RoleLeader)},
		{"has_leader", "1 if this node knows a leader. Without one, persistent writes fail.", oneIf(st.Leader != "")},
		{"voter", "1 if this node is a voter.", oneIf(st.Voter)},
		{"voters", "Voters in the cluster, including those that are down.", float64(voters)},
		{"term", "Current Raft term. It rises with each election.", float64(st.Term)},
		{"last_index", "Index of the last entry in this node's log.", float64(st.LastIndex)},
		{"commit_index", "Index of the last log entry that this node knows to be committed.", float64(st.CommitIndex)},
		{"applied_index", "Index of the last log entry that this node has applied.", float64(st.AppliedIndex)},
		{"lag_entries", "Committed log entries that this node has not applied yet.", float64(max(st.CommitIndex, st.AppliedIndex) - st.AppliedIndex)},
		{"read_only", "1 if this node cannot write its log, because the disk is full or faulty.", oneIf(st.ReadOnly != nil)},
		{"stale", "1 if this node has found no leader since its start, and so refuses configurations and logins.", oneIf(st.Stale)},
	}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// snapshotKept records the newest snapshot, which this node took or received.
func (m *metrics) snapshotKept(index uint64, bytes int64, at time.Time) {
	m.snapshotBytes.Set(float64(bytes))
	m.snapshotIndex.Set(float64(index))
	m.snapshotTime.Set(float64(at.UnixMilli()) / 1000)
}
