package appconfig_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/command"
	"rollcall/internal/admin"
	"rollcall/internal/admin/admintest"
)

// TestImport_FromRealNacos runs both imports against the Nacos server at ROLLCALL_TEST_NACOS (host:port), and
// changes configurations whose names begin with "trial" or "cipher-trial" there. The server needs:
//
//   - logins, with tokens that last one minute
//   - the administrator nacos, with the password in ROLLCALL_TEST_NACOS_ADMIN
//   - the user solo, with the password in ROLLCALL_TEST_NACOS_USER, who may only read the namespace shop
//   - 12,000 configurations or more in that namespace
//   - an encryption plugin for the algorithm "trial"
func TestImport_FromRealNacos(t *testing.T) {
	addr, admin, user := os.Getenv("ROLLCALL_TEST_NACOS"), os.Getenv("ROLLCALL_TEST_NACOS_ADMIN"), os.Getenv("ROLLCALL_TEST_NACOS_USER")
	if addr == "" {
		t.Skip("needs a Nacos server: set ROLLCALL_TEST_NACOS")
	}
	nacos := realNacos{addr, admin}
	nacos.write(t, "trial-changed", "1", "")
	nacos.write(t, "trial-removed", "1", "")
	nacos.write(t, "trial-new", "", "")
	nacos.write(t, "trial-gray", "main", "")
	nacos.write(t, "trial-gray", "gray", "127.0.0.9")
	nacos.write(t, "cipher-trial-db", "password: s3cret", "")
	to := startImportTarget(t)

	out, _ := runImport(to.shell, admin, "user", "import", addr) // fails if there are users of LDAP
	t.Log(out)
	token, _, err := to.Login(t.Context(), "solo", user)
	require.NoError(t, err)
	_, err = to.WithToken(token).FindConfigs(t.Context(), api.ConfigsQuery{Namespace: "shop"})
	require.NoError(t, err)
	require.Error(t, admintest.Set(t.Context(), to.WithToken(token), shopConfig("a"), "a", ""))

	began := time.Now()
	r, stop := startLongImport(t, to.shell, user, configArgs("http://"+addr+"/nacos/", "--username", "solo", "--follow")...)
	require.Eventually(t, func() bool { return strings.Contains(r.String(), "copied ") }, 10*time.Minute, 100*time.Millisecond, "%s", r)
	t.Log("first copy:", time.Since(began))
	all, err := to.FindConfigs(t.Context(), api.ConfigsQuery{Namespace: "shop"})
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(all), 12_000)
	require.Contains(t, r.String(), "trial-gray in group DEFAULT_GROUP has a gray release for 127.0.0.9")
	to.await(t, r, "trial-gray", "main")
	cipher := to.served(t, "shop", "cipher-trial-db")
	require.NotContains(t, cipher, "s3cret")
	require.NotContains(t, cipher, `"encryptedDataKey":""`)

	<-time.After(time.Until(began.Add(65 * time.Second))) // the first token has ended
	for _, c := range [][2]string{{"trial-changed", "2"}, {"trial-removed", ""}, {"trial-new", "1"}} {
		began = time.Now()
		nacos.write(t, c[0], c[1], "")
		to.await(t, r, c[0], c[1])
		t.Log(c[0], time.Since(began))
	}
	require.ErrorContains(t, stop(), "configurations left out: 0")
	require.NotContains(t, r.String(), "try again")
	require.NotContains(t, r.String(), "long polls fail")
	t.Log(r)
}

// outputFile has all output of a command.
type outputFile string

func (name outputFile) String() string {
	text, _ := os.ReadFile(string(name)) // the test misses its text
	return string(text)
}

// startLongImport is startImport without [clitest.Deadline].
func startLongImport(t *testing.T, sh clitest.Shell, password string, args ...string) (out outputFile, stop func() error) {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "output"))
	require.NoError(t, err)
	env := sh.Env
	env.In, env.Out, env.Err = strings.NewReader(password), file, file
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- errors.Join(command.Execute(ctx, &env, append(args, "--password-file", "-")), file.Close())
	}()
	return outputFile(file.Name()), func() error {
		cancel()
		return <-ended
	}
}

type realNacos struct{ addr, password string }

// write publishes a configuration, for some clients if beta has addresses. Without a content it removes it.
func (n realNacos) write(t *testing.T, id, content, beta string) {
	t.Helper()
	admin, err := admin.New(n.addr, "", "test")
	require.NoError(t, err)
	token, _, err := admin.Login(t.Context(), "nacos", n.password)
	require.NoError(t, err)
	method := http.MethodPost
	if content == "" {
		method = http.MethodDelete
	}
	k := shopConfig(id)
	q := url.Values{
		"tenant": {k.Namespace}, "namespaceId": {k.Namespace}, "group": {k.Group}, "groupName": {k.Group}, "dataId": {id},
		"content": {content},
	}
	var text []byte
	for _, path := range []string{"/v3/admin/cs/config", "/v1/cs/configs"} {
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.addr+"/nacos"+path+"?"+q.Encode(), nil)
		require.NoError(t, err)
		r.Header, r.Close = http.Header{"Authorization": {"Bearer " + token}, "Betaips": {beta}}, true
		answer, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		text, err = io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		if answer.StatusCode == http.StatusOK {
			return
		}
	}
	t.Fatalf("write %s: %s", id, text)
}
