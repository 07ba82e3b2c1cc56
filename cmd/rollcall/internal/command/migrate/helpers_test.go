package migrate_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/move/migrate"
)

// side is a node with a shell of its administrator.
type side struct {
	clitest.Shell
	*clitest.Node
	t *testing.T
}

func startSide(t *testing.T) side {
	t.Helper()
	sh, node := clitest.Start(t)
	return side{sh, node, t}
}

// write sends a request of Nacos's v1 about a persistent instance of the service db. query replaces parameters.
func (s side) write(method, resource, query string) {
	s.t.Helper()
	form := url.Values{}
	defaults := "namespaceId=shop&serviceName=db&clusterName=DEFAULT&ip=127.0.0.1&port=1&ephemeral=false&checkPort=80&useInstancePort4Check=true"
	for pair := range strings.SplitSeq(defaults+"&"+query, "&") {
		name, value, _ := strings.Cut(pair, "=")
		form.Set(name, value)
	}
	require.NoError(s.t, s.Admin.CallNacos(s.t.Context(), method, "/v1/ns/"+resource, form, nil))
}

// lasting registers an ephemeral instance that outlasts a test without heartbeats.
const lasting = `ephemeral=true&metadata={"preserved.heart.beat.timeout":"600000","preserved.ip.delete.timeout":"600000"}`

func (s side) setConfig(name, content string, args ...string) {
	s.t.Helper()
	s.Input(content).OK(append([]string{"appconfig", "set", name}, args...)...)
}

// migrate runs the command, and requires an exit code.
func (s side) migrate(code int, args ...string) (report migrate.Report, text string) {
	s.t.Helper()
	r := s.Run(append([]string{"migrate", "-o", "json"}, args...)...)
	require.Equal(s.t, code, r.Code, "%v\n%s%s", r.Err, r.Out, r.Notes)
	require.NoError(s.t, json.Unmarshal([]byte(r.Out), &report), "%v", r.Err)
	for _, f := range report.Findings {
		text += fmt.Sprintf("%s: %s: %s; %s\n", f.Result, f.Name, f.Text, f.Fix)
	}
	return report, text
}

func copied(r migrate.Report) (n int) {
	for _, c := range r.Counts {
		n += c.Copied
	}
	return n
}

// nacos is a node behind a proxy that offers only the endpoints of Nacos 2.x, without authentication.
type nacos struct {
	side
	url     string
	answers sync.Map // canned JSON or an http.HandlerFunc, by "METHOD path"
	posts   sync.Map // the forms of requests with a canned answer, by path
}

func startNacos(t *testing.T) *nacos {
	t.Helper()
	n := &nacos{side: startSide(t)}
	for _, list := range []string{"users", "roles", "permissions"} {
		n.list("/v1/auth/"+list, "")
	}
	n.list("/v1/cs/configs*", "")
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.HTTPAddr()})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := strings.TrimPrefix(r.URL.Path, "/nacos")
		if r.URL.Query().Get("tenant") == "*" {
			path += "*"
		}
		answer, canned := n.answers.Load(r.Method + " " + path)
		if handler, ok := answer.(http.HandlerFunc); ok {
			handler(w, r)
			return
		}
		if canned {
			_ = r.ParseForm()
			n.posts.Store(r.Method+" "+path, r.PostForm.Encode())
			_, _ = fmt.Fprint(w, answer)
			return
		}
		if !strings.HasPrefix(path, "/v1/") && !strings.HasPrefix(path, "/v2/") {
			http.NotFound(w, r)
			return
		}
		r.Header.Set("Authorization", "Bearer "+n.Token)
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	n.url = server.URL
	return n
}

// list sets the items of a list.
func (n *nacos) list(path, items string) {
	n.answers.Store("GET "+path, fmt.Sprintf(`{"totalCount":%d,"pagesAvailable":1,"pageItems":[%s]}`, strings.Count(items, "{"), items))
}
