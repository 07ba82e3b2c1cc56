package server

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
)

func TestLocalSwitch_IsSeenFromOtherNodes_AndAudited(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		call := func(n *Node, line, body string) string {
			status, _, answer := auditCall(t, n, line, body, "Content-Type", "application/json", "Authorization", "Bearer "+OperatorToken(n.cfg.DataDir, n.HTTPAddr()))
			require.Equal(t, http.StatusOK, status, answer)
			return answer
		}
		const route = " /rollcall/v1/switches?name=check"
		owner, other := nodes[1], nodes[0]
		for range 2 {
			call(owner, "PUT"+route, `{"value":"false","local":true}`)
		}
		want := `[{"node":"` + owner.cfg.Node + `","value":"false"}]`
		wait(t, func() bool {
			return gjson.Get(call(other, "GET /rollcall/v1/switches", ""), `items.#(name=="check").localValues|@ugly`).Raw == want &&
				gjson.Get(call(other, "DELETE"+route, ""), "localValues|@ugly").Raw == want
		})
		require.Equal(t, api.SeverityWarning, problemtest.Await(t, statusOf(t, other), api.ProblemLocalSwitch).Severity)
		for range 2 {
			call(owner, "DELETE"+route+"&local=true", "")
		}
		problemtest.AwaitEnd(t, statusOf(t, other), api.ProblemLocalSwitch)
		require.NoError(t, adminOf(t, owner).Drain(t.Context(), false))
		require.NoError(t, adminOf(t, owner).Drain(t.Context(), true))

		var lines []string
		wait(t, func() bool { return len(auditOf(t, owner, api.AuditQuery{Kind: api.AuditNode})) > 0 })
		for _, l := range auditOf(t, owner, api.AuditQuery{}) {
			lines = append(lines, l.Kind+" "+l.Action+" "+string(l.Before)+string(l.After))
		}
		require.Equal(t, []string{
			"node drained ", `switch reset locally {"value":"false"}{"value":"true"}`, `switch set locally {"value":"true"}{"value":"false"}`,
		}, lines)

		require.NoError(t, nodes[0].Close())
		require.NoError(t, nodes[2].Close())
		call(owner, "PUT"+route, `{"value":"false","local":true}`)
		require.Equal(t, "true", gjson.Get(call(owner, "DELETE"+route+"&local=true", ""), "value").Str, "without a leader")
	})
}
