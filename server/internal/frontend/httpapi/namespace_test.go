package httpapi

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/config/appconfig"
)

// restricted returns a front end with the namespaces shop and bank, and the credentials of a user with one rule.
func restricted(t *testing.T, resource string) (n *node, user http.Header) {
	t.Helper()
	n, token := guarded(t)
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "team", resource, "r"))
	require.NoError(t, n.guard.AddUser(t.Context(), "team", "", "team"))
	admin := token("admin").Get("Authorization")
	for _, namespace := range []string{"shop", "bank"} {
		n.addNamespace(t, namespace)
		for _, group := range []string{"open", "secret"} {
			n.putConfig(t, namespace+"/"+group+"/"+namespace+"-"+group, appconfig.Config{Content: "1"})
			n.ok(t, "POST /nacos/v1/ns/instance?ip=10.0.0.1&port=80&serviceName=s&namespaceId="+namespace+"&groupName="+group, "Authorization", admin)
		}
	}
	return n, token("team")
}

func TestNamespaces_ShowWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	for resource, count := range map[string]string{"shop:*:config/*": "2", "shop:open:*": "1", "shop:*:naming/*": "0"} {
		n, user := restricted(t, resource)
		for _, path := range []string{
			"/nacos/v1/console/namespaces", "/nacos/v1/console/namespaces?show=all&namespaceId=shop",
			"/nacos/v2/console/namespace/list", "/nacos/v2/console/namespace?namespaceId=shop",
			"/v3/console/core/namespace/list", "/v3/console/core/namespace?namespaceId=shop",
		} {
			body := n.do(t, "GET "+path, user, nil).body
			require.Regexp(t, `"namespace":"shop",[^}]*"configCount":`+count+",", body, "%s: %s", resource, path)
			require.NotRegexp(t, "bank|public|credentials", body, "%s: %s", resource, path)
		}
	}
}

func TestNamespaces_ExistenceNeedsAPermission(t *testing.T) {
	t.Parallel()
	n, user := restricted(t, "shop*:*:config/*")
	for request, answers := range map[string][2]string{
		"GET /nacos/v1/console/namespaces?checkNamespaceIdExist=true&customNamespaceId=": {"true", "false"},
		"GET /v3/console/core/namespace/exist?customNamespaceId=":                        {`"data":true`, `"data":false`},
		"GET /nacos/v3/admin/core/namespace/check?namespaceId=":                          {`"data":1`, `"data":0`},
	} {
		require.Contains(t, n.do(t, request+"shop", user, nil).body, answers[0], request)
		require.Contains(t, n.do(t, request+"shop2", user, nil).body, answers[1], request)
		for _, id := range []string{"bank", "none"} {
			require.Equal(t, http.StatusForbidden, n.do(t, request+id, user, nil).status, request+id)
		}
	}
}

func TestNamespaces_EmptyListExplainsMissingCredentials(t *testing.T) {
	t.Parallel()
	n, _ := guarded(t)
	for _, path := range []string{"/nacos/v1/console/namespaces", "/v1/console/namespaces", "/nacos/v1/console/namespaces?accessToken=x"} {
		require.Regexp(t, `^\{"code":200,"message":"[^"]*credentials are missing or invalid: [^"]+","data":\[\]`, n.ok(t, "GET "+path).body)
	}
}

func TestSearch_NamespaceIsAPattern(t *testing.T) {
	t.Parallel()
	for resource, patterns := range map[string]map[string]string{
		"*:*:*":       {"*": "bank-open bank-secret shop-open shop-secret", "s*": "shop-open shop-secret", "*&group=open": "bank-open shop-open"},
		"shop:open:*": {"*": "shop-open", "b*": ""},
	} {
		n, user := restricted(t, resource)
		for _, path := range []string{
			"/nacos/v1/cs/configs?tenant=", "/nacos/v2/cs/config/searchDetail?tenant=", "/v3/console/cs/config/list?namespaceId=",
		} {
			for pattern, want := range patterns {
				target := path + pattern + "&search=blur&dataId=&group=&pageNo=1&pageSize=9"
				body := n.ok(t, "GET "+target, "Authorization", user.Get("Authorization")).body
				require.Contains(t, body, `"totalCount":`+strconv.Itoa(len(strings.Fields(want)))+",", target)
				for id := range strings.FieldsSeq(want) {
					require.Contains(t, body, id, target)
				}
			}
		}
	}
}

func TestSearch_ExactNamespaceMustBeValid(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, path := range []string{"v1/cs/configs", "v2/cs/config/searchDetail", "v3/admin/cs/config/list", "v1/cs/history/configs"} {
		r := n.do(t, "GET /nacos/"+path+"?namespaceId=*&search=accurate&dataId=&group=&pageNo=1&pageSize=9", nil, nil)
		require.Equal(t, http.StatusBadRequest, r.status, path)
		require.Contains(t, r.body, "namespaceId/tenant", path)
	}
}
