package appconfig

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/syntax"
)

func TestEdit_WithoutAConflict_RunsOnce(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		edits := 0
		result, err := s.Edit(t.Context(), id("a.json"), Write{}, func(c *Config) error {
			edits++
			c.Content = "{"
			return nil
		})
		require.NoError(t, err)
		require.NotNil(t, result.Warning)
		require.Equal(t, 1, edits)
	})
}

func TestEdit_AfterAnotherWrite_ChecksTheContentThatItWrites(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		_, err := s.Edit(t.Context(), id("a.json"), Write{Syntax: SyntaxRefuse}, func(c *Config) error {
			s.publish(t, id("a.json"), Write{}, "[]")
			c.Content += "{}"
			return nil
		})
		require.ErrorAs(t, err, new(*SyntaxError))
		require.Equal(t, "[]", s.content(t, id("a.json")))
	})
}

func TestImport_ParsesAContentOnce(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		items := []Item{{Key: id("a.json"), Edit: func(c *Config) error {
			c.Content = "{"
			return nil
		}}}
		var planned *syntax.Error
		written, err := s.ImportIf(t.Context(), s.records.Direct(), items, Overwrite, Write{}, func(plan []Outcome) error {
			planned = plan[0].Warning
			return nil
		})
		require.NoError(t, err)
		require.NotNil(t, planned)
		require.Same(t, planned, written[0].Warning)
	})
}

func TestEdit_CallerGone_ChecksAndWritesNothing(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		_, err := s.Edit(ctx, id("a.yaml"), Write{Syntax: SyntaxRefuse}, func(c *Config) error {
			cancel()
			c.Content = strings.Repeat("a: 1\n", 2)
			return nil
		})
		require.ErrorIs(t, err, context.Canceled)
		require.Zero(t, r.writes.Load())
	})
}
