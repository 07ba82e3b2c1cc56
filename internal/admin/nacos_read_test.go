package admin_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin"
)

// The accounts of Nacos 2.x and 3.x come in pages, with and without an envelope.
func TestAdmin_ReadsTheAccountsOfNacos(t *testing.T) {
	t.Parallel()
	for version, prefix := range map[string]string{"2.5.1": "/nacos/v1/auth/", "3.0.3": "/nacos/v3/auth/"} {
		page := func(items string, no, of int) string {
			text := fmt.Sprintf(`{"totalCount":%d,"pageNumber":%d,"pagesAvailable":%d,"pageItems":[%s]}`, of, no, of, items)
			if version == "3.0.3" {
				return `{"code":0,"message":"success","data":` + text + `}`
			}
			return text
		}
		names := map[string][3]string{"2.5.1": {"users", "roles", "permissions"}, "3.0.3": {"user/list", "role/list", "permission/list"}}[version]
		answers := map[string]string{
			"users/login":  `{"accessToken":"t","tokenTtl":18000,"globalAdmin":true,"username":"nacos"}`,
			"user/login":   `{"accessToken":"t","tokenTtl":18000,"globalAdmin":true,"username":"nacos"}`,
			names[0] + "1": page(`{"username":"nacos","password":"$2a$10$x"}`, 1, 2),
			names[0] + "2": page(`{"username":"anna","password":"$2a$10$y"}`, 2, 2),
			names[1] + "1": page(`{"role":"team","username":"anna"}`, 1, 1),
			names[2] + "1": page(`{"role":"team","resource":"shop:*:*","action":"rw"}`, 1, 1),
		}
		nacos := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			path := r.URL.Path
			if len(path) > len(prefix) && path[:len(prefix)] == prefix {
				if text, ok := answers[path[len(prefix):]+r.URL.Query().Get("pageNo")]; ok {
					_, _ = w.Write([]byte(text))
					return
				}
			}
			w.WriteHeader(http.StatusGone)
		}))
		defer nacos.Close()
		admin, err := admin.New(nacos.URL, "", "test")
		require.NoError(t, err)
		token, _, err := admin.Login(t.Context(), "nacos", "nacos")
		require.NoError(t, err)
		got, err := admin.WithToken(token).Nacos(t.Context())
		require.NoError(t, err)
		require.Len(t, got.Users, 2)
		require.Equal(t, []string{"anna", "$2a$10$y"}, []string{got.Users[1].Name, got.Users[1].Hash})
		require.Equal(t, []string{"team", "anna"}, []string{got.Roles[0].Name, got.Roles[0].User})
		require.Equal(t, api.Rule{Resource: "shop:*:*", Action: "rw"}, got.Permissions[0].Rule)
	}
}
