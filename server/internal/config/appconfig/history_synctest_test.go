package appconfig

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestHistory_NumbersStayWhilePositionsShift(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		first := Config{Content: "one", Type: "html", Description: "d", App: "shop", Tags: "t", DataKey: "k", Use: "u", Effect: "e", Schema: "s"}
		_, err := s.Set(t.Context(), id("a"), first, Write{User: "anna", From: "127.0.0.1", Note: "first"})
		require.NoError(t, err)
		s.publish(t, id("a"), Write{}, "two", "three")

		_, err = s.Restore(t.Context(), id("a"), 1, Write{})
		require.NoError(t, err)
		restored, err := s.RestoreNumber(t.Context(), id("a"), 1, Write{User: "ben"})
		require.NoError(t, err)
		require.Equal(t, []string{"5 restored one", "4 restored two", "3 changed three", "2 changed two", "1 created one"}, s.story(t, id("a")))
		require.True(t, restored.Version.same(&first))
		require.Equal(t, []any{"ben", "", int64(1), int64(4)}, []any{restored.Version.User, restored.Version.Note, restored.Version.Origin, restored.Version.Replaces})
		v, err := s.Version(t.Context(), id("a"), 1)
		require.NoError(t, err)
		require.Equal(t, "anna 127.0.0.1 first", v.User+" "+v.From+" "+v.Note)

		again, err := s.RestoreNumber(t.Context(), id("a"), 1, Write{})
		require.NoError(t, err)
		require.False(t, again.Changed)
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		_, err = s.RestoreNumber(t.Context(), id("a"), 6, Write{})
		require.ErrorContains(t, err, "marks a removal")
		_, err = s.RestoreNumber(t.Context(), id("a"), 7, Write{})
		require.ErrorContains(t, err, "has no version 7")
		_, err = s.RestoreNumber(t.Context(), id("b"), 1, Write{})
		require.ErrorIs(t, err, ErrMissing)
		_, err = s.Restore(t.Context(), id("a"), 1, Write{})
		require.NoError(t, err)
		require.Equal(t, "7 restored one", s.story(t, id("a"))[0])
	})
}

func TestEdit_KeepsWhatItDoesNotName_AndHoldsItsCondition(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "1", Type: "html", App: "shop"}, ""))
		describe := func(c *Config) error { c.Description = "d"; return nil }
		for _, number := range []int64{0, 2} {
			_, err := s.Edit(t.Context(), id("a"), Write{IfNumber: &number}, describe)
			require.ErrorIs(t, err, ErrChanged)
		}
		result, err := s.Edit(t.Context(), id("a"), Write{IfNumber: new(int64(1))}, describe)
		require.NoError(t, err)
		require.True(t, result.Version.same(&Config{Content: "1", Type: "html", App: "shop", Description: "d"}))
	})
}

func TestPublication_ReplicatesOneVersion(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 64<<20)
		s.publish(t, id("a"), Write{}, noise(100<<10))
		first := r.written.Load()
		for range 120 {
			r.written.Store(0)
			s.publish(t, id("a"), Write{}, noise(100<<10))
			require.Less(t, r.written.Load(), first*5/4)
		}
	})
}

func TestHistory_IsKeptByCountAndAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := startWith(t, r, newKeys(r, "a"), Limits{Bytes: 1 << 20, Versions: 2, Age: 48 * time.Hour})
		s.publish(t, id("a"), Write{}, "1", "2", "3", "4")
		require.Equal(t, []string{"4 changed 4", "3 changed 3", "2 changed 2"}, s.story(t, id("a")))
		time.Sleep(5 * 24 * time.Hour)
		s.publish(t, id("a"), Write{}, "5")
		time.Sleep(47 * time.Hour)
		require.Equal(t, []string{"5 changed 5", "4 changed 4"}, s.story(t, id("a")), "the age counts from the replacement")
		time.Sleep(3 * time.Hour)
		require.Equal(t, []string{"5 changed 5"}, s.story(t, id("a")))
		require.Len(t, r.Records(naming.ServiceKey{}, CollectionVersions), 1)
	})
}

func TestLimit_OldestVersionsGiveWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 100<<10)
		s.publish(t, id("old"), Write{Rule: Rule{Tag: "t"}}, noise(20<<10), noise(20<<10))
		for range 20 {
			s.publish(t, id("busy"), Write{}, noise(20<<10))
			require.LessOrEqual(t, s.size, int64(100<<10))
		}
		require.Len(t, s.story(t, id("old")), 1)
		history, err := s.History(id("busy"))
		require.NoError(t, err)
		require.Greater(t, len(history), 5)
		require.EqualValues(t, 21-len(history), history[len(history)-1].Number, "the newest are left")
		require.Less(t, r.storedBytes(), 101<<10)
	})
}

func TestLimit_RemovalMakesRoomAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 64*smallest)
		for round := range 10 {
			name := func(n int) naming.ServiceKey { return id(fmt.Sprint(round, "-", n)) }
			for n := range 64 {
				s.publish(t, name(n), Write{}, noise(1000))
			}
			require.ErrorContains(t, s.set(t, name(64), Config{Content: "x"}, ""), "--appconfig-limit")
			for n := range 64 {
				require.NoError(t, s.Remove(t.Context(), name(n), Write{}))
			}
			require.LessOrEqual(t, s.size, int64(64*smallest))
		}
		require.Less(t, r.storedBytes(), 80*smallest)
	})
}

func TestLargestContent_IsAcceptedOrRefusedWithItsReason(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		s := start(t, newRecords(), 256<<20)
		text, accepted := noise(contents.MaxSize), 0
		for size := contents.MaxSize * 7 / 8; size <= contents.MaxSize; size += 16 << 10 {
			err := s.set(t, id("a"), Config{Content: text[:size], Schema: noise(32 << 10)}, "")
			if err == nil {
				accepted++
				continue
			}
			require.ErrorContains(t, err, "after compression")
		}
		require.Positive(t, accepted)
	})
}

func TestPublished_NamesChangesButNoMaintenance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 1<<20)
		s.storeLegacy(t, id("legacy"), "1", "2")
		var seen []string
		r.persistent.Watch(func(c consistency.Change) {
			if k, v := s.Published(c); v != nil {
				seen = append(seen, fmt.Sprint(k.Name, " ", v.Number, " ", v.Action, v.Content))
			}
		})
		s.publish(t, id("a"), Write{}, "1", "2")
		require.NoError(t, s.ReplaceKey(t.Context()))
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		time.Sleep(2 * removalMemory)
		require.Equal(t, []string{"a 1 created", "a 2 changed", "a 3 removed"}, seen)
	})
}
