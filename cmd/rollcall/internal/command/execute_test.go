package command_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

type fullOutput struct{}

func (fullOutput) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestExecute_LostOutputFails(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Env.Out = fullOutput{}
	for _, line := range []string{"secret new", "token add shop", "version", "--version", "--help", "user list"} {
		r := sh.Run(strings.Fields(line)...)
		require.ErrorIs(t, r.Err, syscall.ENOSPC, line)
		require.Equal(t, 1, r.Code, line)
	}
}

func TestExecute_SaysWhatHappened(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	at := n.HTTPAddr()
	sh.Expect("role allow reader rw shop:*:*", 0, "every user with this role gains the permission")
	sh.Expect("role revoke reader rw shop:*:*", 0, "keeps its built-in permissions")
	sh.Expect("role allow shop r shop:*:*", 0, "created shop")
	sh.Expect("role allow shop r shop:*:*", 0, "unchanged")
	for _, line := range []string{"checks nosuch", "service list --group typo", "appconfig list --namespace typo"} {
		sh.Expect(line, 0, "note: the namespace")
	}
	for _, line := range []string{"node lst --help", "lst -h"} {
		sh.Expect(line, 2, `unknown command "lst"`)
	}
	for _, line := range []string{"node --help", "--help node", "help node list", "instance list orders --help"} {
		sh.Expect(line, 0, "Usage:")
	}
	sh.Expect("token add shop -o json", 0, `"token": "`)
	sh.Input("text").Expect("appconfig set a -o json", 0, `"dataId": "a"`)

	const register = "instance register orders --ip ::1 --port 80 --weight 5 --metadata a=b"
	require.NotContains(t, sh.Expect(register, 0, "registered [::1]:80"), "warning")
	require.NotContains(t, sh.Expect("instance list orders", 0, "[::1]:80"), "note")
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+at+"/nacos/v1/ns/instance?serviceName=orders&ip=::1&port=80&weight=3&enabled=false", http.NoBody)
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+n.Token)
	answer, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	sh.Expect(register, 0, "enabled is false, so clients do not get the instance, weight is 3 instead of 5.")
}

func TestExecute_WrongAddressOrLoginNamesTheNextStep(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	at := n.HTTPAddr()
	sh.Expect("appconfig get a --server "+at+"/foo", 1, `context path "/foo"`)
	sh.Expect("service list --server "+at+"/nacos/index.html", 1, "context path")
	sh.Expect("user list --server "+at+"/nacos/index.html", 1, "context path")
	secure := httptest.NewTLSServer(http.NotFoundHandler())
	defer secure.Close()
	sh.Expect("service list --server "+secure.URL, 1, "--ca")
	frames := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			_, _ = conn.Write([]byte("\x00\x00\x00\x04\x00\x00\x00\x00\x00")) // the settings of HTTP/2
			_ = conn.Close()
		}
	}))
	defer frames.Close()
	require.NotContains(t, sh.Expect("service list --server "+frames.URL, 1, "gRPC port"), `\x00`)
	sh.Expect("appconfig import "+frames.URL, 1, "gRPC port")
	sh = sh.With("ROLLCALL_TOKEN", "ended")
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "token expired!", http.StatusForbidden)
	}))
	defer refusing.Close()
	sh.Expect("user list --server "+refusing.URL, 1, "the token in ROLLCALL_TOKEN has expired")
	require.Equal(t, 1, strings.Count(sh.Expect("whoami --server "+at, 1, "ROLLCALL_TOKEN"), "rollcall login"))
	sh = sh.With("ROLLCALL_TOKEN", "")
	sh.Expect("user list --server "+refusing.URL, 1, "rollcall logout")
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("ended\n"), 0o600))
	sh.Expect("context add ci --server "+at+" --token-file "+token, 0, "ci")
	sh.With("ROLLCALL_SERVER", "").Expect("whoami --context ci", 1, "the token in "+token)
}
