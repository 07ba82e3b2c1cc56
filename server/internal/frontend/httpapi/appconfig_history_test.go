package httpapi

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

type row struct{ ID, OpType, PublishType, GrayName, Content, ExtInfo string }

// result decodes the answer to a GET, without its envelope.
func result[T any](t *testing.T, n *node, target string, header ...string) T {
	t.Helper()
	var out struct{ Data T }
	body := n.ok(t, "GET "+target, header...).body
	if strings.Contains(target, "/v1/") {
		body = `{"data":` + body + "}"
	}
	require.NoError(t, json.Unmarshal([]byte(body), &out), body)
	return out.Data
}

type page[T any] struct {
	TotalCount int
	PageItems  []T
}

func TestHistory_RowsHaveTheReplacedContent(t *testing.T) {
	const v1 = " /nacos/v1/cs/configs" + keyA
	n := start(t)
	n.ok(t, "POST"+v1+"&content=1&desc=first")
	n.ok(t, "POST"+v1+"&content=2")
	n.ok(t, "POST"+v1+"&content=b1", "betaIps", "10.1.1.1")
	n.ok(t, "POST"+v1+"&content=b2", "betaIps", "10.1.1.2")
	n.ok(t, "DELETE"+v1+"&beta=true")
	n.ok(t, "DELETE"+v1)
	n.ok(t, "POST"+v1+"&content=3")
	id := configID(naming.ServiceKey{Namespace: "public", Group: "g", Name: "a"})
	for path, list := range map[string]string{
		"/nacos/v1/cs/history": keyA + "&search=accurate", "/nacos/v2/cs/history": "/list" + keyA,
		"/nacos/v3/admin/cs/history": "/list" + keyA, "/v3/console/cs/history": "/list" + keyA,
	} {
		var rows []row
		var got []string
		for _, listed := range result[page[row]](t, n, path+list).PageItems {
			require.Empty(t, listed.Content)
			r := result[row](t, n, path+keyA+"&nid="+listed.ID)
			rows, got = append(rows, r), append(got, strings.Join(strings.Fields(r.OpType+r.PublishType+" "+r.GrayName+" "+r.Content), " "))
		}
		require.Equal(t, []string{"I formal 3", "D formal 2", "D gray beta b2", "U gray beta b1", "I gray beta b1", "U formal 1", "I formal 1"}, got, path)
		require.JSONEq(t, `{"type":"text","c_desc":"first"}`, rows[5].ExtInfo)
		require.Contains(t, rows[3].ExtInfo, "10.1.1.1")
		require.Equal(t, rows[1], result[row](t, n, path+"/previous"+keyA+"&id="+id))
		require.Equal(t, rows[6].ID, result[page[row]](t, n, path+list+"&pageNo=2&pageSize=6").PageItems[0].ID)

		for index, want := range map[int]string{0: `"" "3"`, 1: `"2" null`, 5: `"1" "2"`} {
			detail := result[map[string]json.RawMessage](t, n, "/nacos/v2/cs/history/detail"+keyA+"&nid="+rows[index].ID)
			require.Equal(t, want, string(detail["originalContent"])+" "+string(detail["updatedContent"]))
			require.Equal(t, rows[index].ID, string(detail["id"]))
		}
	}
}

func TestHistory_IDsStayWhenVersionsAreDropped(t *testing.T) {
	const list = "/nacos/v2/cs/history/list" + keyA + "&pageSize=500"
	n, kept := start(t), appconfig.DefaultLimits().Versions
	publish := func(i int) { n.ok(t, "POST /nacos/v1/cs/configs"+keyA+"&content="+strconv.Itoa(i)) }
	for i := range 5 {
		publish(i)
	}
	early := result[page[row]](t, n, list).PageItems
	for i := 5; i <= kept+3; i++ {
		publish(i)
	}
	rows := result[page[row]](t, n, list).PageItems
	require.Len(t, rows, kept)
	require.Equal(t, early[0].ID, rows[kept-1].ID)
	require.Equal(t, "3", result[row](t, n, "/nacos/v2/cs/history"+keyA+"&nid="+early[0].ID).Content)
	id, err := strconv.ParseInt(rows[0].ID, 10, 64)
	require.NoError(t, err)
	require.Less(t, id, int64(1)<<53)

	dropped := keyA + "&nid=" + early[1].ID
	require.Empty(t, n.ok(t, "GET /nacos/v1/cs/history"+dropped).body)
	require.Nil(t, result[*row](t, n, "/nacos/v2/cs/history"+dropped))
	require.Nil(t, result[*row](t, n, "/nacos/v2/cs/history/detail"+dropped))
	require.Equal(t, http.StatusNotFound, n.do(t, "GET /nacos/v3/admin/cs/history"+dropped, nil, nil).status)
}

func TestHistory_RowOfAnotherKeyIsRefused(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a", "b")
	id := result[page[row]](t, n, "/nacos/v2/cs/history/list"+keyA).PageItems[0].ID
	for _, path := range []string{"/nacos/v1/cs/history", "/nacos/v2/cs/history", "/nacos/v2/cs/history/detail", "/v3/console/cs/history"} {
		for _, key := range []string{"?dataId=b&group=g&groupName=g", keyA + "&namespaceId=other"} {
			r := n.do(t, "GET "+path+key+"&nid="+id, nil, nil)
			require.Equal(t, http.StatusForbidden, r.status, path)
			require.Contains(t, r.body, "Please check dataId, group or namespaceId.")
		}
		for _, bad := range []string{"", "&nid=x"} {
			require.Equal(t, http.StatusBadRequest, n.do(t, "GET "+path+keyA+bad, nil, nil).status, path)
		}
	}
}
