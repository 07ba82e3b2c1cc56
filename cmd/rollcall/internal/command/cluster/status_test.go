package cluster_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func TestStatus_OutageFailsUntilDismissed_AndANoticeDoesNot(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t, func(cfg *server.Config) { cfg.Auth = "observe" }) // the notice
	sh.Expect("instance register orders 127.0.0.1:80 "+
		"--metadata preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000", 0, "")
	sh.Expect("status", 0, "auth-observe")
	sh.Expect("service dismiss orders", 1, "has no outage to dismiss")
	sh.Expect("instance set orders 127.0.0.1:80 --weight 0", 0, "")
	require.Regexp(t, `IN-TRAFFIC\n.* 1/1 .* 0\n$`, sh.Expect("service list -o wide", 0, ""))

	url := "http://" + n.HTTPAddr() + "/nacos/v1/ns/instance/list?serviceName=orders"
	poll := func() {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		require.NoError(t, err)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
	poll()
	sh.Expect("status", 1, "1 problem, the worst is no-instances")
	sh.Expect("status --wait 1m", 0, "")
	sh.Expect("service dismiss orders", 0, "dismissed")
	poll()
	sh.Expect("status", 0, "There are no problems, but --auth observe is set on")
}
