package instance_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"rollcall/cmd/rollcall/internal/clitest"
)

// withoutHeartbeats keeps an ephemeral instance for the time of a test.
const withoutHeartbeats = " --metadata preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000"

func TestHooks_FollowTheProcessOfThePod(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	pod := sh.With("POD_IP", "127.0.0.1,::1")
	var broken atomic.Bool
	process := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	defer process.Close()
	address := process.Listener.Addr().(*net.TCPAddr)

	pod.Expect("hook post-start --register-within 100ms", 1, "no instance is registered")
	pod.Expect("hook pre-stop", 0, "no instance is registered")

	sh.Expect("instance register web "+address.String()+withoutHeartbeats, 0, "")
	sh.Expect("checks set web --type http", 0, "")
	broken.Store(true)
	pod.Expect("hook post-start --pass-within 100ms", 1, "HTTP status 500")
	broken.Store(false)
	pod.Expect("hook post-start --min-healthy 100ms", 0, "passes its health check")

	withoutToken := pod.With("ROLLCALL_TOKEN", "").With("ROLLCALL_TOKEN_FILE", filepath.Join(t.TempDir(), "missing"))
	withoutToken.Expect("hook post-start --register-within 100ms", 1, "ROLLCALL_TOKEN_FILE")
	withoutToken.Expect("hook pre-stop", 1, "ROLLCALL_TOKEN_FILE")

	pod = pod.With("ROLLCALL_NAMESPACE", "another")
	pod.Expect("hook pre-stop --port 1", 0, "no instance is registered")
	pod.Expect("hook pre-stop --settle 0s --port "+strconv.Itoa(address.Port), 0, "safe to stop")
	sh.Expect("instance list web", 0, "drained")
}

func TestPostStart_EndsIfNoNodeEverAnswers(t *testing.T) {
	t.Parallel()
	pod := clitest.New(t).With("ROLLCALL_SERVER", clitest.StoppedServer()).With("POD_IP", "127.0.0.1")
	pod.Expect("hook post-start --register-within 100ms", 1, "no node has answered in 300ms, so check ROLLCALL_SERVER")
}

func TestHooks_RefuseAnAddressThatMayBeAnotherPods(t *testing.T) {
	t.Parallel()
	pod := clitest.New(t).With("ROLLCALL_SERVER", clitest.StoppedServer()).With("POD_IP", "127.0.0.1")
	pod.With("ROLLCALL_HOST_IP", "127.0.0.1").Expect("hook pre-stop", 2, "add --port")
	pod.With("POD_IP", "$(POD_IP)").Expect("hook pre-stop", 2, "must be the IP addresses")
	pod.Expect("hook post-start --port 0", 2, "must be from 1")
}
