package overview

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
)

func TestCountByService_KeepsTheWorstAndCountsTheRest(t *testing.T) {
	named := func(name string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: "shop", Group: "g", Name: name}
	}
	var all []finding
	for n := range maxServiceSeries + 50 {
		all = append(all, ofService(api.ProblemUnhealthy, named(fmt.Sprint("s", n)), nil))
	}
	outage := ofService(api.ProblemNoInstances, named("zone"), nil)
	all = append(all, outage,
		finding{group: outage.group, about: problem.Config(named("shop.yaml"))},
		finding{group: outage.group, about: problem.Subject{Node: "n1"}})

	counts := countByService(all)
	require.Len(t, counts, maxServiceSeries+1)
	require.Equal(t, 1, counts[series{outage.group, named("zone")}])
	require.Equal(t, 51, counts[series{group: all[0].group}])
}
