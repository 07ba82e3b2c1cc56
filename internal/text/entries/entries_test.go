package entries

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

func TestCheck_RefusesOnlyDenseOrEndlessLists(t *testing.T) {
	list := func(entry string, n int) []byte { return []byte("[" + strings.Repeat(entry+",", n-1) + entry + "]") }
	require.NoError(t, Check(list("0", Free)))
	require.NoError(t, Check(list(`{"dataId":"a","group":"b","md5":""}`, 200_000)))
	require.NoError(t, Check(list(`"\"`+strings.Repeat(",", 100_000)+`"`, 1)))
	require.Equal(t, &Error{19_999, 13_750}, Check(list("{}", 20_000)))
	require.Error(t, Check(list("{}"+strings.Repeat(" ", entryBytes), maxEntries+2)))
}

// parsedCount is count with a parser.
func parsedCount(v gjson.Result) (n int) {
	if v.Type != gjson.JSON {
		return 0
	}
	own := -1
	if v.IsObject() {
		own -= maxFields
	}
	for _, inner := range v.ForEach {
		own, n = own+1, n+parsedCount(inner)
	}
	return n + max(own, 0)
}

func FuzzCount(f *testing.F) {
	for _, text := range []string{`[{},{"a":[1,2],"b":"\\"},"\",["]`, `]},\`, "{" + strings.Repeat(`"a":1,`, 70) + `"":0}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if n := countEntries(text); json.Valid(text) {
			require.Equal(t, parsedCount(gjson.ParseBytes(text)), n)
		}
	})
}
