package appconfig

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestSet_AtANodeThatIsBehind_KeepsTheLimit(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		const moreThanHalf = 1200 << 10 // when it is compressed
		s.publish(t, id("a"), Write{}, noise(moreThanHalf))
		head := r.Record(recordKey(id("a")))
		require.NoError(t, r.Update(t.Context(), consistency.Update{RecordKey: head.RecordKey, Delete: true}))
		r.persistent.Miss(scopeOf(id("a")), func() {
			require.NoError(t, r.Update(t.Context(), consistency.Update{RecordKey: head.RecordKey, Value: head.Value}))
		})

		require.ErrorAs(t, s.set(t, id("b"), Config{Content: noise(moreThanHalf)}, ""), new(*FullError))
	})
}
