package grpcapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/protocol/clienthook"
)

func TestRenderFailure_IsAProblemUntilASuccessOrTheEndOfTheConnection(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		secret, c := n.secure(t), n.join(t)
		code, _ := c.with(t, nil, clienthook.RenderRequest, `{"failed":true}`)
		require.Equal(t, 403, code)
		require.False(t, problem.RenderFailed.Present(n.log))

		for _, end := range []func(){
			func() { c.accepted(t, secret, clienthook.RenderRequest, `{"failed":false}`) },
			func() { require.NoError(t, c.Close()) },
		} {
			c.accepted(t, secret, clienthook.RenderRequest, `{"failed":true}`)
			time.Sleep(time.Minute)
			require.Contains(t, problemtest.Await(t, n.status, "render-failed").Text, "shop at 10.0.0.9 keeps failing")
			end()
			problemtest.AwaitEnd(t, n.status, "render-failed")
		}
	})
}

func TestRenderTemplate_IsAProblemWhileItIsReported(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		t.Helper()
		secret, c := n.secure(t), n.join(t)
		for report, text := range map[string]string{
			`{"unknown":"ordres"}`:     "renders empty lists for services that do not exist: ordres",
			`{"invalidTemplate":true}`: "cannot read its changed template",
		} {
			c.accepted(t, secret, clienthook.RenderRequest, report)
			time.Sleep(time.Minute)
			require.Contains(t, problemtest.Await(t, n.status, "render-template").Text, text)
			c.accepted(t, secret, clienthook.RenderRequest, `{}`)
			problemtest.AwaitEnd(t, n.status, "render-template")
		}
	})
}
