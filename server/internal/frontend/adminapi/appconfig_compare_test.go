package adminapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestCompare_FindsEachState(t *testing.T) {
	c := startConfigs(t)
	c.addNamespaces(t, "shop")
	for name, sides := range map[string][2]string{
		"a": {"", `"1"`}, "b": {`"1"`, `"2"`}, "c": {`"1"`, `"1"`}, "d": {`"1"`, `"1","schema":"s"`}, "e": {`"1"`, ""}, "f&group=H": {"", `"1"`},
	} {
		for n, namespace := range []string{"public", "shop"} {
			if sides[n] != "" {
				c.patch(name+"&namespace="+namespace, `{"content":`+sides[n]+`}`)
			}
		}
	}
	c.release("c", "2")
	compare := func(c configCaller, query string) (rows []string, last api.ConfigComparison) {
		for more := true; more; more = last.Next != "" {
			last = askConfigs[api.ConfigComparison](c, "GET configs/compare?with=shop&size=1&"+query+"&after="+last.Next, "")
			for _, i := range last.Items {
				rows = append(rows, fmt.Sprint(i.DataID, " ", i.State, " ", i.Here != nil, i.There != nil))
			}
		}
		require.Len(t, rows, last.Total)
		return rows, last
	}
	all, last := compare(c, "")
	require.Equal(t, []string{
		"a onlyThere false true", "b different true true", "c equal true true", "d different true true", "e onlyHere true false", "f onlyThere false true",
	}, all)
	require.False(t, last.Partial)
	rows, last := compare(c, "state=different")
	require.Equal(t, []string{all[1], all[3]}, rows)
	require.Equal(t, map[string]int{"onlyHere": 1, "onlyThere": 2, "different": 2, "equal": 1}, last.Counts)
	rows, _ = compare(c, "q=E")
	require.Equal(t, all[4:5], rows)

	team := c.as("team", "public:*:*", "r")
	team.ask("GET configs/compare?with=shop", "").requireError(t, 403, api.CodeForbidden, "")
	require.NoError(t, c.backend.Accounts.AddRule(t.Context(), c.backend.Router.Direct(), "team", "shop:H:*", "r"))
	rows, last = compare(team, "")
	require.Equal(t, all[5:], rows, "a name that is hidden on one side is not reported as missing there")
	require.True(t, last.Partial)

	c.ask("GET configs/compare?with=shpo", "").requireError(t, 404, api.CodeNotFound, "no namespace shpo")
	for query, words := range map[string]string{"with=public": "another namespace", "with=*": "namespace", "with=shop&state=new": "onlyHere"} {
		c.ask("GET configs/compare?"+query, "").requireError(t, 400, api.CodeInvalid, words)
	}
}

func TestCompareKeys_ListsMissingKeysFirst(t *testing.T) {
	c := startConfigs(t)
	c.addNamespaces(t, "shop")
	c.patch("a", `{"type":"yaml","content":"db: {password: x, pool: 5}\nport: 80\nnew: 1"}`)
	c.patch("a&namespace=shop", `{"type":"properties","content":"old=\nport=80\ndb.pool=9\ndb.password=y"}`)
	c.patch("b.json", `{"content":"{\"a\":1}"}`)
	c.patch("b.json&namespace=shop", `{"content":"{ \"a\": 1 }"}`)
	c.patch("c.yaml", `{"content":"a: 1"}`)
	const route = "GET configs/compare/keys?with=shop&dataId="
	counts := api.KeyCounts{OnlyHere: 1, OnlyThere: 1, Different: 2, Equal: 1}
	require.Equal(t, api.KeyComparison{Counts: counts, Items: []api.ComparedKey{
		{Key: "new", State: "onlyHere", Here: "1"},
		{Key: "old", State: "onlyThere"},
		{Key: "db.password", State: "different", Here: "x", There: "y", Secret: true},
		{Key: "db.pool", State: "different", Here: "5", There: "9"},
	}}, askConfigs[api.KeyComparison](c, route+"a&showSecrets=true", ""))
	masked := api.ComparedKey{Key: "db.password", State: "different", Here: "******", There: "******", Secret: true}
	require.Equal(t, masked, askConfigs[api.KeyComparison](c, route+"a", "").Items[2])
	require.Equal(t, api.KeyCounts{OnlyHere: 1}, askConfigs[api.KeyComparison](c, route+"c.yaml", "").Counts)

	rows := askConfigs[api.ConfigComparison](c, "GET configs/compare?with=shop&keys=true", "").Items
	require.Equal(t, []*api.KeyCounts{&counts, {Equal: 1}, nil}, []*api.KeyCounts{rows[0].Keys, rows[1].Keys, rows[2].Keys})
	require.Nil(t, askConfigs[api.ConfigComparison](c, "GET configs/compare?with=shop", "").Items[0].Keys)

	c.as("here", "public:*:*", "r").ask(route+"a", "").requireError(t, 403, api.CodeForbidden, "")
	c.as("there", "shop:*:*", "r").ask(route+"a", "").requireError(t, 403, api.CodeForbidden, "")
	c.ask(route+"d", "").requireError(t, 404, api.CodeNotFound, "no configuration d")
	c.ask("GET configs/compare/keys?dataId=a&with=shpo", "").requireError(t, 404, api.CodeNotFound, "no namespace shpo")
	c.ask("GET configs/compare/keys?dataId=a&with=public", "").requireError(t, 400, api.CodeInvalid, "another namespace")
}

func TestCompareKeys_SaysWhatItLeavesOut(t *testing.T) {
	c := startConfigs(t)
	c.addNamespaces(t, "shop")
	compare := func(name, content string) api.KeyComparison {
		c.patch(name+"&namespace=shop", fmt.Sprintf(`{"content":%q}`, content))
		return askConfigs[api.KeyComparison](c, "GET configs/compare/keys?with=shop&dataId="+name, "")
	}
	for reason, config := range map[string][2]string{
		"format": {"a.xml", "<a/>"}, "encrypted": {"cipher-a.properties", "eA=="}, "unparsable": {"a.yaml", "text"}, "tooLarge": {"b.yaml", "a: &a [*a]"},
	} {
		require.Equal(t, api.KeyComparison{Items: []api.ComparedKey{}, Skipped: reason, SkippedIn: "shop"}, compare(config[0], config[1]))
	}
	many := compare("many.json", "["+strings.Repeat("1,", 599)+"1]")
	require.Equal(t, []any{true, 500, 600}, []any{many.Truncated, len(many.Items), many.Counts.OnlyThere})
	long := compare("long.properties", "a="+strings.Repeat("x", 9999))
	require.Equal(t, []any{true, 500}, []any{long.Truncated, len(long.Items[0].There)})
}

func TestClone_As_NamesTheCopies(t *testing.T) {
	c := startConfigs(t)
	c.patch("a&group=G", `{"content":"1"}`)
	c.patch("b&group=G", `{"content":"2"}`)
	clone := func(c configCaller, query string) response { return c.ask("POST configs/clone?to=public&"+query, "") }
	clone(c, "configs=G/b,G/a&as=G/x,H/y").requireActions(t, 200, "created G/x", "created H/y")
	require.Equal(t, []string{"2", "1"}, []string{c.read("x&group=G").Content, c.read("y&group=H").Content})

	for query, words := range map[string]string{
		"as=G/z":                     "needs the parameter configs",
		"configs=G/a&as=":            "parameter as is empty",
		"configs=G/a&as=z":           "GROUP/DATAID",
		"configs=G/a,G/b&as=G/z":     "one copy for each original",
		"configs=G/a,G/b&as=G/z,G/b": "the name of its original",
		"configs=G/a,G/b&as=G/z,G/z": "nothing was written",
	} {
		clone(c, query).requireError(t, 400, api.CodeInvalid, words)
	}
	clone(c.as("team", "public:G:*", "rw"), "configs=G/a&as=H/z").requireError(t, 403, api.CodeForbidden, "")
	require.Empty(t, c.listed("q=z"))
}
