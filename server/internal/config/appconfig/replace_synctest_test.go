package appconfig

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/server/internal/cluster/datakey"
)

func TestReplaceKey_OfANodeThatDied_IsCompletedByAnother(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{}, "1", "2")
		synctest.Wait()
		former, version, err := s.keys.DataKey()
		require.NoError(t, err)
		next := datakey.New()
		require.NoError(t, s.keys.SetDataKey(t.Context(), s.records.Direct(), append(next, former...), version))
		time.Sleep(time.Minute)
		require.Equal(t, next, r.Record(consistency.DataKeyRecord()).Value)
		require.Equal(t, []string{"2 changed 2", "1 created 1"}, s.story(t, id("a")))
	})
}

// Publications wait behind the writes that are under way, and each write has a timeout.
func TestReplaceKey_HasFewBytesUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 64<<20)
		for n := range 12 {
			s.publish(t, id(fmt.Sprint(n)), Write{}, noise(600<<10))
		}
		synctest.Wait()
		var mu sync.Mutex
		begun := make(map[time.Time]int) // bytes; each write takes the same time
		r.before = func(u consistency.Update) error {
			mu.Lock()
			defer mu.Unlock()
			begun[time.Now()] += len(u.Value)
			return nil
		}
		require.NoError(t, s.ReplaceKey(t.Context()))
		require.LessOrEqual(t, slices.Max(slices.Collect(maps.Values(begun))), maxWrite)
	})
}
