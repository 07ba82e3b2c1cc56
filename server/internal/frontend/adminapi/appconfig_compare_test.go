package adminapi

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestCompare_FindsEachState(t *testing.T) {
	c := startConfigs(t)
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
	require.NoError(t, c.backend.Accounts.AddRule(t.Context(), "team", "shop:H:*", "r"))
	rows, last = compare(team, "")
	require.Equal(t, all[5:], rows, "a name that is hidden on one side is not reported as missing there")
	require.True(t, last.Partial)

	c.ask("GET configs/compare?with=shpo", "").requireError(t, 404, api.CodeNotFound, "no namespace shpo")
	for query, words := range map[string]string{"with=public": "another namespace", "with=*": "namespace", "with=shop&state=new": "onlyHere"} {
		c.ask("GET configs/compare?"+query, "").requireError(t, 400, api.CodeInvalid, words)
	}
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
