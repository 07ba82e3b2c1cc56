package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

type listedConfig struct{ ID, DataID string }

func dataIDs(list []listedConfig) string {
	var out []string
	for _, c := range list {
		out = append(out, c.DataID)
	}
	return strings.Join(out, " ")
}

func TestSearch_FiltersOfV3(t *testing.T) {
	n := start(t)
	const publish = "POST /nacos/v3/admin/cs/config?"
	n.ok(t, publish+"groupName=g&dataId=a1&content=one+two&type=html&appName=shop&configTags=x,y")
	n.ok(t, publish+"groupName=g&dataId=a2&content=two&configTags=z")
	n.ok(t, publish+"groupName=h&dataId=b&content=three")
	n.ok(t, publish+"groupName=g&dataId=c&content=two&namespaceId=other")
	n.ok(t, publish+"groupName=g&dataId=gray&content=two&tag=blue")
	for query, want := range map[string]string{
		"": "a1 a2 b", "dataId=*": "a1 a2 b", "dataId=a*": "a1 a2", "dataId=a*&search=accurate": "", "dataId=*&search=accurate": "", "groupName=h": "b",
		"appName=shop": "a1", "configTags=y,z": "a1 a2", "type=html,json": "a1", "configDetail=*two*": "a1 a2", "configDetail=two": "a2",
		"namespaceId=other": "c", "pageNo=2&pageSize=2": "b", "pageNo=9223372036854775807&pageSize=9223372036854775807": "",
	} {
		for _, path := range []string{"/nacos/v3/admin/cs/config/list?", "/v3/console/cs/config/searchDetail?"} {
			require.Equal(t, want, dataIDs(result[page[listedConfig]](t, n, path+query).PageItems), query)
		}
	}
	require.Equal(t, 3, result[struct{ ConfigCount int }](t, n, "/nacos/v3/admin/core/namespace?namespaceId=public").ConfigCount)
}

func TestConfigs_EachOneNeedsItsRight(t *testing.T) {
	n, token := guarded(t)
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "mine", "public:g:config/mine", "rw"))
	require.NoError(t, n.guard.AddUser(t.Context(), "owner", "", "mine"))
	admin, owner := token("admin").Get("Authorization"), token("owner")
	login := []string{"Authorization", owner.Get("Authorization")}
	id := func(name string) string {
		return configID(naming.ServiceKey{Namespace: "public", Group: "g", Name: name})
	}
	for _, name := range []string{"a", "mine"} {
		n.ok(t, "POST"+configsOfGroup+"&content=1&dataId="+name, "Authorization", admin)
	}
	for _, target := range []string{"/nacos/v1/cs/configs?search=blur&dataId=&group=g&pageNo=1&pageSize=9&config_detail=1", "/v3/console/cs/config/list"} {
		got := result[page[listedConfig]](t, n, target, login...)
		require.Equal(t, page[listedConfig]{1, []listedConfig{{id("mine"), "mine"}}}, got)
	}
	for _, version := range []string{"v1", "v2", "v3/admin"} {
		require.Equal(t, "mine", dataIDs(result[[]listedConfig](t, n, "/nacos/"+version+"/cs/history/configs", login...)))
	}

	nid := result[page[row]](t, n, "/nacos/v2/cs/history/list"+keyA, "Authorization", admin).PageItems[0].ID
	for path, methods := range n.paths() {
		for method, route := range methods {
			var required strings.Builder
			for _, p := range route.Parameters {
				if p.Required {
					required.WriteString(" " + p.Name)
				}
			}
			if strings.Contains(required.String(), "dataId") {
				request := method + " " + path + keyA + "&content=2&grayName=a&grayRuleExp=a=b&grayVersion=1.0.0&nid=" + nid + "&id=" + id("a")
				require.Equal(t, http.StatusForbidden, n.do(t, request, owner, nil).status, request)
			}
		}
	}

	for _, remove := range []string{"/nacos/v1/cs/configs?delType=ids&", "/nacos/v3/admin/cs/config/batch?", "/v3/console/cs/config/batchDelete?"} {
		const mine = configsOfGroup + "&dataId=mine&content=1"
		n.ok(t, "POST"+mine, login...)
		for ids, status := range map[string]int{"ids=" + id("mine") + "," + id("a"): 403, "ids=" + id("mine") + ",x": 400, "": 400, "ids=": 200, "ids=" + strings.Repeat("1,", maxRemoved+1): 400} {
			require.Equal(t, status, n.do(t, "DELETE "+remove+ids, owner, nil).status, remove+ids)
			n.ok(t, "GET"+mine, login...)
		}
		require.Contains(t, n.ok(t, "DELETE "+remove+"ids="+id("mine"), login...).body, `"data":true`)
		require.Equal(t, http.StatusNotFound, n.do(t, "GET"+mine, owner, nil).status)
	}
	require.Equal(t, http.StatusForbidden, n.do(t, "DELETE /nacos/v1/cs/configs"+keyA, owner, nil).status)
	require.Equal(t, "1", n.ok(t, "GET /nacos/v1/cs/configs"+keyA, "Authorization", admin).body)
}

// The store visits every configuration as soon as a filter has a function.
func TestSearch_WithoutConditionsVisitsOnlyThePage(t *testing.T) {
	n, token := guarded(t)
	secret := strings.TrimPrefix(token("shop").Get("Authorization"), "Bearer ")
	asked := access.Request{Permission: access.ReadConfig, Credentials: access.Credentials{Token: secret}}
	require.NoError(t, n.gate.Serve(t.Context(), asked, func(_ context.Context, pass *access.Pass[Backend]) error {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/nacos/v1/cs/configs", nil)
		q := &request{Request: r, guard: n.guard, pass: pass, params: params{"tenant": "shop", "dataId": "*", "group": ""}}
		filter, err := q.searchFilter(true, "**")
		require.Equal(t, appconfig.Filter{Visible: naming.AllVisible(), Namespace: "shop"}, filter)
		return err
	}))
}

// heapWatcher discards an answer, and samples the memory that is in use while it is written.
type heapWatcher struct {
	httptest.ResponseRecorder
	writes, bytes int
	peak          int64
}

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func (w *heapWatcher) Write(b []byte) (int, error) {
	if w.writes%20 == 0 {
		w.peak = max(w.peak, liveHeap())
	}
	w.writes, w.bytes = w.writes+1, w.bytes+len(b)
	return len(b), nil
}

func TestSearch_HoldsOneContentAtATime(t *testing.T) {
	const files, size = 100, 500_000
	n := start(t)
	for i := range files {
		k := naming.ServiceKey{Namespace: "public", Group: "g", Name: strconv.Itoa(i)}
		_, err := n.backend.Configs.Set(t.Context(), k, appconfig.Config{Content: strings.Repeat("x", size)}, appconfig.Write{})
		require.NoError(t, err)
	}
	const path, query = "/nacos/v1/cs/configs", "?search=blur&dataId=&group=&pageNo=1&pageSize="
	w, before := new(heapWatcher), liveHeap()
	n.paths()[path]["GET"].Serve(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path+query+strconv.Itoa(files), nil))
	require.Greater(t, w.bytes, files*size)
	require.Less(t, w.peak-before, int64(10<<20))

	got := result[page[struct{ Content string }]](t, n, path+query+"3")
	require.Equal(t, files, got.TotalCount)
	require.Len(t, got.PageItems, 3)
	require.Len(t, got.PageItems[2].Content, size)
}

func TestStream_ErrorNeverLooksLikeTheEnd(t *testing.T) {
	w, fault := httptest.NewRecorder(), errors.New("lost")
	out := (&request{w: w}).stream(jsonBody([]byte(streamed)))
	require.NoError(t, out.add(raw("1")))
	_, err := out.end(fault)
	require.ErrorIs(t, err, fault)
	require.Zero(t, w.Body.Len())

	out = (&request{w: w}).stream(jsonBody([]byte(streamed)))
	require.NoError(t, out.add(make(raw, streamBuffer)))
	require.PanicsWithValue(t, http.ErrAbortHandler, func() { _, _ = out.end(fault) })
}
