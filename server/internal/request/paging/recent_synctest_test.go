package paging

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestRecent_ServesOnlyLaterPagesOfALongListForAMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Recent[int, string]
		has := func(k int, after string) bool { _, found := r.Get(k, after); return found }
		r.Keep(1, "long", api.MaxPageSize+1)
		require.True(t, has(1, "a"))
		require.False(t, has(1, ""), "the first page")
		r.Keep(1, "short", api.MaxPageSize)
		require.False(t, has(1, "a"))

		for k := range 2 * maxRecent {
			r.Keep(k, "long", api.MaxPageSize+1)
			require.True(t, has(k, "a"))
		}
		require.Len(t, r.kept, maxRecent)
		time.Sleep(recentLife)
		synctest.Wait()
		require.Empty(t, r.kept)
	})
}
