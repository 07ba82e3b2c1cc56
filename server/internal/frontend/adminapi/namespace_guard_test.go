package adminapi

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/frontend/web"
)

// A new route that writes to a namespace is guarded without a line of its own.
func TestTable_EveryWrite_RefusesAnUnknownNamespace(t *testing.T) {
	t.Parallel()
	n := start(t)
	ownRules := []string{
		endpoint.CreateNamespace.FullPath(), endpoint.ReplaceBaseline.FullPath(), endpoint.ImportConfigs.FullPath(),
	}
	namesNamespace := func(p web.Parameter) bool { return strings.HasPrefix(p.Name, "namespace") }
	checked := 0
	for _, r := range New(nil).Routes {
		writes := r.Method != http.MethodGet && r.Permission.Writes()
		if !writes || !slices.ContainsFunc(r.Parameters, namesNamespace) || slices.Contains(ownRules, r.Path) {
			continue
		}
		var query []string
		for _, p := range r.Parameters {
			switch {
			case namesNamespace(p), p.Name == "to":
				query = append(query, p.Name+"=pubilc")
			case p.Required:
				query = append(query, p.Name+"=1")
			}
		}
		body := ""
		if r.Body != nil {
			body = "{}"
		}
		answer := n.send(t, r.Method+" "+r.Path+"?"+strings.Join(query, "&"), nil, web.JSON, body)
		require.Contains(t, answer.body, "nothing was changed: there is no namespace pubilc", r.Method+" "+r.Path)
		require.Equal(t, http.StatusNotFound, answer.status, r.Method+" "+r.Path)
		checked++
	}
	require.Greater(t, checked, 20)
}

func TestUnknownNamespace_NeedsPermission_AndALeader(t *testing.T) {
	t.Parallel()
	n := guarded(t)
	publish := func(namespace string, header http.Header) response {
		return n.send(t, "PATCH /rollcall/v1/config?dataId=a&namespace="+namespace, header, web.JSON, `{"content":"a"}`)
	}
	shop := n.login(t, "shop")
	require.Equal(t, http.StatusForbidden, publish("other", shop).status, "the answer does not show what exists")
	publish("shop", shop).requireError(t, http.StatusNotFound, api.CodeNotFound, "rollcall namespace add shop")

	n.noLeader.Store(true)
	require.Equal(t, http.StatusServiceUnavailable, publish("shop", shop).status, "another node may know it")
	n.noLeader.Store(false)

	shop.Set(endpoint.NewNamespaceHeader, "true")
	publish("shop", shop).requireError(t, http.StatusBadRequest, api.CodeInvalid, "send create or imply")
	admin := n.login(t, "admin")
	admin.Set(endpoint.NewNamespaceHeader, endpoint.NamespaceImply)
	require.Equal(t, http.StatusOK, publish("shop", admin).status)
	require.Len(t, n.backend.Registry.Namespaces(), 1, "only public was created")
}
