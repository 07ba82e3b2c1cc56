package adminapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestPageOf_ContinuesAfterAnItemThatIsGone(t *testing.T) {
	itself := func(s string) string { return s }
	first, err := pageOf([]string{"d", "b", "a", "c", "e"}, api.Page{Size: 2}, itself)
	require.NoError(t, err)
	require.Equal(t, []string{"a", "b"}, first.Items)
	require.Equal(t, 5, first.Total)
	for _, items := range [][]string{{"a", "b", "c", "d"}, {"c", "d"}} {
		last, err := pageOf(items, api.Page{Size: 2, After: first.Next}, itself)
		require.NoError(t, err)
		require.Equal(t, api.List[string]{Items: []string{"c", "d"}, Total: len(items)}, last)
	}
}

func TestPageOf_RefusesBadParameters(t *testing.T) {
	for text, page := range map[string]api.Page{"size is -1": {Size: -1}, "size is 501": {Size: 501}, `after is "?"`: {After: "?"}} {
		_, err := pageOf([]string{}, page, func(s string) string { return s })
		require.ErrorContains(t, err, text)
	}
}
