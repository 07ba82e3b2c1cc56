package command

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/command/service"
)

// requireServiceListAsReleased checks the fields count and services, which are about one group and one page.
func requireServiceListAsReleased(t *testing.T) {
	t.Helper()
	for options, want := range map[string]string{
		"":                  `[2,["billing","orders"]]`,
		"--group jobs":      `[1,["mail"]]`,
		"--page 2 --size 1": `[2,["orders"]]`,
		"--page 3 --size 1": `[2,[]]`,
		"--group none":      `[0,[]]`,
	} {
		require.JSONEq(t, want, executeLine(t, "service list --jq [.count,.services] "+options, 0, ""), options)
	}
	require.Equal(t, "billing\norders\njobs@@mail\n", executeLine(t, "service list -o name", 0, ""))
	require.Regexp(t, `orders +DEFAULT_GROUP +2/2`, executeLine(t, "service list", 0, "mail"))
	executeLine(t, "service list --size 1 --page 3", 0, "(1 of 3;")
	executeLine(t, "service list -n shpo", 1, "public")
}

func TestServiceList_ListsAllGroupsAndSearches(t *testing.T) {
	registerForServiceList(t)
	requireServiceListAsReleased(t)
	require.Equal(t, "orders\njobs@@mail\n", executeLine(t, "service list --search 127.0.0.2 -o name", 0, ""))
	require.Regexp(t, `shop +cart`, executeLine(t, "service list --search 127.0.0.2:80 -A", 0, ""))
	require.Equal(t, "orders\n", executeLine(t, "service list --sort instances --size 1 -o name", 0, ""))
	var list service.ListedServices
	require.NoError(t, json.Unmarshal([]byte(executeLine(t, "service list -o json", 0, "")), &list))
	require.Len(t, list.Items, 3)
	executeLine(t, "service list --state unhealthy", 0, "has no service in the state unhealthy")
	executeLine(t, "service list --group job", 0, "its groups are DEFAULT_GROUP, jobs")
	executeLine(t, "service list -n shpo", 1, "the namespaces are shop, public")
	executeLine(t, "service list --page 9223372036854775807", 0, "(0 of 3;")
	for _, options := range []string{"--state sick", "--sort age", "--search=", "--size -1"} {
		executeLine(t, "service list "+options, 2, "must be")
	}
	require.Equal(t, piped(t, "service", "list", "-o", "name", "--page", "1").out, piped(t, "service", "list", "-o", "name", "--page", "0").out)
	require.JSONEq(t, "[true,0]", piped(t, "service", "list", "--size", "0", "--jq", "[.count>0,(.services|length)]").out)
}

func TestServiceList_ServerWithOnlyTheListsOfNacos(t *testing.T) {
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registerForServiceList(t)})
	without := func(paths ...string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if slices.ContainsFunc(paths, func(path string) bool { return strings.HasPrefix(r.URL.Path, path) }) {
				http.NotFound(w, r)
				return
			}
			proxy.ServeHTTP(w, r)
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	t.Setenv("ROLLCALL_SERVER", without("/rollcall/"))
	requireServiceListAsReleased(t)
	executeLine(t, "service list --search 127.0.0.2", 1, "upgrade the node")
	t.Setenv("ROLLCALL_SERVER", without("/rollcall/", "/nacos/v1/ns/catalog/"))
	require.Equal(t, "billing\norders\n", executeLine(t, "service list -o name", 0, ""))
}

func TestNamespaceCommands(t *testing.T) {
	registerForServiceList(t)
	executeLine(t, "namespace create test --description nightly", 0, "created namespace test")
	executeLine(t, "namespace create test", 1, "exists")
	executeLine(t, "namespace create a.b", 2, "letters, digits")
	executeLine(t, "namespace set test --name Testing", 0, "changed namespace test")
	executeLine(t, "namespace set test", 2, "name")
	require.Regexp(t, `shop +\(not created\) +1 +1 +0 .*\ntest +Testing .* nightly`, executeLine(t, "namespace list -o wide", 0, ""))
	executeLine(t, "namespace delete tset", 1, "no namespace tset")
	executeLine(t, "namespace delete test", 2, "--yes")
	executeLine(t, "namespace delete shop --yes", 1, "in use")
	executeLine(t, "namespace delete test --yes", 0, "deleted namespace test")
	executeLine(t, "namespace delete test --yes", 1, "no namespace test")
}
