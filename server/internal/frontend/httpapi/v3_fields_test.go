package httpapi

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
)

// fieldsV3 has the fields of a configuration, a gray release and a row of the history.
type fieldsV3 struct {
	ID, MD5, Type, Desc, ConfigTags, Schema, ChangeMessage string
	Content, GrayName, GrayRule, ExtInfo                   string
	CreateTime, ModifyTime                                 int64
}

func TestConfigsV3_EveryAnswer_HasTheStoredFields(t *testing.T) {
	n := start(t)
	n.ok(t, "POST /nacos/v3/admin/cs/config"+keyA+"&content=1&type=json&desc=hours&configTags=web,shop&schema=first")
	stored := n.storedConfig(t, "public/g/a")
	for _, prefix := range []string{"/nacos/v3/admin/cs/", "/v3/console/cs/"} {
		row := result[page[fieldsV3]](t, n, prefix+"history/list"+keyA).PageItems[0]
		detail := result[fieldsV3](t, n, prefix+"config"+keyA)
		rowDetail := result[fieldsV3](t, n, prefix+"history"+keyA+"&nid="+row.ID)
		for name, got := range map[string]fieldsV3{
			"list":      result[page[fieldsV3]](t, n, prefix+"config/list").PageItems[0],
			"namespace": result[[]fieldsV3](t, n, prefix+"history/configs")[0],
			"detail":    detail, "row": row, "detail of the row": rowDetail,
		} {
			require.Equal(t, []string{gray.SumOf("1").String(), "json", "hours", "web,shop"},
				[]string{got.MD5, got.Type, got.Desc, got.ConfigTags}, name)
			require.Equal(t, []int64{stored.CreatedMs, stored.ModifiedMs}, []int64{got.CreateTime, got.ModifyTime}, name)
		}
		require.Equal(t, []string{"first", "first"}, []string{detail.Schema, rowDetail.Schema})
	}
}

func TestPublishV3_ChangeMessage_IsTheNoteOfItsChange(t *testing.T) {
	n := start(t)
	const publish = "POST /nacos/v3/admin/cs/config" + keyA
	n.ok(t, publish+"&content=1&changeMessage=created")
	require.Empty(t, n.ok(t, publish+"&content=2&changeMessage=raised").header.Get("Rollcall-Warning"))
	previous := result[fieldsV3](t, n, "/nacos/v3/admin/cs/history/previous"+keyA+"&id="+configID(keyAt("public/g/a")))
	require.Equal(t, []string{"1", "raised"}, []string{previous.Content, previous.ChangeMessage})
	require.NotContains(t, n.ok(t, "GET /nacos/v3/admin/cs/history/list"+keyA).body, "changeMessage")

	long := n.ok(t, publish+"&content=3&changeMessage="+url.QueryEscape(strings.Repeat("é", 512)))
	require.Contains(t, long.header.Get("Rollcall-Warning"), "changeMessage")
	require.Equal(t, strings.Repeat("é", appconfig.MaxNote), n.storedConfig(t, "public/g/a").Note)

	n.ok(t, "POST /nacos/v2/cs/config"+keyA+"&content=4&changeMessage=unknown")
	require.Empty(t, n.storedConfig(t, "public/g/a").Note)
}

func TestServiceListV3_WithInstances_HasTheSettingsOfTheDetail(t *testing.T) {
	n := start(t)
	const admin, named = "/nacos/v3/admin/ns/", "?serviceName=orders"
	n.ok(t, "POST "+admin+"service"+named+"&protectThreshold=0.5&metadata=a=b")
	n.ok(t, "PUT "+admin+"cluster"+named+"&clusterName=east&checkPort=81&useInstancePort4Check=false&metadata=c=d"+
		"&healthChecker="+url.QueryEscape(`{"type":"NONE"}`))
	n.ok(t, "POST "+admin+"instance"+named+"&clusterName=east&ip=127.0.0.7&port=80&ephemeral=false")
	listed := result[page[map[string]any]](t, n, admin+"service/list?withInstances=true").PageItems[0]
	east := listed["clusterMap"].(map[string]any)["east"].(map[string]any)
	require.Len(t, east["hosts"], 1)
	east["hosts"] = nil
	require.Equal(t, result[map[string]any](t, n, admin+"service"+named), listed)
}
