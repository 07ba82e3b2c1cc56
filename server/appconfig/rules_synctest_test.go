package appconfig

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStore_RecordsThatBreakARuleOpenAndGo(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		old := Config{Content: "1", App: strings.Repeat("x", 1<<20), DataKey: "a\x00b"}
		require.Error(t, s.Set(t.Context(), id("a"), old, ""))
		require.NoError(t, s.change(t.Context(), id("a"), func(v *stored) (*stored, error) { return v.with(old), nil }))
		c, err := s.Get(t.Context(), id("a"))
		require.NoError(t, err)
		require.True(t, c.same(&old))
		require.False(t, c.KeyFitsHeader())
		require.NoError(t, s.RemoveExisting(t.Context(), id("a"), "", ""))
		require.ErrorIs(t, s.RemoveExisting(t.Context(), id("a"), "", ""), ErrMissing)
	})
}

func TestStore_MergedMappingKeepsTheContentLimit(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		k := id("a")
		k.Group = "mapping"
		require.NoError(t, s.Set(t.Context(), k, Config{Content: strings.Repeat("x", MaxContent)}, "0"))
		require.ErrorContains(t, s.Set(t.Context(), k, Config{Content: "y"}, "0"), "the limit is")
	})
}

func TestStore_LogNamesEachSkippedListenerOnceAMinute(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		var log bytes.Buffer
		s.log = slog.New(slog.NewTextHandler(&log, nil))
		for range 2 {
			for _, name := range []string{"规则.yaml", "a/b", "规则.yaml"} {
				s.Skip(id(name), "127.0.0.1:1", CheckKey(id(name)))
			}
			time.Sleep(skipInterval)
		}
		require.Equal(t, 2, strings.Count(log.String(), "dataId=规则.yaml"))
		require.Equal(t, 2, strings.Count(log.String(), "dataId=a/b"))
	})
}
