package diagnose_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestAudit_NamesTheNodeThatPreventsRecording(t *testing.T) {
	t.Parallel()
	mixed := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body := `{"items":[]}`
		if r.URL.Path == "/rollcall/v1/nodes" {
			body = `{"nodes":[{"name":"n1","format":6},{"name":"n2","format":4},{"name":"n3"}]}`
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(mixed.Close)
	r := clitest.New(t).Run("audit", "--server", mixed.URL)
	require.NoError(t, r.Err)
	require.Equal(t, "note: the upgrade is not finished: no change is recorded until node n2 is upgraded\n", r.Notes)
}

func TestAudit_WordsOfServicesAndSwitches(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Expect("instance register orders 127.0.0.1:80"+lasting, 0, "")
	for _, line := range []string{
		"service set orders --protect-threshold 0.5", "switch set check false", "switch reset check",
		"instance set orders 127.0.0.1:80 --metadata a=b --weight 2", "instance set orders 127.0.0.1:80 --metadata a-",
	} {
		sh.Expect(line, 0, "")
	}
	out := sh.Expect("audit", 0, `"kind":"ephemeral"`)
	require.Contains(t, out, "service configured")
	require.Regexp(t, `switch changed +check +"true" -> "false"`, out)
	require.Regexp(t, `switch reset +check +"false" -> "true"`, out)
	require.NotContains(t, out, "null")
	sh.Expect("audit --kind nope", 2, "switch")
}

func TestAudit_WatchAndFollow_PrintTheListAgain(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	var all []*clitest.Process
	for _, flag := range []string{"--watch", "-w", "--follow", "-f"} {
		p := sh.Start("audit", "--kind", "switch", "--jq", ".total", flag)
		clitest.Eventually(t, func() bool { return p.Out() == "0\n" }, flag)
		all = append(all, p)
	}
	sh.OK("switch", "set", "check", "false")
	for _, p := range all {
		clitest.Eventually(t, func() bool { return p.Out() == "0\n1\n" })
	}
	require.NotContains(t, sh.Expect("audit --help", 0, "-w, --watch"), "--follow")
}
