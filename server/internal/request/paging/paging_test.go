package paging

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestList_ContinuesAfterAnItemThatIsGone(t *testing.T) {
	t.Parallel()
	itself := func(s string) string { return s }
	first, err := List([]string{"d", "b", "a", "c", "e"}, api.Page{Size: 2}, itself)
	require.NoError(t, err)
	require.Equal(t, []string{"a", "b"}, first.Items)
	require.Equal(t, 5, first.Total)
	for _, items := range [][]string{{"a", "b", "c", "d"}, {"c", "d"}} {
		last, err := List(items, api.Page{Size: 2, After: first.Next}, itself)
		require.NoError(t, err)
		require.Equal(t, api.List[string]{Items: []string{"c", "d"}, Total: len(items)}, last)
	}
}

func TestList_RefusesBadParameters(t *testing.T) {
	t.Parallel()
	for text, page := range map[string]api.Page{"size is -1": {Size: -1}, "size is 501": {Size: 501}, `after is "?"`: {After: "?"}} {
		_, err := List([]string{}, page, func(s string) string { return s })
		require.ErrorContains(t, err, text)
	}
}

// Nodes of older releases send and read these cursors.
func TestCursor_KeepsItsEncoding(t *testing.T) {
	t.Parallel()
	type position struct{ Rank int }
	require.Equal(t, "YQD_", Cursor("a\x00\xff"))
	require.Equal(t, "eyJSYW5rIjo3fQ", Cursor(position{7}))

	_, key, err := Read[string](api.Page{After: "YQD_"})
	require.NoError(t, err)
	require.Equal(t, "a\x00\xff", key)
	size, at, err := Read[position](api.Page{After: "eyJSYW5rIjo3fQ"})
	require.NoError(t, err)
	require.Equal(t, position{7}, at)
	require.Equal(t, api.DefaultPageSize, size)
	_, _, err = Read[position](api.Page{After: "YQD_"})
	require.ErrorContains(t, err, `parameter after is "YQD_"`)
}

func TestFirst_EqualsTheBeginningOfTheSortedList(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for length := range 40 {
		for n := range 12 {
			first, all := NewFirst(n, cmp.Compare[int]), random.Perm(length)
			for _, item := range all {
				first.Add(item)
				require.LessOrEqual(t, len(first.items), 2*n)
			}
			slices.Sort(all)
			require.Equal(t, all[:min(n, length)], append([]int{}, first.Sorted()...), "%d of %d", n, length)
		}
	}
}
