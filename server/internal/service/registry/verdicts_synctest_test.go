package registry

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestVerdicts_OfADeadHostAreMerged(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		for n := range 100 {
			key := consistency.VerdictKey(service("a"), host(fmt.Sprint("10.0.0.", n)).Key())
			require.NoError(t, f.persistent.Update(t.Context(), consistency.Update{RecordKey: key, Value: []byte(`{"healthy":false}`)}))
		}
		require.Len(t, f.noticed(), 1, "the first one at once")
		require.NoError(t, f.RegisterAddress(t.Context(), service("a"), host("10.0.1.1", persistent)))
		require.Len(t, f.noticed(), 1, "other changes do not wait")
		pass(2 * time.Second)
		require.Len(t, f.noticed(), 1, "the rest together")
	})
}
