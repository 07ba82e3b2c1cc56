package grpcapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
)

func TestUnserved_RequestIsRefusedInItsOwnTypeAndReported(t *testing.T) {
	for typ, want := range map[string]struct{ answer, api string }{
		"QueryPromptRequest":   {`QueryPromptResponse {"resultCode":500,"errorCode":501`, "the prompts"},
		"LockOperationRequest": {`LockOperationResponse {"resultCode":500,"errorCode":501`, "the locks"},
		"QueryPrompt":          {`ErrorResponse {"resultCode":500,"errorCode":302`, "an unknown gRPC request"},
		"FutureRequest":        {`ErrorResponse {"resultCode":500,"errorCode":302`, "an unknown gRPC request"},
	} {
		bubble(t, func(t *testing.T, n *node) {
			c := n.join(t)
			require.Contains(t, c.call(t, typ, "{}"), want.answer)
			c.call(t, typ, "{}")
			notice := problemtest.Await(t, n.status, "api-unserved")
			require.Contains(t, notice.Text, want.api)
			require.Contains(t, notice.Text, "client 10.0.0.7 (Nacos-Go-Client:v2.3.5 shop) has tried")
			require.Contains(t, notice.Text, "does not serve: "+typ)
			require.Empty(t, n.status().Problems)
			pass(15 * time.Minute)
			problemtest.AwaitEnd(t, n.status, "api-unserved")
		})
	}
}

func TestUnserved_ConnectionOfAMissingModuleIsReportedWhileItLasts(t *testing.T) {
	for module, api := range map[string]string{"lock": "the locks"} {
		bubble(t, func(t *testing.T, n *node) {
			n.joinWith(t, javaSDK, "config").call(t, wire.TypeHealthCheck, "{}")
			require.Empty(t, problemtest.Find(n.status(), "api-unserved"))
			c := n.joinWith(t, javaSDK, module)
			require.Contains(t, problemtest.Await(t, n.status, "api-unserved").Text, api)
			for range 20 {
				pass(time.Minute)
				c.call(t, wire.TypeHealthCheck, "{}")
			}
			require.Len(t, problemtest.Find(n.status(), "api-unserved"), 1)
		}, limits(20, 500))
	}
}
