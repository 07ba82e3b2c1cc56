package command

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server/appconfig"
)

// requireSet publishes a content, and returns what the command has printed.
func requireSet(t *testing.T, content string, args ...string) string {
	t.Helper()
	s := typed(t, cli.Terminals{}, content, append([]string{"appconfig", "set"}, args...)...)
	require.NoError(t, s.err)
	return s.errs + s.out
}

func TestAppConfig_NumbersStayAndPositionsShift(t *testing.T) {
	startNodeForLines(t)
	for n := 1; n <= 7; n++ {
		require.Contains(t, requireSet(t, fmt.Sprint("v", n), "a", "--note", fmt.Sprint("note", n)), fmt.Sprint("as version ", n))
	}
	require.Contains(t, requireSet(t, "v7", "a"), "nothing changed")
	require.Contains(t, requireSet(t, "v8", "a", "--dry-run"), "dry run")
	executeLine(t, "appconfig set a --if-number 6", 1, "it has version 7")
	require.Regexp(t, `NOTE\n6 +2 .* note6\n`, executeLine(t, "appconfig history a", 0, "VERSION  BYTES"))
	table := executeLine(t, "appconfig history a --all", 0, "VERSION  ACTION")
	require.Regexp(t, `(?m)^7 +changed +live .* note7\n6 +changed `, table)
	require.Equal(t, "v6,v5,v4,v3,v2\n", piped(t, "appconfig", "history", "a", "--jq", `map(.content) | join(",")`).out)
	require.Equal(t, "7\n", piped(t, "appconfig", "history", "a", "--all", "--jq", "length").out)

	executeLine(t, "appconfig restore a --number 1 --note back", 0, "as version 8")
	require.Equal(t, "v1", piped(t, "appconfig", "get", "a").out)
	executeLine(t, "appconfig restore a 1", 0, "as version 9")
	require.Equal(t, "v7", piped(t, "appconfig", "get", "a").out)
	require.Equal(t, "v2", piped(t, "appconfig", "get", "a", "--number", "2").out)
	executeLine(t, "appconfig restore a", 2, "POSITION or with --number")
	executeLine(t, "appconfig restore a 1 --number 1", 2, "POSITION or with --number")
	executeLine(t, "appconfig remove a --if-number 0", 1, "it has version 9")
	executeLine(t, "appconfig remove a --dry-run", 0, "dry run")
	executeLine(t, "appconfig remove a --if-number 9 --note unused", 0, "removed a")
	executeLine(t, "appconfig history a --all", 0, "unused")
	executeLine(t, "appconfig get a --number 10", 1, "marks a removal")
	executeLine(t, "appconfig get a --number 11", 1, "no version 11")
}

func TestAppConfig_AttributesAndSyntax(t *testing.T) {
	startNodeForLines(t)
	require.Contains(t, requireSet(t, "{\n  \"a\" 1}", "a.json", "--app", "shop", "--tags", "x,y"), "warning: a.json: content is not valid json, line 2, column 7")
	require.Regexp(t, `a.json .* 1 +broken +shop +x,y`, executeLine(t, "appconfig list --tag y -o wide", 0, ""))
	executeLine(t, "appconfig set a.json --keep-content --tags=", 0, "version 2")
	executeLine(t, "appconfig list --tag y", 0, "note: the namespace")
	executeLine(t, "appconfig list -A --app shop", 0, "a.json")
	executeLine(t, "appconfig set a.json --keep-content", 2, "changes nothing")
	executeLine(t, "appconfig syntax refuse", 0, "")
	executeLine(t, "appconfig set b.json", 1, "line 1")
	executeLine(t, "appconfig set b.json --force", 0, "warning")
	require.Contains(t, piped(t, "__complete", "appconfig", "get", "b").out, "b.json\n:")
}

func TestAppConfig_Search(t *testing.T) {
	startNodeForLines(t)
	requireSet(t, "x\nhost=db1\x1b[2J", "a")
	requireSet(t, strings.Repeat("DB1\n", 12), "b", "-n", "test", "--group", "G")
	out := executeLine(t, "appconfig search -i db1", 0, "and 2 more")
	require.Regexp(t, `public +DEFAULT_GROUP +a +2 +host=db1`, out)
	require.NotContains(t, out, "\x1b")
	executeLine(t, "appconfig search db1 -n test", 1, "none of the configurations")
	require.Equal(t, "0\n", piped(t, "appconfig", "search", "db2", "--jq", "length").out)
	require.Equal(t, "b\n", piped(t, "appconfig", "search", "DB1", "-n", "test", "-o", "name").out)
}

func TestAppConfig_SetAtServerThatDropsUnknownCalls(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	var size atomic.Int64
	mux := http.NewServeMux()
	mux.HandleFunc("PATCH /", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	mux.HandleFunc("GET /nacos/v1/cs/configs", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("POST /nacos/v2/cs/config", func(_ http.ResponseWriter, r *http.Request) { size.Store(int64(len(r.FormValue("content")))) })
	nacos := httptest.NewServer(mux)
	defer nacos.Close()
	require.Contains(t, requireSet(t, strings.Repeat("x", appconfig.MaxContent), "a", "--server", nacos.URL), "published a")
	require.EqualValues(t, appconfig.MaxContent, size.Load())
}
