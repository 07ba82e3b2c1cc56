package appconfig

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

func TestPage_FiltersAndCounts(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	bubble(t, func(t *testing.T, s *Store, r *records) {
		r.delay = 0
		for n := range 600 {
			k := naming.ServiceKey{Namespace: []string{"n", "n-1"}[n%2], Group: "g", Name: fmt.Sprintf("%03d", n)}
			require.NoError(t, s.set(t, k, Config{Content: fmt.Sprint("c", n), App: fmt.Sprint(n % 3)}, ""))
		}
		s.publish(t, id("gray"), Write{Rule: Rule{Tag: "t"}}, "1")
		for want, f := range map[string]Filter{
			"600 [002 004]": {Visible: naming.AllVisible()},
			"300 [003 005]": {Visible: naming.AllVisible(), Namespace: "n-1"},
			"0 []":          {Visible: naming.AllVisible(), Namespace: "public"},
			"60 [010 020]": {Namespace: "n", Visible: naming.VisibleIf(func(k naming.ServiceKey) bool {
				return k.Name[2] == '0'
			})},
			"100 [006 012]": {Visible: naming.AllVisible(), Namespace: "n", Version: func(v *Version) bool {
				return v.App == "0"
			}},
			"5 [002 004]": {Visible: naming.AllVisible(), Namespace: "n", Content: func(c string) bool { return len(c) == 2 }},
			"1 []":        {Visible: naming.AllVisible(), Released: true},
		} {
			page, total, err := s.Page(t.Context(), f, 1, 2)
			require.NoError(t, err)
			var names []string
			for _, c := range page {
				require.Empty(t, c.Content)
				names = append(names, c.Name)
			}
			require.Equal(t, want, fmt.Sprint(total, names))
		}
		last := naming.ServiceKey{Namespace: "n-1", Group: "g", Name: "599"}
		found, err := s.ByID(t.Context(), []uint64{1, ID(last)})
		require.NoError(t, err)
		require.Equal(t, map[uint64]naming.ServiceKey{ID(last): last}, found)
	})
}

func TestLists_ReadNoContents(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{}, "content")
		value := r.Record(versionKey(id("a"), 1)).Value
		value[len(value)-1]++
		_, err := s.Get(t.Context(), id("a"))
		require.Error(t, err)
		page, _, err := s.Page(t.Context(), Filter{Visible: naming.AllVisible()}, 0, 10)
		require.NoError(t, err)
		require.Equal(t, gray.SumOf("content").String(), page[0].MD5())
		history, err := s.History(id("a"))
		require.NoError(t, err)
		require.Equal(t, len("content"), history[0].Bytes)
	})
}

func TestLatest_Removed_OffersOnlyAContentThatIsKept(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRecords()
			s := startWith(t, r, newKeys(r, "secret"), Limits{Bytes: 1 << 20, Age: time.Hour})
			if legacy {
				s.storeLegacy(t, id("a"), "1", "2", "")
			} else {
				s.publish(t, id("a"), Write{}, "1", "2")
				require.NoError(t, s.Remove(t.Context(), id("a"), Write{User: "anna"}))
			}
			removed := func() (out []string) {
				synctest.Wait()
				page, _, err := s.Latest(t.Context(), Filter{Visible: naming.AllVisible(), Removed: true}, Position{}, 10)
				require.NoError(t, err)
				for _, c := range page {
					out = append(out, fmt.Sprintf("%s %d %q %d", c.Name, c.Number, c.User, c.Restorable))
				}
				return out
			}
			require.Equal(t, []string{`a 3 "anna" 2`}, removed())
			if !legacy { // a legacy record keeps its versions
				time.Sleep(time.Hour + 2*cleanInterval)
				require.Equal(t, []string{`a 3 "" 0`}, removed())
			}
			time.Sleep(removalMemory + 2*cleanInterval)
			require.Empty(t, removed())
		})
	}
}
