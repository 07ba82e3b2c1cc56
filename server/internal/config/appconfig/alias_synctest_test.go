package appconfig

import (
	"encoding/json"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/contents"
)

func eastRule() Rule { return Rule{Labels: "zone=east"} }

func (s *Store) onlyAlias(t *testing.T) Aliased {
	t.Helper()
	all, err := s.Aliases(t.Context(), id("a"))
	require.NoError(t, err)
	require.Len(t, all, 1)
	return all[0]
}

// storeAs070 rewrites a version as 0.7.0 stores it: with a note, and without the field of the alias.
func (s *Store) storeAs070(t *testing.T, r *records, number int64, note string) {
	t.Helper()
	v, err := s.Version(t.Context(), id("a"), number)
	require.NoError(t, err)
	old := v.described()
	old.Alias = nil
	old.Note = note
	attributes, err := json.Marshal(old)
	require.NoError(t, err)
	ring, err := s.keyring()
	require.NoError(t, err)
	parts := [][]byte{contents.Compress(attributes), contents.Compress([]byte(v.Content))}
	require.NoError(t, r.Update(t.Context(), ring.seal(versionKey(id("a"), number), parts...)))
}

// withShortHistory runs a test on a store that keeps two previous versions.
func withShortHistory(t *testing.T, run func(t *testing.T, s *Store, r *records)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		run(t, startWith(t, r, newKeys(r, "secret"), Limits{Bytes: 1 << 20, Versions: 2}), r)
	})
}

// dropFirstVersion publishes until the history lacks version 1.
func (s *Store) dropFirstVersion(t *testing.T, w Write) {
	t.Helper()
	for n := range 10 {
		s.publish(t, id("a"), w, "later "+strconv.Itoa(n))
	}
	history, err := s.History(id("a"))
	require.NoError(t, err)
	require.Nil(t, versionIn(history, 1))
}

func TestAlias_LastsAsLongAsItsRelease(t *testing.T) {
	withShortHistory(t, func(t *testing.T, s *Store, _ *records) {
		s.publish(t, id("a"), Write{Rule: eastRule(), Alias: "east", Note: "why"}, "1")
		first, err := s.Version(t.Context(), id("a"), 1)
		require.NoError(t, err)
		require.Equal(t, "why", first.Note)

		s.dropFirstVersion(t, Write{Rule: eastRule()})
		require.Equal(t, Aliased{Rule: eastRule(), Alias: "east"}, s.onlyAlias(t))

		_, err = s.Stop(t.Context(), id("a"), eastRule().Name(), Write{})
		require.NoError(t, err)
		s.publish(t, id("a"), Write{Rule: eastRule()}, "another release")
		require.Equal(t, Aliased{Rule: eastRule()}, s.onlyAlias(t))
	})
}

func TestAlias_InANoteOf070_MovesToTheNextVersion(t *testing.T) {
	withShortHistory(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{Rule: eastRule()}, "1", "2")
		s.storeAs070(t, r, 1, "grayName=east")
		s.storeAs070(t, r, 2, "by hand")
		require.Equal(t, Aliased{Rule: eastRule(), Alias: "east"}, s.onlyAlias(t))

		s.dropFirstVersion(t, Write{Rule: eastRule()})
		require.Equal(t, Aliased{Rule: eastRule(), Alias: "east"}, s.onlyAlias(t))
	})
}

func TestAlias_That070HasLost_IsReportedAsLost(t *testing.T) {
	withShortHistory(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{Rule: eastRule()}, "1", "2")
		s.storeAs070(t, r, 1, "grayName=east")
		s.storeAs070(t, r, 2, "by hand")
		s.dropFirstVersion(t, Write{})
		require.Equal(t, Aliased{Rule: eastRule(), AliasLost: true}, s.onlyAlias(t))
	})
}

func TestAlias_IsStoredWhereANodeOf070FindsIt(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{Rule: eastRule(), Alias: "east"}, "1")
		attributes, err := s.open(r.Record(versionKey(id("a"), 1)), partAttributes)
		require.NoError(t, err)
		require.Contains(t, string(attributes), `"alias":"east"`)
		require.Contains(t, string(attributes), `"note":"grayName=east"`)

		v, err := s.Version(t.Context(), id("a"), 1)
		require.NoError(t, err)
		require.Empty(t, v.Note)
	})
}
