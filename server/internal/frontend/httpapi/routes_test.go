package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"
)

func TestRoutes_AuthOfV3NeedsNoPrefix(t *testing.T) {
	t.Parallel()
	n, _ := guarded(t)
	paths := n.paths()
	for path, methods := range paths {
		if !strings.HasPrefix(path, "/nacos/v3/auth/") {
			continue
		}
		for method, route := range methods {
			require.Equal(t, route.Permission, paths[strings.TrimPrefix(path, "/nacos")][method].Permission, "%s %s", method, path)
		}
	}
	require.NoError(t, n.guard.AddUser(t.Context(), "anna", "green-kettle-42"))
	r := n.do(t, "POST /v3/auth/user/login", nil, url.Values{"username": {"anna"}, "password": {"green-kettle-42"}})
	require.Contains(t, r.body, `"accessToken"`)
}

// Without credentials most answers are refusals, so each route keeps its permission.
func TestRoutes_TrailingSlashIsIgnoredInV1AndV2(t *testing.T) {
	t.Parallel()
	n, _ := guarded(t)
	for path, methods := range n.paths() {
		if path == "/nacos" || path == "/nacos/{$}" {
			continue
		}
		for method := range methods {
			request := method + " " + strings.NewReplacer("{", "", "}", "").Replace(path)
			want := []int{http.StatusNotFound, http.StatusGone}
			if isNacos(path) && !isV3(path) && path != "/nacos/index.html" && path != "/nacos/serverlist" {
				want = []int{n.do(t, request, nil, nil).status}
			}
			require.Contains(t, want, n.do(t, request+"/", nil, nil).status, request)
		}
	}
	require.Contains(t, n.do(t, "GET /nacos/v1/cs/configs/", nil, nil).body, `"path":"/nacos/v1/cs/configs/"`)
	for _, end := range []string{"//", "%2F", "/.", "/./"} {
		require.Equal(t, http.StatusNotFound, n.do(t, "GET /nacos/v1/cs/configs"+end, nil, nil).status, end)
	}
}

func TestRoutes_TrailingSlashKeepsParameters(t *testing.T) {
	t.Parallel()
	n := start(t)
	require.Contains(t, n.upload(t, transferV1+"/?import=true", nil, "file", zipOf(t, "g/a", "1")).body, `"succCount":1`)
	require.Equal(t, "1", n.ok(t, "GET "+transferV1+"/?group=g&dataId=a").body)
	n.ok(t, "POST /nacos/v1/ns/instance/?ip=10.0.0.1&port=80&serviceName=a/")
	for _, end := range []string{"a%2F", "a%2F/"} {
		require.Contains(t, n.ok(t, "GET /nacos/prometheus/namespaceId/public/service/"+end).body, "10.0.0.1:80", end)
	}
}

func TestImport_SelectedByAField(t *testing.T) {
	t.Parallel()
	n := start(t)
	content := strings.Repeat("x", contents.MaxSize)
	small, large := zipOf(t, "g/a", "1"), zipOf(t, "g/b", content)
	require.Equal(t, 400, n.upload(t, transferV1+"?import=false", nil, "import", "true", "file", small).status, "the query wins")
	require.Contains(t, n.upload(t, transferV1, nil, "file", large, "import", "true").body, "in the query of a POST request")
	require.Empty(t, n.backend.Configs.Counts())
	require.Contains(t, n.upload(t, transferV1, nil, "file", small, "import", "true").body, `"succCount":1`)
	require.Contains(t, n.upload(t, transferV1, nil, "import", "true", "file", large).body, `"succCount":1`)
	require.Equal(t, "true", n.upload(t, transferV1, nil, "group", "g", "dataId", "c", "content", content).body)
	require.Len(t, n.storedConfig(t, "public/g/c").Content, len(content))
}
