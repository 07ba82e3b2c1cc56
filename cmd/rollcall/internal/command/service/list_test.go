package service_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

// lasting registers an ephemeral instance that needs no heartbeat during a test.
const lasting = " --metadata preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000"

func startWithServices(t *testing.T) (clitest.Shell, *clitest.Node) {
	t.Helper()
	sh, n := clitest.Start(t, keepEmptyServices)
	sh.AddNamespaces("shop")
	for _, line := range []string{
		"orders 127.0.0.1:80", "orders 127.0.0.2:80", "billing 127.0.0.1:80", "jobs@@mail 127.0.0.2:80", "cart -n shop 127.0.0.2:80",
	} {
		sh.Expect("instance register "+line+lasting, 0, "")
	}
	return sh, n
}

// requireServiceList checks the fields count and services, which are about one group.
func requireServiceList(t *testing.T, sh clitest.Shell) {
	t.Helper()
	for options, want := range map[string]string{
		"":             `[2,["billing","orders"]]`,
		"--group jobs": `[1,["mail"]]`,
		"--group none": `[0,[]]`,
	} {
		require.JSONEq(t, want, sh.Expect("service list --jq [.count,.services] "+options, 0, ""), options)
	}
	require.Equal(t, "billing\norders\njobs@@mail\n", sh.Expect("service list -o name", 0, ""))
	require.Regexp(t, `orders +DEFAULT_GROUP +2/2`, sh.Expect("service list", 0, "mail"))
	sh.Expect("service list -n shpo", 1, "public")
}

func TestServiceList_ListsAllGroupsAndSearches(t *testing.T) {
	t.Parallel()
	sh, _ := startWithServices(t)
	requireServiceList(t, sh)
	require.Equal(t, "orders\njobs@@mail\n", sh.Expect("service list --search 127.0.0.2 -o name", 0, ""))
	require.Regexp(t, `shop +cart`, sh.Expect("service list --search 127.0.0.2:80 -A", 0, ""))
	require.Regexp(t, "^orders\n", sh.Expect("service list --sort instances -o name", 0, ""))
	require.Len(t, clitest.JSON[api.List[api.ServiceRow]](sh, "service list").Items, 3)
	sh.Expect("service list --state unhealthy", 0, "has no service in the state unhealthy")
	sh.Expect("service list --group job", 0, "its groups are DEFAULT_GROUP, jobs")
	sh.Expect("service list -n shpo", 1, "the namespaces are shop, public")
	for _, options := range []string{"--state sick", "--sort age", "--search="} {
		sh.Expect("service list "+options, 2, "must be")
	}
}

func TestServiceList_CountsCoverAllGroups(t *testing.T) {
	t.Parallel()
	sh, _ := startWithServices(t)
	require.JSONEq(t, "[3,3,2]", sh.Expect("service list --jq [.counts.all,.total,.count]", 0, ""))
}

func TestServiceList_ServerWithOnlyTheListsOfNacos(t *testing.T) {
	t.Parallel()
	sh, n := startWithServices(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.HTTPAddr()})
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
	sh = sh.With("ROLLCALL_SERVER", without("/rollcall/"))
	requireServiceList(t, sh)
	sh.Expect("service list --search 127.0.0.2", 1, "this server is Nacos")
	sh = sh.With("ROLLCALL_SERVER", without("/rollcall/", "/nacos/v1/ns/catalog/"))
	require.Equal(t, "billing\norders\n", sh.Expect("service list -o name", 0, ""))
}

func TestOutputName_MeansTheSameToTheNextCommand(t *testing.T) {
	t.Parallel()
	sh, _ := startWithServices(t)
	require.NotContains(t, sh.Expect("service list -A -o name", 2, "--namespace"), "cart")
	require.Equal(t, "jobs@@mail\n", sh.Expect("service get jobs@@mail -o name", 0, ""))
	require.Equal(t, "DEFAULT_GROUP@@orders\n", sh.Expect("service get DEFAULT_GROUP@@orders --group jobs -o name", 0, ""))

	const odd = "u\u202e\u009bx"
	sh.Expect("service set "+odd+" --create -o name", 2, "-o json")
	sh.Expect("service get "+odd, 1, "there is no service")
	sh.Expect("service set "+odd+" --create", 0, "")
	require.NotContains(t, sh.Expect("service list -o name", 2, "-o json"), "orders")
	sh.Expect("service set a\x01 --create", 2, "ASCII control characters")
}

func TestListsOfUnknownNames_PrintEmptyJSONAndFail(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for line, want := range map[string]string{
		"instance list nope --jq [.name,.hosts,.instances]":   `["DEFAULT_GROUP@@nope",[],[]]`,
		"service list -n nope --jq [.count,.services,.items]": `[0,[],[]]`,
	} {
		r := sh.Run(strings.Fields(line)...)
		require.Equal(t, 1, r.Code, line)
		require.JSONEq(t, want, r.Out, line)
	}
}
