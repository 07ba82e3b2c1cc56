package server

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	adminclient "rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
	"rollcall/server/internal/config/appconfig"
)

func TestMute_NamesItsSubject_AndAddsUp(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		admin := adminOf(t, n)
		each := func(method, path string) {
			for _, job := range []string{"a", "b", "c"} {
				request(t, n, method, "/nacos/v1/ns/"+path, url.Values{"serviceName": {job}, "ip": {"127.0.0.1"}, "port": {"80"}})
			}
		}
		mute := func(subject, lasts string) error {
			_, err := admin.Call(t.Context(), endpoint.Mute, nil,
				api.MuteRequest{Code: api.ProblemNoInstances, Subject: subject, For: lasts})
			return err
		}
		warned := func() (names string) {
			each("GET", "instance/list")
			for _, p := range outagesAt(t, n) {
				names += p.Service
			}
			return names
		}
		each("POST", "instance")
		require.NoError(t, mute("a", "720h"), "it has no warning yet")
		require.ErrorContains(t, mute("typo", "1h"), `"typo" is neither a service`)
		each("DELETE", "instance")
		require.Equal(t, "bc", warned())
		require.NoError(t, mute("", "5s"))
		require.Empty(t, warned())
		<-time.After(6 * time.Second)
		require.NoError(t, mute("b", "1h"))
		require.Equal(t, "c", warned())
		require.NoError(t, mute("a", "0"))
		require.Equal(t, "ac", warned())
		require.ErrorContains(t, mute("a", "0"), "there is no mute")
		require.NoError(t, mute("", "0"))
		require.Equal(t, "abc", warned())
	})
}

func TestSeverity_ARefusalMustRepeat(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		refuse := func() api.Severity {
			request(t, n, "POST", "/nacos/v1/ns/instance", url.Values{"serviceName": {"a"}, "ip": {"127.0.0.1"}, "port": {"99999"}})
			return problemtest.Await(t, statusOf(t, n), "registration-refused").Severity
		}
		require.Equal(t, []api.Severity{"notice", "notice", "warning"}, []api.Severity{refuse(), refuse(), refuse()})
	})
}

// breakService gives a service a caller, and removes its only instance.
func breakService(t *testing.T, n *Node, namespace, name string) {
	t.Helper()
	token := OperatorToken(n.cfg.DataDir, n.HTTPAddr())
	query := "?ip=127.0.0.1&port=80&namespaceId=" + namespace + "&serviceName=" + name
	connectAndCall(t, n, wire.TypeSubscribeService,
		`{"namespace":"`+namespace+`","serviceName":"`+name+`","groupName":"DEFAULT_GROUP","subscribe":true}`)
	requireResponse(t, n, token, "POST /nacos/v1/ns/instance"+query, "^200")
	requireResponse(t, n, token, "DELETE /nacos/v1/ns/instance"+query, "^200")
}

func TestSeverity_OnlyANamespaceMarkedAsNotProductionIsQuiet(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		admin := adminOf(t, n)
		_, err := admin.Call(t.Context(), endpoint.CreateNamespace, api.NamespaceQuery{Namespace: "prod"},
			api.NamespaceChange{Production: new(true)})
		require.NoError(t, err)
		breakService(t, n, "bank", "pay")
		outage := func() api.Problem { return problemtest.Await(t, statusOf(t, n), api.ProblemNoInstances) }
		require.Equal(t, api.SeverityWarning, outage().Severity)
		require.Contains(t, outage().Remedy, "`rollcall namespace add bank --production=false`")
		_, err = admin.Call(t.Context(), endpoint.CreateNamespace, api.NamespaceQuery{Namespace: "bank"},
			api.NamespaceChange{})
		require.NoError(t, err)
		require.Contains(t, outage().Remedy, "`rollcall namespace set bank --production=false`")

		mark := func(c api.NamespaceChange, want api.Severity) {
			t.Helper()
			changed, err := admin.Call(t.Context(), endpoint.ChangeNamespace, api.NamespaceQuery{Namespace: "bank"}, c)
			require.NoError(t, err)
			require.Equal(t, c.Production, changed.Production)
			require.Equal(t, want, outage().Severity)
			require.Equal(t, c.Unmark, strings.Contains(outage().Remedy, "--production"))
		}
		// A record that release 0.6.0 has stored has only this field, and means "unmarked" by false.
		storeLegacyMark := func(production bool) {
			key := consistency.RecordKey{Collection: "namespaces", Name: "bank"}
			require.NoError(t, n.router.Direct().Set(t.Context(), key, nil, map[string]bool{"production": production}))
			require.Equal(t, api.SeverityWarning, outage().Severity)
		}
		storeLegacyMark(false)
		mark(api.NamespaceChange{Production: new(false)}, api.SeverityNotice)
		storeLegacyMark(true)
		mark(api.NamespaceChange{Production: new(false)}, api.SeverityNotice)
		mark(api.NamespaceChange{Unmark: true}, api.SeverityWarning)
		mark(api.NamespaceChange{Production: new(true)}, api.SeverityWarning)
		_, err = admin.Call(t.Context(), endpoint.ChangeNamespace, api.NamespaceQuery{Namespace: "bank"},
			api.NamespaceChange{Production: new(true), Unmark: true})
		require.ErrorContains(t, err, "unmark cannot be combined")
	})
}

func TestMute_WriterOfAService_SeesAndMutesOnlyItsProblems(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		cfg := nodeConfig(t)
		cfg.Auth = DefaultConfig().Auth
		n := runNode(t, cfg)
		admin, team := adminOf(t, n), userWithRule(t, n, "team", "public:*:naming/read")
		require.NoError(t, admin.AddRule(t.Context(), "team", api.Rule{Resource: "public:*:naming/own", Action: "w"}))
		mute := func(by *adminclient.Client, subject, lasts string) error {
			_, err := by.Call(t.Context(), endpoint.Mute, nil,
				api.MuteRequest{Code: api.ProblemNoInstances, Subject: subject, For: lasts})
			return err
		}
		warned := func(by *adminclient.Client) (names []string) {
			o, err := by.Call(t.Context(), endpoint.GetOverview, nil, nil)
			require.NoError(t, err)
			require.Equal(t, by == team, o.Partial)
			for _, p := range o.Problems {
				if p.Code == api.ProblemNoInstances || by == team {
					names = append(names, p.Service)
				}
			}
			slices.Sort(names)
			return names
		}
		o, err := team.Call(t.Context(), endpoint.GetOverview, nil, nil)
		require.NoError(t, err)
		require.Contains(t, o.Summary, "nothing was checked")
		require.False(t, o.Safe)
		require.Empty(t, o.Nodes)

		for _, name := range []string{"foreign", "own", "read"} {
			breakService(t, n, "public", name)
		}
		wait(t, func() bool { return len(warned(admin)) == 3 })
		require.Equal(t, []string{"own", "read"}, warned(team))
		require.ErrorContains(t, mute(team, "read", "1h"), "permission")
		require.NoError(t, mute(team, "", "1h"))
		require.Equal(t, []string{"foreign", "read"}, warned(admin))

		require.NoError(t, mute(admin, "", "1h"))
		require.ErrorContains(t, mute(team, "foreign", "0"), "permission")
		require.NoError(t, mute(team, "", "0"))
		require.Equal(t, []string{"own"}, warned(admin))
		require.ErrorContains(t, mute(team, "", "0"), "there is no mute")
		require.NoError(t, mute(team, "own", "1h"))
		require.Empty(t, warned(admin))
	})
}

func TestTimeline_HasThePublicationsOfAHealthyService(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		cfg := nodeConfig(t)
		cfg.Idle = time.Hour
		n := runNode(t, cfg)
		// The instance and the first publication arrive just before a step of the timeline ends.
		<-time.After(time.Until(time.Now().Truncate(time.Minute).Add(2*time.Minute - time.Second/2)))
		process := connectAndCall(t, n, wire.TypeInstance, registration("orders", 1))
		process.mustCall(t, n, wire.TypeConfigListen, `{"configListenContexts":[`+readOrdersYAML+`]}`)
		for _, pause := range []time.Duration{16 * time.Minute, time.Second} {
			publishOrdersYAML(t, n, pause.String(), appconfig.Rule{})
			process.mustCall(t, n, wire.TypeConfigQuery, readOrdersYAML)
			<-time.After(pause)
		}
		require.Len(t, askAboutCallers[api.Timeline](t, n, "service/timeline?service=orders").Marks, 2)
	})
}

func TestMute_OfANamespace_LeavesTheOthersAlarming(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		breakService(t, n, "dev", "orders")
		breakService(t, n, "prod", "orders")
		wait(t, func() bool { return len(outagesAt(t, n)) == 2 })
		_, err := adminOf(t, n).Call(t.Context(), endpoint.Mute, nil,
			api.MuteRequest{Code: api.ProblemNoInstances, Namespace: "dev", For: "1h"})
		require.NoError(t, err)
		left := outagesAt(t, n)
		require.Len(t, left, 1)
		require.Equal(t, "prod", left[0].Namespace)
	})
}
