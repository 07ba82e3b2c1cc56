package server

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/server/internal/service/registry"
)

func TestOverview_ProblemsOfServicesAndRecordsBeginAndEnd(t *testing.T) {
	t.Parallel()
	cfg := nodeConfig(t)
	cfg.Limit.Instances, cfg.CheckDeny = 3, "127.0.0.0/8"
	n := runNode(t, cfg)
	ctx, status := t.Context(), statusOf(t, n)
	call := func(method, query string) string { return forward(t, n, method, "/nacos/v1/ns/"+query) }
	store := func(k consistency.RecordKey, value string) {
		require.NoError(t, n.router.Direct().Update(ctx, consistency.Update{RecordKey: k, Value: []byte(value)}))
	}
	svc := naming.ServiceKey{Namespace: "public", Group: "DEFAULT_GROUP", Name: "orders"}
	register := func(port int, healthy bool) naming.InstanceKey {
		i := naming.NewRegistration("127.0.0.1", port)
		i.Healthy = healthy
		require.NoError(t, n.registry.Register(ctx, svc, i.Key().Address(), &i))
		return i.Key()
	}

	first := register(1, true)
	register(2, false)
	problemtest.Await(t, status, api.ProblemUnhealthy)
	call("PUT", "service?serviceName=orders&protectThreshold=0.9")
	problemtest.Await(t, status, api.ProblemProtected)
	register(2, true)
	problemtest.AwaitEnd(t, status, api.ProblemProtected)
	problemtest.AwaitEnd(t, status, api.ProblemUnhealthy)

	store(consistency.OverrideKey(svc, first), `{"enabled":false,"drained":{"since":"2020-01-01T00:00:00Z"}}`)
	problemtest.Await(t, status, api.ProblemOldDrain)
	_, err := n.registry.Undrain(ctx, n.router.Direct(), svc, first)
	require.NoError(t, err)
	problemtest.AwaitEnd(t, status, api.ProblemOldDrain)

	const db = "instance?serviceName=db&ephemeral=false&ip=127.0.0.1&port="
	call("POST", db+"1")
	require.Contains(t, problemtest.Await(t, status, api.ProblemCheckMisconfigured).Remedy, "--check-deny")
	problemtest.Await(t, status, api.ProblemLimit)
	require.Regexp(t, "^400", call("POST", db+"2"))
	require.Empty(t, problemtest.Find(status(), "registration-refused"), "the limit has its row")
	require.Len(t, askAboutCallers[api.Explanations](t, n, "explain?service=db").Refused, 1)
	call("DELETE", db+"1")
	problemtest.AwaitEnd(t, status, api.ProblemCheckMisconfigured)
	problemtest.AwaitEnd(t, status, api.ProblemLimit)

	require.NoError(t, n.registry.ChangeSwitch(ctx, "pushEnabled", "false", false))
	problemtest.Await(t, status, api.ProblemSwitch)
	store(consistency.RecordKey{Collection: registry.CollectionSwitches, Name: "pushEnabled"}, "sometimes")
	require.Equal(t, "pushEnabled", problemtest.Await(t, status, "record-unreadable").Subject)
	require.NoError(t, n.registry.ResetSwitch(ctx, "pushEnabled"))
	problemtest.AwaitEnd(t, status, api.ProblemSwitch)
	problemtest.AwaitEnd(t, status, "record-unreadable")

	store(consistency.RecordKey{Collection: registry.CollectionNamespaces, Name: "shop"}, `{"name":1}`)
	require.Equal(t, "shop", problemtest.Await(t, status, "record-unreadable").Namespace)
	require.NoError(t, n.registry.ChangeNamespace(ctx, n.router.Direct(), "shop", api.NamespaceChange{Name: new("Shop")}))
	problemtest.AwaitEnd(t, status, "record-unreadable")
}

func TestRefusedRegistration_IsExplainedAndEndedAtOtherNodes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		nodes := startTrio(t, func(*Node) {})
		const path = "/nacos/v1/ns/instance?serviceName=orders&ip=127.0.0.1&port="
		for _, n := range nodes[:2] {
			require.Regexp(t, "^400", forward(t, n, "POST", path+"1&weight=-1"))
		}
		admin := adminOf(t, nodes[2])
		explain := func(address string) ([]api.Problem, error) {
			q := api.ExplainQuery{ServiceName: api.ServiceName{Service: "orders"}, Address: address}
			all, err := admin.Explain(t.Context(), q)
			return all.Refused, err
		}
		wait(t, func() bool {
			_, err := explain("")
			e, ok := errors.AsType[*api.Error](err)
			return ok && e.Code == api.CodeNotFound && strings.Contains(e.Hint, "instance 127.0.0.1:1: weight")
		})
		require.Regexp(t, "^200", forward(t, nodes[2], "POST", path+"2"))
		for address, want := range map[string]int{"": 1, "127.0.0.1:1": 1, "127.0.0.1:2": 0} {
			wait(t, func() bool {
				refused, err := explain(address)
				return err == nil && len(refused) == want
			})
		}
		problemtest.Await(t, statusOf(t, nodes[2]), "registration-refused")
		require.Regexp(t, "^200", forward(t, nodes[2], "POST", path+"1"))
		problemtest.AwaitEnd(t, statusOf(t, nodes[2]), "registration-refused")
	})
}
