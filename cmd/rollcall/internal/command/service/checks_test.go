package service_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestChecksCommands_SetAndProbe(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/health" || r.Header.Get("X-Token") != "hidden-word" {
			w.WriteHeader(http.StatusTeapot)
		}
	}))
	defer target.Close()
	address := target.Listener.Addr().(*net.TCPAddr).String()
	sh.Expect("instance register web "+address+" --ephemeral=false", 0, "")
	sh.Expect("checks set web --path /health", 2, "belongs to the type HTTP")
	sh.Expect("checks set web --interval 1ms", 2, "from 500 to 600000 ms")
	sh.Expect("checks set web --verify", 2, "without tls")
	sh.Expect("checks set web --server-name https://shop.example/", 2, "it must be a host name")
	sh.Expect("checks set web --type udp", 2, "one of TCP")
	const withoutPath = "checks set web --type http --header X-Token:hidden-word --fall 1 --interval 500ms"
	sh.Expect(withoutPath, 1, "HTTP status 418")
	sh.Expect(withoutPath+" --force", 0, "X-Token:******")
	sh.Expect("checks probe web", 1, "418")
	sh.Expect("checks set web --path /health --header X-Token:******", 0, "500ms")
	sh.Expect("checks probe web "+address, 0, "passed")
	sh.Expect("checks probe web 127.0.0.1:1", 1, "has no instance")
	sh.Expect("checks web", 0, "LAST RESULT")

	file := filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(file, []byte("hidden-word\n"), 0o600))
	sh.Expect("checks set web --cluster b --force --type mysql --user u --password-file "+file, 0, "password=******")
	require.NotContains(t, sh.Expect("checks get web -o json", 0, "MYSQL")+sh.Expect("service get web -o json", 0, "MYSQL"), "hidden-word")
	require.Empty(t, clitest.JSON[api.CheckSettings](sh, "checks set web --reset").Headers)
	sh.Expect("checks set web --type none", 0, "NONE")
	sh.Expect("checks probe web", 1, "are off")

	sh.Expect("instance register app 127.0.0.1:1"+lasting, 0, "")
	sh.Expect("checks probe app", 1, "are off")
	sh.Expect("checks get app", 0, "NONE")
	sh.Expect("checks set app --interval 500ms --force", 0, "TCP")
	sh.Expect("checks probe app", 1, "refused")
	sh.Expect("checks set app --reset", 0, "NONE")
}
