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
		require.Error(t, s.set(t, id("a"), old, ""))
		_, err := s.change(t.Context(), id("a"), Write{}, func(*snapshot, *Version) (*Version, error) { return &Version{Config: old}, nil })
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
		require.NoError(t, s.set(t, k, Config{Content: strings.Repeat("x", MaxContent)}, "0"))
		require.ErrorContains(t, s.set(t, k, Config{Content: "y"}, "0"), "the limit is")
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
