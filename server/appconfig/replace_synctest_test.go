package appconfig

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestReplaceKey_OfANodeThatDied_IsCompletedByAnother(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{}, "1", "2")
		synctest.Wait()
		former, version, err := s.keys.DataKey()
		require.NoError(t, err)
		next := newKey()
		require.NoError(t, s.keys.SetDataKey(t.Context(), append(next, former...), version))
		time.Sleep(time.Minute)
		require.Equal(t, next, r.Record(consistency.DataKeyRecord()).Value)
		require.Equal(t, []string{"2 changed 2", "1 created 1"}, s.story(t, id("a")))
	})
}
