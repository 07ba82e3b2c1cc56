package httpapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const configsOfGroup = " /nacos/v1/cs/configs?group=g"

func (n *node) publishConfigs(t *testing.T, ids ...string) {
	t.Helper()
	for _, id := range ids {
		require.Equal(t, "true", n.do(t, "POST"+configsOfGroup+"&content=1&dataId="+id, nil, nil).body)
	}
}

func TestConfigs_SearchHasRealIDsAndAnyPageSize(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a", "b", "c")
	type item struct{ ID string }
	search := func(page string) (pages int, items []item) {
		r := n.do(t, "GET"+configsOfGroup+"&dataId=&search=accurate&"+page, nil, nil)
		var out struct {
			PagesAvailable int
			PageItems      []item
		}
		require.NoError(t, json.Unmarshal([]byte(r.body), &out), r.body)
		return out.PagesAvailable, out.PageItems
	}
	const most = "9223372036854775807"
	for page, want := range map[string][2]int{
		"pageNo=1&pageSize=" + most: {1, 3}, "pageNo=2&pageSize=" + most: {1, 0}, "pageNo=" + most + "&pageSize=" + most: {1, 0},
		"pageNo=" + most + "&pageSize=2": {2, 0}, "pageNo=2&pageSize=2": {2, 1},
	} {
		pages, items := search(page)
		require.Equal(t, want, [2]int{pages, len(items)}, page)
	}
	_, items := search("pageNo=1&pageSize=2")
	require.NotEqual(t, items[0], items[1])
	var one item
	require.NoError(t, json.Unmarshal([]byte(n.do(t, "GET"+configsOfGroup+"&dataId=a&show=all", nil, nil).body), &one))
	require.Equal(t, items[0], one)
}

func TestConfigs_ParametersSelectCalls(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	require.Equal(t, 400, n.do(t, "DELETE"+configsOfGroup+"&dataId=a&beta=ture", nil, nil).status)
	require.Equal(t, 200, n.do(t, "DELETE"+configsOfGroup+"&dataId=a&beta=1", nil, nil).status)
	require.Equal(t, "1", n.do(t, "GET"+configsOfGroup+"&dataId=a&export=false", nil, nil).body)
}

func TestConfigs_EveryFieldHasALimit(t *testing.T) {
	n := start(t)
	for field, most := range map[string]int{"appName": 128, "desc": 128, "use": 128, "effect": 128, "schema": 32 << 10, "encryptedDataKey": 4 << 10} {
		publish := func(value string) response {
			return n.do(t, "POST"+configsOfGroup+"&dataId=a&content=1", nil, url.Values{field: {value}})
		}
		longest := strings.Repeat("x", most)
		require.Equal(t, "true", publish(longest).body, field)
		r := publish(longest + "x")
		require.Equal(t, 400, r.status, field)
		require.Contains(t, r.body, field)
		require.Contains(t, n.do(t, "GET"+configsOfGroup+"&dataId=a&show=all", nil, nil).body, `"`+field+`":"`+longest+`"`)
	}
	for _, key := range []string{"a%00b", "a%0Ab"} {
		require.Equal(t, 400, n.do(t, "POST"+configsOfGroup+"&dataId=a&content=1&encryptedDataKey="+key, nil, nil).status)
	}
}

func TestConfigs_LongPollSkipsInvalidMembersAndNamesItsLimit(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "good")
	poll := func(list string) response {
		return n.do(t, "POST /nacos/v1/cs/configs/listener", http.Header{"Long-Pulling-Timeout": {"30000"}}, url.Values{"Listening-Configs": {list}})
	}
	const good = "good\x02g\x02\x01"
	for _, bad := range []string{"规则.yaml\x02g\x02\x01", "a\x02\x02\x01", "a\x02g\x02\x02no such\x01", "100%\x02g\x02\x01", "a\x01"} {
		require.Equal(t, "good%02g%01\n", poll(bad+good).body, bad)
		require.Equal(t, 400, poll(bad).status, bad)
	}
	require.Equal(t, 200, poll(strings.Repeat(good, maxListened)).status)
	require.Contains(t, poll(strings.Repeat(good, maxListened+1)).body, "the limit of listeners in one long poll is 10000")
}

func TestConfigs_CasMD5AsAParameter(t *testing.T) {
	n := start(t)
	for id, path := range map[string]string{"a": "v2/cs/config", "b": "v3/admin/cs/config"} {
		n.publishConfigs(t, id)
		publish := "POST /nacos/" + path + "?group=g&groupName=g&content=2&dataId=" + id
		require.Equal(t, http.StatusConflict, n.do(t, publish+"&casMd5=0", nil, nil).status)
		require.Equal(t, http.StatusConflict, n.do(t, publish, nil, url.Values{"casMd5": {"0"}}).status)
		require.Equal(t, http.StatusOK, n.do(t, publish+"&casMd5=c4ca4238a0b923820dcc509a6f75849b", nil, nil).status)

		again := strings.Replace(publish, "content=2", "content=3", 1)
		require.Equal(t, http.StatusConflict, n.do(t, again+"&casMd5=C4CA4238A0B923820DCC509A6F75849B", nil, nil).status)
		require.Equal(t, http.StatusOK, n.do(t, again+"&casMd5=C81E728D9D4C2F636F067F89CC14862C", nil, nil).status)
	}
}

func TestConfigs_SearchInContentsAndInAnyLetterCase(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	require.Equal(t, "true", n.do(t, "POST"+configsOfGroup+"&dataId=b&content=one+two+three", nil, nil).body)
	for detail, count := range map[string]string{"": "2", "two": "1", "*one*three*": "1", "four": "0"} {
		require.Contains(t, n.do(t, "GET"+configsOfGroup+"&dataId=&search=Blur&pageNo=1&pageSize=9&config_detail="+detail, nil, nil).body, `"totalCount":`+count, detail)
	}
	require.Contains(t, n.do(t, "GET"+configsOfGroup+"&dataId=a&show=ALL", nil, nil).body, `"dataId":"a"`)
	for _, query := range []string{"search=fuzzy", "show=some"} {
		require.Equal(t, http.StatusBadRequest, n.do(t, "GET"+configsOfGroup+"&dataId=a&"+query, nil, nil).status, query)
	}
}
