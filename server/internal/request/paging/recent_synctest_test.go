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
		count := func() int {
			r.mu.Lock()
			defer r.mu.Unlock()
			return len(r.kept)
		}
		r.Keep(1, "long", api.MaxPageSize+1)
		require.True(t, has(1, "a"))
		require.False(t, has(1, ""), "the first page")
		r.Keep(1, "short", api.MaxPageSize)
		require.False(t, has(1, "a"))

		for k := range 2 * maxRecent {
			r.Keep(k, "long", api.MaxPageSize+1)
			require.True(t, has(k, "a"))
		}
		require.Equal(t, maxRecent, count())
		time.Sleep(recentLife)
		synctest.Wait()
		require.Zero(t, count())
	})
}
