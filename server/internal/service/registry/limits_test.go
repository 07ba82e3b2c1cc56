package registry

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func limited(t *testing.T, l Limits) *fixture {
	t.Helper()
	return newFixture(t, func(c *config) { c.Limits, c.MetadataLimit = l, 256<<10 })
}

func requireLimit(t *testing.T, err error, words ...string) {
	t.Helper()
	var invalid *naming.InvalidError
	require.ErrorAs(t, err, &invalid)
	for _, w := range words {
		require.Contains(t, invalid.Text, w)
	}
}

// limitSeries returns the samples of a metric by their label values.
func (f *fixture) limitSeries(t *testing.T, name string) map[string]float64 {
	t.Helper()
	families, err := f.metrics.Gather()
	require.NoError(t, err)
	out := make(map[string]float64)
	for _, family := range families {
		for _, m := range family.GetMetric() {
			var labels []string
			for _, l := range m.GetLabel() {
				labels = append(labels, l.GetValue())
			}
			if family.GetName() == name {
				out[strings.Join(labels, " ")] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
	}
	return out
}

func TestLimits_Services(t *testing.T) {
	f, ctx := limited(t, Limits{Services: 5}), t.Context()
	require.NoError(t, f.CreateService(ctx, service("both"), naming.Settings{Kind: naming.KindEphemeral}))
	require.NoError(t, f.Register(ctx, service("both"), "c1", host("127.0.0.1")))
	require.NoError(t, f.RegisterAddress(ctx, service("stored"), host("127.0.0.1", persistent)))
	require.Empty(t, f.limitSeries(t, "rollcall_limit_warning"))
	for n := range 3 {
		require.NoError(t, f.Register(ctx, service(fmt.Sprint("flood", n)), "c2", host("127.0.0.9")))
		require.Len(t, f.limitSeries(t, "rollcall_limit_warning"), min(n, 1), "from 80 %")
	}
	for _, err := range []error{
		f.Register(ctx, service("more"), "c2", host("127.0.0.9")),
		f.RegisterAddress(ctx, service("more"), host("127.0.0.9")),
		f.RegisterAddress(ctx, service("more"), host("127.0.0.9", persistent)),
		f.CreateService(ctx, service("more"), naming.Settings{}),
	} {
		requireLimit(t, err, "namespace public has reached its limit of 5 services", "the address 127.0.0.9 with 3", "--limit-services")
	}
	require.Equal(t, map[string]float64{"services public": 1}, f.limitSeries(t, "rollcall_limit_warning"))
	require.InDelta(t, 1, f.limitSeries(t, "rollcall_limit_usage_ratio")["services"], 0)
	require.InDelta(t, 4, f.limitSeries(t, "rollcall_limit_refusals_total")["services"], 0)

	require.NoError(t, f.Register(ctx, service("both"), "c3", host("127.0.0.3")), "an existing service may grow")
	require.NoError(t, f.Register(ctx, naming.ServiceKey{Namespace: "other", Group: "g", Name: "a"}, "c3", host("127.0.0.3")))
	require.NoError(t, f.Deregister(ctx, service("flood0"), "c2", host("127.0.0.9").Key()))
	require.NoError(t, f.Register(ctx, service("more"), "c2", host("127.0.0.9")), "a removal makes room")
}

func TestLimits_Instances_RenewalsAndRemovalsWork(t *testing.T) {
	f, ctx := limited(t, Limits{Instances: 3}), t.Context()
	batch := []*naming.Registration{host("127.0.0.1"), host("127.0.0.2")}
	require.NoError(t, f.RegisterBatch(ctx, service("large"), "c1", batch))
	require.NoError(t, f.RegisterAddress(ctx, service("small"), host("127.0.0.3")))
	requireLimit(t, f.Register(ctx, service("small"), "c2", host("127.0.0.4")), "limit of 3 instances", "the service g@@large with 2", "--limit-instances")
	_, err := f.Beat(ctx, service("small"), "127.0.0.4", 80, host("127.0.0.4"))
	requireLimit(t, err, "--limit-instances")

	require.NoError(t, f.RegisterAddress(ctx, service("small"), host("127.0.0.3", meta("version", "2"))))
	answer, err := f.Beat(ctx, service("small"), "127.0.0.3", 80, host("127.0.0.3"))
	require.NoError(t, err)
	require.True(t, answer.Known)
	require.NoError(t, f.RegisterBatch(ctx, service("large"), "reconnected", batch), "the old connection is still listed")
	requireLimit(t, f.RegisterBatch(ctx, service("large"), "leaked", batch), "--limit-instances")
	require.NoError(t, f.RegisterBatch(ctx, service("large"), "c1", batch[:1]), "above the limit, a batch may shrink")
	require.NoError(t, f.DeregisterAddress(ctx, service("small"), true, host("127.0.0.3").Key()))
}

func TestLimits_Metadata_OfInstancesAndRecords(t *testing.T) {
	f, ctx := limited(t, Limits{MetadataMB: 1}), t.Context()
	large := map[string]string{"k": strings.Repeat("v", 60<<10)}
	for n := range 16 {
		require.NoError(t, f.Register(ctx, service("fat"), fmt.Sprint("c", n), host(fmt.Sprint("127.0.0.", n+1), meta("k", large["k"]))))
	}
	require.NoError(t, f.CreateService(ctx, service("settings"), naming.Settings{Metadata: large}))
	k := host("127.0.0.1").Key()
	for _, err := range []error{
		f.Register(ctx, service("other"), "c", host("127.0.0.99", meta("k", large["k"]))),
		f.CreateService(ctx, service("other"), naming.Settings{Metadata: large}),
		f.UpdateService(ctx, service("fat"), naming.SettingsChange{Metadata: large}),
		f.UpdateCluster(ctx, service("fat"), "c", naming.Cluster{Metadata: large}, naming.TLSChoice{}),
		f.ChangeInstance(ctx, service("fat"), k, naming.Change{Metadata: map[string]string{"other": large["k"]}}),
	} {
		requireLimit(t, err, "limit of 1 MB of metadata", "the service g@@fat with 960 KB", "--limit-metadata-mb")
	}
	f.cfg.Limits.MetadataMB, f.cfg.Limits.Services, f.cfg.Limits.Instances = 1, 1, 1 // as after a restore of more data
	require.NoError(t, f.ChangeInstance(ctx, service("fat"), k, naming.Change{Enabled: new(false)}))
	require.NoError(t, f.Register(ctx, service("fat"), "c0", host("127.0.0.1", meta("k", large["k"]))))
	require.NoError(t, f.UpdateService(ctx, service("settings"), naming.SettingsChange{Metadata: map[string]string{"k": "v"}}))
	require.NoError(t, f.DeleteService(ctx, service("settings")))
}

func TestLimits_NamespacesAndBatches(t *testing.T) {
	f, ctx := limited(t, Limits{Namespaces: 2, Batch: 2}), t.Context()
	in := func(namespace, name string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: namespace, Group: "g", Name: name}
	}
	for _, id := range []string{"a", "b"} {
		require.NoError(t, f.Register(ctx, in(id, "s"), "c", host("127.0.0.9")))
		require.NoError(t, f.CreateNamespace(ctx, f.router.Direct(), naming.Namespace{ID: id, Name: id}))
	}
	requireLimit(t, f.Register(ctx, in("c", "s"), "c", host("127.0.0.9")), "the address 127.0.0.9 with 2", "--limit-namespaces")
	requireLimit(t, f.CreateNamespace(ctx, f.router.Direct(), naming.Namespace{ID: "c", Name: "c"}), "--limit-namespaces")
	require.NoError(t, f.Register(ctx, in("a", "t"), "c", host("127.0.0.9")))
	require.NoError(t, f.Deregister(ctx, in("b", "s"), "c", host("127.0.0.9").Key()))
	require.NoError(t, f.Register(ctx, in("c", "s"), "c", host("127.0.0.9")))

	three := []*naming.Registration{host("127.0.0.1"), host("127.0.0.2"), host("127.0.0.3")}
	requireLimit(t, f.RegisterBatch(ctx, in("a", "s"), "c", three), "the batch has 3 instances, the limit is 2", "--limit-batch")
	_, err := f.ChangeMetadata(ctx, in("a", "s"), make([]naming.InstanceKey, 3), map[string]string{"k": "v"}, nil)
	requireLimit(t, err, "--limit-batch")
	_, err = f.ChangeMetadata(ctx, in("a", "s"), make([]naming.InstanceKey, 3), nil, []string{"k"})
	require.NoError(t, err)
}
