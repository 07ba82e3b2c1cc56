package command

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

// executeLine runs a command line as main does, and requires its exit code and a text in its outputs or error.
func executeLine(t *testing.T, line string, code int, want string) string {
	t.Helper()
	var out bytes.Buffer
	root := newRoot()
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader("content of " + line + "\n"))
	root.SetArgs(strings.Fields(line))
	err := cli.Execute(t.Context(), root)
	text := out.String()
	if err != nil {
		text += err.Error()
	}
	require.Equal(t, code, cli.ExitCode(err), "%s: %s", line, text)
	require.Contains(t, text, want, line)
	require.NotContains(t, text, "<html", line)
	return text
}

// startNodeForLines starts a node that the commands of the test call, and returns a client of it.
func startNodeForLines(t *testing.T) (*client.Admin, string) {
	t.Helper()
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	at := startServer(t)
	t.Setenv("ROLLCALL_SERVER", at)
	cl, err := client.NewAdmin(at, "", "test")
	require.NoError(t, err)
	return cl, at
}

type fullOutput struct{}

func (fullOutput) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestExecute_LostOutputFails(t *testing.T) {
	startNodeForLines(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, line := range []string{"secret new", "token add shop", "version", "--version", "--help", "user list"} {
		root := newRoot()
		root.SetOut(fullOutput{})
		root.SetErr(io.Discard)
		root.SetArgs(strings.Fields(line))
		err := cli.Execute(ctx, root)
		require.ErrorIs(t, err, syscall.ENOSPC, line)
		require.Equal(t, 1, cli.ExitCode(err), line)
	}
}

func TestExecute_NodeOfAnEarlierRelease(t *testing.T) {
	cl, at := startNodeForLines(t)
	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: at})
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/proof"), strings.HasSuffix(r.URL.Path, "/restore"), strings.HasPrefix(r.URL.Path, "/rollcall/v1/config"):
			http.Error(w, "<html>Not Found</html>", http.StatusNotFound)
		case r.Method == http.MethodDelete: // always ok
			node.ServeHTTP(httptest.NewRecorder(), r)
		default:
			node.ServeHTTP(w, r)
		}
	}))
	defer old.Close()
	t.Setenv("ROLLCALL_SERVER", old.URL)
	executeLine(t, "role allow shop rw shop:*:*", 0, "changed shop")
	executeLine(t, "token add anna --role shop", 0, "")
	executeLine(t, "user remove nosuch", 1, "does not exist")
	executeLine(t, "role remove nosuch", 1, "not found")
	executeLine(t, "role remove reader", 1, "built in")
	executeLine(t, "user revoke anna reader", 1, "does not have the role")
	executeLine(t, "role deny shop w shop:x:*", 1, "nothing changed. It has that right by 'rw shop:*:*'")
	for _, line := range []string{"user revoke anna shop", "role deny shop rw shop:*:*", "user remove anna"} {
		executeLine(t, line, 0, "")
		executeLine(t, line, 1, "")
	}

	executeLine(t, "appconfig restore a 1", 1, "there is no configuration")
	executeLine(t, "appconfig set a --type yaml", 0, "")
	executeLine(t, "appconfig set a --type json --description kept", 0, "")
	executeLine(t, "appconfig restore a 2", 1, "from 1 to 1")
	executeLine(t, "appconfig restore a 1", 0, "restored")
	d, err := cl.ConfigDetails(t.Context(), naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "a"})
	require.NoError(t, err)
	require.Equal(t, client.ConfigDetails{Content: "content of appconfig set a --type yaml\n", Type: "yaml", Description: "kept"}, d)
	executeLine(t, "appconfig set a --data-key k", 0, "")
	executeLine(t, "appconfig restore a 1", 1, "upgrade that node")
	executeLine(t, "appconfig set b.yaml --app shop --tags x,y", 0, "published b.yaml")
	executeLine(t, "appconfig list --name b* --type yaml", 0, "b.yaml")
	executeLine(t, "appconfig list --name z*", 0, "note: the namespace")
	executeLine(t, "appconfig history a", 0, "VERSION")
	for _, line := range []string{
		"set b.yaml --tags=", "set a --note n", "set a --if-number 1", "set a --dry-run", "set a --keep-content --app x", "get a --number 1",
		"restore a --number 1", "restore a 1 --note n", "remove a --if-number 1", "remove a --dry-run", "history a --all", "list -A", "list --gray", "list --tag x", "search x",
	} {
		executeLine(t, "appconfig "+line, 1, "earlier release")
	}
}

func TestExecute_SaysWhatHappened(t *testing.T) {
	_, at := startNodeForLines(t)
	executeLine(t, "role allow reader rw shop:*:*", 0, "every user with this role gains the right")
	executeLine(t, "role deny reader rw shop:*:*", 0, "keeps its built-in rights")
	executeLine(t, "role allow shop r shop:*:*", 0, "changed shop")
	executeLine(t, "role allow shop r shop:*:*", 0, "unchanged")
	for _, line := range []string{"checks nosuch", "service list --group typo", "appconfig list --namespace typo"} {
		executeLine(t, line, 0, "note: the namespace")
	}
	for _, line := range []string{"node lst --help", "lst -h"} {
		executeLine(t, line, 2, `unknown command "lst"`)
	}
	for _, line := range []string{"node --help", "--help node", "help node list", "instance list orders --help"} {
		executeLine(t, line, 0, "Usage:")
	}
	executeLine(t, "token add shop -o json", 0, `"token": "`)
	executeLine(t, "appconfig set a -o json", 0, `"dataId": "a"`)

	const register = "instance register orders --ip ::1 --port 80 --weight 5 --metadata a=b"
	require.NotContains(t, executeLine(t, register, 0, "registered [::1]:80"), "warning")
	require.NotContains(t, executeLine(t, "instance list orders", 0, "[::1]:80"), "note")
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+at+"/nacos/v1/ns/instance?serviceName=orders&ip=::1&port=80&weight=3&enabled=false", http.NoBody)
	require.NoError(t, err)
	answer, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	executeLine(t, register, 0, "enabled is false, so clients do not get the instance, weight is 3 instead of 5.")
}

func TestExecute_WrongAddressOrLoginNamesTheNextStep(t *testing.T) {
	_, at := startNodeForLines(t)
	executeLine(t, "appconfig get a --server "+at+"/foo", 1, `context path "/foo"`)
	executeLine(t, "service list --server "+at+"/nacos/index.html", 1, "context path")
	executeLine(t, "user list --server "+at+"/nacos/index.html", 1, "context path")
	secure := httptest.NewTLSServer(http.NotFoundHandler())
	defer secure.Close()
	executeLine(t, "service list --server "+secure.URL, 1, "--ca")
	frames := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = conn.Write([]byte("\x00\x00\x00\x04\x00\x00\x00\x00\x00")) // the settings of HTTP/2
			_ = conn.Close()
		}
	}))
	defer frames.Close()
	require.NotContains(t, executeLine(t, "service list --server "+frames.URL, 1, "gRPC port"), `\x00`)
	executeLine(t, "appconfig import "+frames.URL, 1, "gRPC port")
	t.Setenv("ROLLCALL_TOKEN", "ended")
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "token expired!", http.StatusForbidden)
	}))
	defer refusing.Close()
	executeLine(t, "user list --server "+refusing.URL, 1, "The token in ROLLCALL_TOKEN")
	t.Setenv("ROLLCALL_TOKEN", "")
	executeLine(t, "user list --server "+refusing.URL, 1, "rollcall logout")
}
