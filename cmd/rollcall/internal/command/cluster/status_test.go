package cluster_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func TestStatus_OutageFailsUntilDismissed_AndANoticeDoesNot(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t, func(cfg *server.Config) { cfg.Auth = "observe" }) // the notice
	sh.Expect("instance register orders 127.0.0.1:80 "+
		"--metadata preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000", 0, "")
	require.NotContains(t, sh.Expect("status", 0, "auth-observe"), "LARGEST")
	sh.Expect("status -o wide", 0, "LARGEST SERVICES")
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
	sh.Expect("status --server "+n.HTTPAddr(), 1, "To run a fix against this cluster, add --server "+n.HTTPAddr()+"\n")
	require.NotContains(t, sh.Expect("status --wait 1m", 0, ""), "To run a fix")
	sh.Expect("service dismiss orders", 0, "dismissed")
	poll()
	sh.Expect("status", 0, "There are no problems, but --auth observe is set on")
}

func TestStatusMute_LastsUntilItEndsOrASubjectIsNew(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Expect("status mute switch --for 1h", 1, "there is no warning switch")
	sh.Expect("status mute swich --for 1h", 1, "the nearest is switch")
	sh.Expect("status mute dead-voter --for 1h", 1, "only warnings can be muted")
	sh.Expect("status mute switch", 2, "for")
	sh.Expect("switch set pushEnabled false", 0, "")
	sh.Expect("status mute switch --for 1h", 0, "muted switch (1 warning) until")
	sh.Expect("status", 0, "(muted until")
	sh.Expect("audit --kind mute", 0, "switch")

	sh.Expect("switch set check false", 0, "")
	sh.Expect("status", 1, "1 problem, the worst is switch")
	sh.Expect("status mute switch --for 0", 0, "unmuted switch")
	sh.Expect("status mute switch --for 0", 1, "there is no mute of switch")
	sh.Expect("status", 1, "2 problems")

	sh.Expect("status mute switch --for 1s", 0, "2 warnings")
	require.Eventually(t, func() bool { return sh.Run("status").Err != nil }, time.Minute, 100*time.Millisecond)
}

func TestStatusMute_OfALimit_HidesNoRefusal(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t, func(cfg *server.Config) { cfg.Limit.Instances, cfg.Auth = 1, "observe" })
	sh.Expect("instance register orders 127.0.0.1:80 "+
		"--metadata preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000", 0, "")
	sh.Expect("status mute limit --for 1h", 0, "")
	url := "http://" + n.HTTPAddr() + "/nacos/v1/ns/instance?serviceName=pay&ip=127.0.0.9&port=80"
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, nil)
	require.NoError(t, err)
	request.Close = true
	for range 3 {
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
	sh.Expect("status", 1, "the worst is registration-refused")
	sh.Expect("explain 127.0.0.9", 1, "pay: 1 registration refused")
}
