package adminapi

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
)

func TestRestoreRemoved_OneExistsAgain_RestoresNone(t *testing.T) {
	c := startConfigs(t)
	for _, name := range []string{"a", "b"} {
		c.patch(name, `{"content":"old"}`)
		askConfigs[api.ConfigChanged](c, "DELETE config?dataId="+name, "")
	}
	const both = `{"items":[{"dataId":"a","number":1},{"dataId":"b","number":1}]}`
	outcomes := func(r response) (items []api.RestoredConfig) {
		var answer api.RestoreError
		require.NoError(t, json.Unmarshal([]byte(r.body), &answer))
		require.Len(t, answer.Items, 2, r.body)
		return answer.Items
	}
	require.Equal(t, http.StatusForbidden, c.as("one", "public:*:config/a", "rw").ask("POST configs/restore", both).status)

	c.patch("b", `{"content":"new"}`)
	items := outcomes(c.ask("POST configs/restore", both))
	require.Equal(t, api.ReasonSkipped, items[0].Error.Reason)
	require.Equal(t, api.CodeConflict, items[1].Error.Code)
	require.NotContains(t, c.stateOfAll(t, naming.DefaultNamespace), "a")

	askConfigs[api.ConfigChanged](c, "DELETE config?dataId=b", "")
	c.failWrite.Store(2)
	r := c.ask("POST configs/restore", both)
	r.requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "1 of 2 configurations were restored")
	require.Nil(t, outcomes(r)[0].Error)
	require.Equal(t, "old", c.stateOfAll(t, naming.DefaultNamespace)["a"]["content"])
	require.NotContains(t, c.stateOfAll(t, naming.DefaultNamespace), "b")
}

func TestSetRelease_StopsAnother_OnlyIfThatIsUnchanged(t *testing.T) {
	c := startConfigs(t)
	c.patch("a", `{"content":"main"}`)
	const set = "PUT config/release?dataId=a"
	first := askConfigs[api.ConfigReleaseChanged](c, set, `{"rule":{"tag":"one"},"content":"gray"}`)
	tags := func() (all []string) {
		for _, r := range askConfigs[api.List[api.ConfigRelease]](c, "GET configs/releases?dataId=a", "").Items {
			all = append(all, r.Rule.Tag)
		}
		return all
	}
	replace := func(tag, stops string, base int64) response {
		body, err := json.Marshal(api.ConfigReleaseChange{
			Rule: api.ConfigRule{Tag: tag}, Content: "gray", Stops: stops, Base: &base,
		})
		require.NoError(t, err)
		return c.ask(set, string(body))
	}
	require.Equal(t, http.StatusConflict, replace("two", first.Release, first.Number-1).status)
	require.Equal(t, http.StatusNotFound, replace("two", first.Release+"x", first.Number).status)
	require.Equal(t, http.StatusBadRequest, replace("one", first.Release, first.Number).status)
	require.Equal(t, []string{"one"}, tags())

	r := replace("two", first.Release, first.Number)
	require.Equal(t, http.StatusOK, r.status, r.body)
	require.Equal(t, []string{"two"}, tags())

	var second api.ConfigReleaseChanged
	require.NoError(t, json.Unmarshal([]byte(r.body), &second))
	c.failWrite.Store(2)
	r = replace("three", second.Release, second.Number)
	require.Contains(t, r.body, `"reason":"partial"`)
	require.ElementsMatch(t, []string{"two", "three"}, tags())
}
