package migrate_test

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/move/nacosimport"
)

// lifecycle is a node, and a source that answers about its MCP servers and agents as Nacos 3.3 does.
type lifecycle struct {
	both
	from     *nacos
	disabled sync.Map // names of MCP servers
	broken   sync.Map // the HTTP status of reads, by the name of an MCP server or an agent, and the version
}

// startLifecycle returns a source with the MCP server maps and the agent planner, which are not copied yet.
func startLifecycle(t *testing.T) *lifecycle {
	t.Helper()
	l := &lifecycle{from: startNacos(t)}
	to := startSide(t)
	l.both = both{to, l.from.url, l.from.release(), catalog{t, to.Admin, "public"}}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: l.from.HTTPAddr()})
	serve := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		status, isBroken := l.broken.Load(q.Get("mcpName") + q.Get("agentName") + q.Get("version"))
		_, isDisabled := l.disabled.Load(q.Get("mcpName"))
		switch {
		case isBroken:
			w.WriteHeader(status.(int))
		case isDisabled:
			_, _ = fmt.Fprint(w, `{"data":{"resourceStatus":"disable"}}`)
		case q.Has("mcpName"):
			_, _ = fmt.Fprint(w, `{"data":{}}`)
		default:
			r.Header.Set("Authorization", "Bearer "+l.from.Token)
			proxy.ServeHTTP(w, r)
		}
	})
	l.from.list("/v3/admin/ai/agents/list", "")
	for _, path := range []string{"mcp/version", "a2a", "a2a/list"} {
		l.from.answers.Store("GET /v3/admin/ai/"+path, serve)
	}
	return l
}

// link returns a function that runs one round of a link, and returns the lines of all rounds.
func (l *lifecycle) link() func() string {
	var mu sync.Mutex
	var lines strings.Builder
	note := func(format string, args ...any) {
		mu.Lock()
		defer mu.Unlock()
		_, _ = fmt.Fprintf(&lines, format+"\n", args...)
	}
	i := nacosimport.NewImporter(openCatalog(l.t, l.url, "public").client, l.url, l.Admin, "public", note)
	i.Follows = true
	i.Mirrors = true
	return func() string {
		l.t.Helper()
		keys, err := i.Outdated(l.t.Context())
		require.NoError(l.t, err)
		require.NoError(l.t, i.CopyAll(l.t.Context(), keys))
		return lines.String()
	}
}

// follow runs the commands in the fixes of a text.
func (b both) follow(text string) {
	b.t.Helper()
	commands := regexp.MustCompile(`rollcall ((?:appconfig|instance) [^;\n]+)`).FindAllStringSubmatch(text, -1)
	require.NotEmpty(b.t, commands, text)
	for _, command := range commands {
		var args []string
		for _, word := range regexp.MustCompile(`'[^']*'|\S+`).FindAllString(command[1], -1) {
			args = append(args, strings.Trim(word, "'"))
		}
		b.OK(args...)
	}
}
