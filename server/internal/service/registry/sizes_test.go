package registry

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestLargestServices_MoreThanAreKeptGrowAndShrink_MatchAScan(t *testing.T) {
	f, random := newFixture(t), rand.New(rand.NewPCG(1, 2))
	instances := make([]int, keptSizes*3/2)
	resize := func(n, want int) {
		k := service(fmt.Sprint("s", n))
		for ; instances[n] < want; instances[n]++ {
			f.register(t, k, host(fmt.Sprint("127.0.0.", instances[n]+1)))
		}
		for ; instances[n] > want; instances[n]-- {
			require.NoError(t, f.DeregisterAddress(t.Context(), k, true, host(fmt.Sprint("127.0.0.", instances[n])).Key()))
		}
	}
	for _, size := range []func() int{
		func() int { return 1 + random.IntN(3) },
		func() int { return random.IntN(4) },
		func() int { return random.IntN(2) },
		func() int { return 0 },
	} {
		for step, n := range random.Perm(len(instances)) {
			if resize(n, size()); step%16 == 15 {
				require.Equal(t, f.LargestServices(5, naming.VisibleIf(func(naming.ServiceKey) bool {
					return true
				})), f.LargestServices(5, naming.AllVisible()))
				require.LessOrEqual(t, f.index.sizes.tree.Len(), keptSizes)
			}
		}
	}
	require.Empty(t, f.LargestServices(5, naming.AllVisible()))
}
