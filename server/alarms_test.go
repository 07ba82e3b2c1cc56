package server

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/internal/wire"
	"rollcall/naming"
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
			_, err := admin.Mute(t.Context(), api.MuteRequest{Code: api.ProblemNoInstances, Subject: subject, For: lasts})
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

func TestSeverity_ARefusalMustRepeat_InProduction(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		refuse := func() api.Severity {
			request(t, n, "POST", "/nacos/v1/ns/instance", url.Values{"serviceName": {"a"}, "ip": {"127.0.0.1"}, "port": {"99999"}})
			return problemtest.Await(t, statusOf(t, n), "registration-refused").Severity
		}
		require.Equal(t, []api.Severity{"notice", "notice", "warning"}, []api.Severity{refuse(), refuse(), refuse()})
		require.NoError(t, n.registry.CreateNamespace(t.Context(), naming.Namespace{ID: "prod", Name: "prod", Production: true}))
		require.Equal(t, api.SeverityNotice, refuse())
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
