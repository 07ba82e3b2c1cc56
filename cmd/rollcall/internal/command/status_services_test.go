package command

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStatus_OutageFailsUntilDismissed_AndANoticeDoesNot(t *testing.T) {
	_, at := startNodeForLines(t)
	executeLine(t, "instance register orders 127.0.0.1:80 --metadata preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000", 0, "")
	executeLine(t, "status", 0, "auth-observe")
	executeLine(t, "service dismiss orders", 1, "has no outage to dismiss")
	executeLine(t, "instance set orders 127.0.0.1:80 --weight 0", 0, "")
	require.Regexp(t, `IN-TRAFFIC\n.* 1/1 .* 0\n$`, executeLine(t, "service list -o wide", 0, ""))

	poll := func() {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+at+"/nacos/v1/ns/instance/list?serviceName=orders", nil)
		require.NoError(t, err)
		request.Close = true
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
	poll()
	executeLine(t, "status", 1, "1 problem, the worst is no-instances")
	executeLine(t, "status --wait 1m", 0, "")
	executeLine(t, "service dismiss orders", 0, "dismissed")
	poll()
	executeLine(t, "status", 0, "There are no problems, but --auth observe is set on")
}
