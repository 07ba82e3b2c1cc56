package naming_test

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestFilter_LongListOfClusters_AllocatesLittle(t *testing.T) {
	s := &naming.Service{Instances: []*naming.Registration{{Cluster: "b", Enabled: true}, {Cluster: "c", Enabled: true}}}
	f := naming.Filter{Clusters: strings.Repeat("a,,", 1<<20) + "b"}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	require.Len(t, f.View(s).Hosts, 1)
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(1<<20))
}
