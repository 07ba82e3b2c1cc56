package registry

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestSummary_OfALargeServiceIsCountedOnceForEachChange(t *testing.T) {
	f := newFixture(t)
	svc := service("large")
	var batch []*naming.Registration
	for n := range 2 * maxRecounted {
		i := host(fmt.Sprint("127.0.0.", n+1))
		i.Cluster = []string{"a", "b"}[n%2]
		i.Healthy = n > 0
		batch = append(batch, i)
	}
	require.NoError(t, f.RegisterBatch(t.Context(), svc, "connection", batch))
	first, _ := f.Summary(svc)
	again, _ := f.Summary(svc)
	require.Same(t, first, again)
	a, _ := first.Cluster("a")
	require.Len(t, a.Effective, maxRecounted)
	require.Equal(t, maxRecounted-1, a.Healthy)
	require.Equal(t, len(batch)-1, first.InTraffic)

	require.NoError(t, f.ChangeInstance(t.Context(), svc, batch[1].Key(), naming.Change{Enabled: new(false)}))
	changed, _ := f.Summary(svc)
	require.Equal(t, []int{1, 1, len(batch) - 2}, []int{changed.Disabled, changed.Overridden, changed.InTraffic})

	require.NoError(t, f.RegisterBatch(t.Context(), svc, "connection", batch[2:]))
	require.Equal(t, len(batch)-2, f.ServiceRow(svc).Instances)
}

func TestServices_FindsAnInstanceByItsHostName(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.Register(t.Context(), service("a"), "connection", host("localhost")))
	require.NoError(t, f.Register(t.Context(), service("b"), "connection", host("127.0.0.1")))
	for text, want := range map[string]string{"LocalHost": "a", "localhost:80": "a", "127.0.0.1": "b"} {
		rows := f.Services(ServiceQuery{Search: text, Visible: naming.AllVisible(), Size: 10}).Rows
		require.Len(t, rows, 1, text)
		require.Equal(t, want, rows[0].Service, text)
	}
}
