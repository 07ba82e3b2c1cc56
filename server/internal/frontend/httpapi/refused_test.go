package httpapi

import (
	"net/http"
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem/problemtest"
	"rollcall/server/internal/access"
)

func TestRefusedRegistration_EndsWithASuccess(t *testing.T) {
	n := start(t)
	const address = "&ip=127.0.0.1&port=80"
	try := func(refused, accepted string) {
		t.Helper()
		for range 3 { // a refusal is a notice until it repeats
			require.Equal(t, http.StatusBadRequest, n.do(t, refused, nil, nil).status, refused)
		}
		p := problemtest.Await(t, n.status, "registration-refused")
		require.Equal(t, []any{api.SeverityWarning, "s"}, []any{p.Severity, p.Service}, refused)
		require.Equal(t, http.StatusOK, n.do(t, accepted, nil, nil).status, accepted)
		problemtest.AwaitEnd(t, n.status, "registration-refused")
	}
	for _, version := range []string{"v1", "v2", "v3/admin", "v3/client"} {
		path := " /nacos/" + version + "/ns/instance?serviceName=s"
		for _, fault := range []string{"&port=80", "&ip=127.0.0.1&port=x", address + "&ephemeral=false"} {
			try("POST"+path+fault, "POST"+path+address)
		}
		try("POST"+path+address+"&metadata=x", "DELETE"+path+address)
	}
	for _, version := range []string{"v1", "v2"} {
		beat := "PUT /nacos/" + version + `/ns/instance/beat?serviceName=g@@s&beat={"ip":"127.0.0.1","port":80`
		try(beat+`,"weight":-1}`, beat+"}")
	}
}

func TestRefusedRegistration_WithoutPermissionIsANotice(t *testing.T) {
	n := start(t)
	n.useGuard(access.New(access.Config{Anonymous: access.AnonymousNone}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "team", "public:*:naming/own", "rw"))
	require.NoError(t, n.guard.AddUser(t.Context(), "anna", "", "team"))
	secret, err := n.guard.AddSecret(t.Context(), "anna")
	require.NoError(t, err)
	for _, query := range []string{"anonymous", "foreign&accessToken=" + secret, "unreadable&password=%zz"} {
		for range 3 {
			n.do(t, "POST /nacos/v1/ns/instance?serviceName="+query, nil, nil)
		}
	}
	require.Len(t, problemtest.Find(n.status(), "registration-refused"), 3)
	require.Empty(t, n.status().Problems)
}
