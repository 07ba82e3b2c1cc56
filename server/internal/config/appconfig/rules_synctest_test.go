package appconfig

import (
	"strings"
	"testing"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"
)

func TestStore_RecordsThatBreakARuleOpenAndGo(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		old := Config{Content: "1", App: strings.Repeat("x", 1<<20), DataKey: "a\x00b"}
		require.Error(t, s.set(t, id("a"), old, ""))
		_, err := s.change(t.Context(), s.records, id("a"), Write{}, func(*snapshot, *Version) (*Version, error) {
			return &Version{Config: old}, nil
		})
		require.NoError(t, err)
		c, err := s.Get(t.Context(), id("a"))
		require.NoError(t, err)
		require.True(t, c.same(&old))
		require.False(t, c.KeyFitsHeader())
		_, err = s.RemoveExisting(t.Context(), id("a"), Write{})
		require.NoError(t, err)
		_, err = s.RemoveExisting(t.Context(), id("a"), Write{})
		require.ErrorIs(t, err, ErrMissing)
	})
}

func TestStore_MergedMappingKeepsTheContentLimit(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		k := id("a")
		k.Group = "mapping"
		require.NoError(t, s.set(t, k, Config{Content: strings.Repeat("x", contents.MaxSize)}, "0"))
		require.ErrorContains(t, s.set(t, k, Config{Content: "y"}, "0"), "the limit is")
	})
}
