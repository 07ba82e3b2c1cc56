package command

import (
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
)

// jsonOfLine returns the JSON that a successful command line prints.
func jsonOfLine[T any](t *testing.T, line string) (v T) {
	t.Helper()
	out, _ := runWarned(t, strings.Fields(line+" -o json")...)
	require.NoError(t, json.Unmarshal([]byte(out), &v), out)
	return v
}

func instanceOfLine(t *testing.T, serviceAndAddress string) api.Instance {
	t.Helper()
	list := jsonOfLine[api.List[api.Instance]](t, "instance get "+serviceAndAddress)
	require.Len(t, list.Items, 1)
	return list.Items[0]
}

func TestInstanceCommands(t *testing.T) {
	startNodeForLines(t)
	executeLine(t, "instance register orders 127.0.0.1:1 --metadata zone=east,own=1", 0, "registered 127.0.0.1:1 in DEFAULT_GROUP@@orders")
	executeLine(t, "instance register orders [::1]:2 --metadata zone=west --cluster b", 0, "[::1]:2")
	executeLine(t, "instance register orders --ip 127.0.0.1 --port 3 --metadata zone=east", 0, "127.0.0.1:3")

	t.Run("single values change", func(t *testing.T) {
		executeLine(t, "instance set orders 127.0.0.1:1 --metadata old=1", 0, "old=1")
		executeLine(t, "instance set orders 127.0.0.1:1 --weight 5 --metadata v=2 --metadata old- --for 1h", 0, "weight 5, metadata own=1 v=2 zone=east, until")
		i := instanceOfLine(t, "orders 127.0.0.1:1")
		require.InDelta(t, 1, i.Published.Weight, 0)
		require.Equal(t, map[string]string{"v": "2"}, i.Override.Metadata)
		require.NotEmpty(t, i.Override.By)
		require.True(t, i.Override.Expires.After(i.Override.Time))
		require.NotEmpty(t, i.Node)
		require.WithinRange(t, i.Registered, i.LastHeartbeat.Add(-time.Minute), i.LastHeartbeat.Add(time.Minute))
		executeLine(t, "instance register orders 127.0.0.1:1 --metadata zone=east,own=1 --weight 2", 0, "weight is 5 instead of 2")
		executeLine(t, "instance set orders 127.0.0.1:1 --for 0", 0, "weight 5")
		require.Zero(t, instanceOfLine(t, "orders 127.0.0.1:1").Override.Expires)
		executeLine(t, "instance set orders 127.0.0.1:1 --clear", 0, "weight 2")
		require.Nil(t, instanceOfLine(t, "orders 127.0.0.1:1").Override)
	})
	t.Run("one refusal changes none", func(t *testing.T) {
		executeLine(t, "instance set orders -l zone --weight 7 --metadata own-", 1, "its client publishes it")
		executeLine(t, "instance set orders 127.0.0.1:3 127.0.0.1:33 --weight 7", 1, "the nearest is 127.0.0.1:3")
		executeLine(t, "instance set orders -l zone=east --weight 7 --dry-run", 0, "would change 127.0.0.1:3")
		executeLine(t, "instance set orders 127.0.0.1:3 --healthy=false", 1, "it is ephemeral")
		executeLine(t, "instance set orders 127.0.0.1:3 --for 1h", 1, "no override that could expire")
		executeLine(t, "instance list orders --state overridden", 0, "has no instance that passes the filter")
	})
	t.Run("disabled ones are listed, but are no hosts", func(t *testing.T) {
		executeLine(t, "instance set orders [0::1]:2 --enabled=false", 0, "disabled")
		require.Regexp(t, `\[::1\]:2 +b +disabled +no .*disabled by 127.0.0.1`, executeLine(t, "instance list orders", 0, ""))
		type listing struct {
			client.Listing
			Instances []api.Instance
		}
		for options, want := range map[string][2]int{"": {2, 3}, "--healthy": {2, 2}, "--clusters b": {0, 1}, "-l zone!=west,!own": {1, 1}} {
			list := jsonOfLine[listing](t, "instance list orders "+options)
			require.Equal(t, want, [2]int{len(list.Hosts), len(list.Instances)}, options)
			require.NotZero(t, list.LastRefTimeMs)
		}
	})
	t.Run("unknown names", func(t *testing.T) {
		executeLine(t, "instance list orders --namespace test", 1, "the name exists in group DEFAULT_GROUP of namespace public")
		executeLine(t, "instance list ordres", 1, "did you mean orders")
		executeLine(t, "instance get orders 127.0.0.1:1 --cluster b", 1, "is healthy and in cluster DEFAULT")
		executeLine(t, "instance deregister orders 127.0.0.1:9", 1, "has no instance 127.0.0.1:9")
	})
	t.Run("deregister", func(t *testing.T) {
		executeLine(t, "instance deregister orders [::1]:2", 0, "a living client may register")
		executeLine(t, "instance deregister orders -l zone=east", 2, "--yes")
		executeLine(t, "instance deregister orders -l zone=east --dry-run", 0, "would deregister 127.0.0.1:1")
		executeLine(t, "instance deregister orders -l zone=east --yes", 0, "deregistered 127.0.0.1:3")
		executeLine(t, "instance list orders", 0, "has no instance\n")
	})
}

func TestInstanceCommands_MistakesHaveOurOwnSentences(t *testing.T) {
	startNodeForLines(t)
	for line, want := range map[string]string{
		"register a --ip 127.0.0.1 --port 70000":   `port is "70000": it must be a number from 0 to 65535`,
		"deregister a --ip 127.0.0.1 --port 70000": `port is "70000"`,
		"register a --ip http://x --port 1":        "Give the host alone",
		"deregister a --ip 1.2.3 --port 1":         `ip is "1.2.3"`,
		"register a 127.0.0.1":                     "it must be IP:PORT",
		"deregister a 127.0.0.1":                   "it must be IP:PORT",
		"register a":                               "IP:PORT is missing",
		"register a --ip 127.0.0.1":                "--port is missing",
		"register a 127.0.0.1:1 --port 2":          "named twice",
		"register a 127.0.0.1:1 --cluster a_b":     `"a_b": it must consist of`,
		"register a 127.0.0.1:1 --weight NaN":      `weight is "NaN"`,
		"list a --clusters a/b":                    `"a/b"`,
		"list a --state sick":                      "it must be one of healthy",
		"list a -l =1":                             "it must be key=value",
		"get a 127.0.0.1:x":                        `port is "x"`,
		"set a --weight 1":                         "no instance is named",
		"set a 127.0.0.1:1 --weight -1":            "from 0 to 10000",
		"set a 127.0.0.1:1 --metadata k":           "or key- to remove",
		"set a 127.0.0.1:1 --metadata v=2,old-":    "repeat --metadata",

		"register a 127.0.0.1:1 --metadata k=" + strings.Repeat("x", 2000): "the limit is 1024",
	} {
		require.NotContains(t, executeLine(t, "instance "+line, 2, want), "Param")
	}
}

func TestInstanceCommands_WorkWithoutTheNewRoutes(t *testing.T) {
	_, at := startNodeForLines(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: at})
	earlier := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/rollcall/v1/instances" {
			http.NotFound(w, r)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	defer earlier.Close()
	t.Setenv("ROLLCALL_SERVER", earlier.URL)
	executeLine(t, "instance register a 127.0.0.1:1", 0, "registered")
	executeLine(t, "instance list a", 0, "127.0.0.1:1")
	require.Len(t, jsonOfLine[client.Listing](t, "instance list a").Hosts, 1)
	executeLine(t, "instance deregister a 127.0.0.1:1", 0, "deregistered")
	executeLine(t, "instance list a --state drained", 1, "earlier release")
}

func TestServiceCommands_ChangeSingleSettings(t *testing.T) {
	startNodeForLines(t)
	executeLine(t, "service set db --metadata a=1", 1, "--create creates it")
	executeLine(t, "service set db --create --metadata a="+strings.Repeat("x", 70_000), 2, "the limit is")
	executeLine(t, "service get db", 1, "there is no service db")
	executeLine(t, "service set db --create --kind persistent --metadata a=1,b=2", 0, "off")
	executeLine(t, "service set db --create --kind ephemeral", 1, "other kind")
	executeLine(t, "service set db --protect-threshold 50%", 2, "from 0 to 1")
	executeLine(t, "checks set db --type none", 0, "has no persistent instance yet")
	executeLine(t, "instance register db 127.0.0.1:1 --ephemeral=false --metadata old=1,k=v", 0, "")
	executeLine(t, "instance set db 127.0.0.1:1 --healthy=false --metadata old-", 0, "unhealthy, weight 1, metadata k=v\n")

	s := jsonOfLine[api.Service](t, "service set db --protect-threshold 0.5 --metadata a-")
	require.Equal(t, map[string]string{"b": "2"}, s.Metadata)
	require.Equal(t, []any{api.ServicePersistent, true, 1, 0, 1}, []any{s.Kind, s.Protected, s.Instances, s.Healthy, s.InTraffic})
	executeLine(t, "instance list db", 0, "set unhealthy by an operator; protection lists it as healthy")
	require.False(t, jsonOfLine[api.Service](t, "service set db --protect-threshold off").Protected)
	require.False(t, instanceOfLine(t, "db 127.0.0.1:1").InTraffic)
	executeLine(t, "instance set db 127.0.0.1:1 --clear", 0, ": healthy")

	executeLine(t, "service delete db --yes", 1, "still has instances")
	require.NotContains(t, executeLine(t, "instance deregister db 127.0.0.1:1", 0, "deregistered"), "living")
	executeLine(t, "service delete db", 2, "--yes")
	executeLine(t, "service delete db --yes", 0, "deleted")
	executeLine(t, "service get db", 1, "there is no service db")
}

func TestChecksCommands_SetAndProbe(t *testing.T) {
	startNodeForLines(t)
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/health" || r.Header.Get("X-Token") != "hidden-word" {
			w.WriteHeader(http.StatusTeapot)
		}
	}))
	defer target.Close()
	address := target.Listener.Addr().(*net.TCPAddr).String()
	executeLine(t, "instance register web "+address+" --ephemeral=false", 0, "")
	executeLine(t, "checks set web --path /health", 2, "belongs to the type HTTP")
	executeLine(t, "checks set web --interval 1ms", 2, "from 500 to 600000 ms")
	executeLine(t, "checks set web --verify", 2, "without tls")
	executeLine(t, "checks set web --type udp", 2, "one of TCP")
	executeLine(t, "checks set web --type http --header X-Token:hidden-word --fall 1 --interval 500ms", 0, "X-Token:******")
	executeLine(t, "checks probe web", 1, "418")
	executeLine(t, "checks set web --path /health --header X-Token:******", 0, "500ms")
	executeLine(t, "checks probe web "+address, 0, "passed")
	executeLine(t, "checks probe web 127.0.0.1:1", 1, "has no instance")
	executeLine(t, "checks web", 0, "LAST RESULT")

	file := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(file, []byte("hidden-word\n"), 0o600))
	executeLine(t, "checks set web --cluster b --type mysql --user u --password-file "+file, 0, "password=******")
	require.NotContains(t, executeLine(t, "checks get web -o json", 0, "MYSQL")+executeLine(t, "service get web -o json", 0, "MYSQL"), "hidden-word")
	require.Empty(t, jsonOfLine[api.CheckSettings](t, "checks set web --reset").Headers)
	executeLine(t, "checks set web --type none", 0, "NONE")
	executeLine(t, "checks probe web", 1, "are off")

	executeLine(t, "instance register app 127.0.0.1:1", 0, "")
	executeLine(t, "checks probe app", 1, "only persistent instances are checked")
	executeLine(t, "checks set app --type tcp", 1, "only persistent instances are checked")
}
