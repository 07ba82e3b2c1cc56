package appconfig

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

// items returns an item for each pair of name and content.
func items(pairs ...string) (out []Item) {
	for n := 0; n < len(pairs); n += 2 {
		out = append(out, Item{Key: id(pairs[n]), Edit: func(c *Config) error { c.Content = pairs[n+1]; return nil }})
	}
	return out
}

func effects(outcomes []Outcome) string {
	var out []Effect
	for _, o := range outcomes {
		out = append(out, o.Effect)
	}
	return fmt.Sprint(out)
}

func TestImport_Policies(t *testing.T) {
	for policy, want := range map[Policy][2]string{
		Abort:     {"[created conflict skipped skipped]", "1 old old "},
		Skip:      {"[created skipped skipped created]", "1 old old 4"},
		Overwrite: {"[created changed unchanged created]", "1 2 old 4"},
	} {
		bubble(t, func(t *testing.T, s *Store, _ *records) {
			s.publish(t, id("b"), Write{}, "old")
			s.publish(t, id("c"), Write{}, "old")
			for _, dryRun := range []bool{true, false} {
				require.Empty(t, s.content(t, id("a")))
				outcomes, err := s.Import(t.Context(), items("a", "1", "b", "2", "c", "old", "d", "4"), policy, Write{DryRun: dryRun})
				require.NoError(t, err)
				require.Equal(t, want[0], effects(outcomes))
			}
			require.Equal(t, want[1], fmt.Sprint(s.content(t, id("a")), " ", s.content(t, id("b")), " ", s.content(t, id("c")), " ", s.content(t, id("d"))))
		})
	}
}

func TestImport_IsCheckedWholeBeforeTheFirstWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 2*smallest)
		outcomes, err := s.Import(t.Context(), items("a", "1", "b c", "2", "c.json", "{", "a", "1"), Overwrite, Write{Syntax: SyntaxRefuse})
		require.ErrorContains(t, err, "g/b c: dataId")
		require.Equal(t, "[unwritten failed failed failed]", effects(outcomes))
		_, err = s.Import(t.Context(), items("a", "1", "b", "2", "c", "3"), Overwrite, Write{})
		require.ErrorContains(t, err, "--appconfig-limit")
		require.Zero(t, r.writes.Load())
	})
}

func TestImport_FailedWrite_OutcomesAreTrue(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		var all []Item
		for n := range 300 {
			all = append(all, items(fmt.Sprint(n), "1")...)
		}
		r.before = func(u consistency.Update) error {
			if u.RecordKey == recordKey(id("100")) {
				return consistency.ErrReadOnly
			}
			return nil
		}
		outcomes, err := s.Import(t.Context(), all, Overwrite, Write{})
		require.ErrorIs(t, err, consistency.ErrReadOnly)
		for n, o := range outcomes {
			require.Equal(t, o.Effect == EffectCreated, s.content(t, all[n].Key) != "", n)
		}
	})
}

func TestSyntax_ModeOfTheNamespace(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		set := func(c Config, w Write) (Result, error) { return s.Set(t.Context(), id("a.json"), c, w) }
		result, err := set(Config{Content: "{\n1"}, Write{})
		require.NoError(t, err)
		require.Equal(t, 2, result.Warning.Line)
		require.True(t, result.Version.Broken)

		require.NoError(t, s.SetSyntaxMode(t.Context(), s.records.Direct(), "public", SyntaxRefuse))
		_, err = set(Config{Content: "{\n\n1"}, Write{Rule: Rule{Tag: "t"}})
		refused, ok := errors.AsType[*SyntaxError](err)
		require.True(t, ok)
		require.Equal(t, 3, refused.Fault.Line)
		result, err = set(Config{Content: "{"}, Write{Syntax: SyntaxWarn})
		require.NoError(t, err)
		require.NotNil(t, result.Warning)
		result, err = set(Config{Content: "cipher text", DataKey: "k"}, Write{})
		require.NoError(t, err)
		require.False(t, result.Version.Broken)

		require.NoError(t, s.SetSyntaxMode(t.Context(), s.records.Direct(), "public", SyntaxOff))
		result, err = set(Config{Content: "["}, Write{})
		require.NoError(t, err)
		require.Nil(t, result.Warning)
		require.ErrorContains(t, s.SetSyntaxMode(t.Context(), s.records.Direct(), "public", "on"), "off, warn or refuse")
	})
}

func TestImport_WorksOnFewLargeItemsAtATime(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		var begun atomic.Int64
		goCh, doneCh := make(chan struct{}), make(chan error)
		large := make([]Item, 20)
		for n := range large {
			large[n] = Item{Key: id(fmt.Sprint(n)), Bytes: contents.MaxSize, Edit: func(c *Config) error {
				begun.Add(1)
				<-goCh
				c.Content = "1"
				return nil
			}}
		}
		go func() {
			_, err := s.Import(t.Context(), large, Abort, Write{})
			doneCh <- err
		}()
		synctest.Wait()
		atOnce := begun.Load()
		close(goCh)
		require.NoError(t, <-doneCh)
		require.LessOrEqual(t, atOnce, int64(importBytes/contents.MaxSize))
	})
}
