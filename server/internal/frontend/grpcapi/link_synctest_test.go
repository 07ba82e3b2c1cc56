package grpcapi

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/links"
)

// linkNode is a node with the user link, who may use the namespace shop.
type linkNode struct {
	*node
	login  map[string]string
	status problemtest.Status
}

func startLinkNode(t *testing.T) linkNode {
	t.Helper()
	n := start(t, func(cfg *Config) { cfg.Idle = time.Hour })
	closed := access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Hour}
	n.useGuard(access.New(closed, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "shop", "shop:*:*", "rw"))
	require.NoError(t, n.guard.AddUser(t.Context(), "link", "", "shop"))
	token, err := n.guard.AddSecret(t.Context(), "link")
	require.NoError(t, err)
	log, status := problemtest.Part()
	return linkNode{n, map[string]string{"accessToken": token}, func() api.Overview {
		links.Conditions(log, n.Sessions())
		return status()
	}}
}

func (n linkNode) link(t *testing.T, abilities string) *client {
	t.Helper()
	c := n.dial(t)
	c.open(t)
	c.say(t, wire.TypeConnectionSetup,
		`{"labels":{"AppName":"rollcall-link"},"abilityTable":{`+abilities+`}}`)
	synctest.Wait()
	return c
}

func (n linkNode) report(t *testing.T, c *client, namespace, conditions string) int {
	t.Helper()
	code, _ := c.with(t, n.login, copies.ReportRequest, `{"namespace":"`+namespace+`","conditions":[`+conditions+`]}`)
	return code
}

func TestLinkReport_IsCheckedAndKeptWithItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startLinkNode(t)
		c := n.link(t, `"rollcall.problems":true`)
		require.Zero(t, n.report(t, c, "shop", `{"kind":"link-side-down","code":"no-quorum","severity":"failing",
			"subject":{"name":"a\nb","node":"n2"}}, {"kind":"later","code":"link-later","severity":"degraded"}`))
		require.Equal(t, 403, n.report(t, c, "bank", ""))
		require.Equal(t, 400, n.report(t, c, "", ""))
		require.Equal(t, 400, n.report(t, n.join(t), "shop", ""))
		for _, invalid := range []string{
			`{"kind":"no-leader","code":"link-failing"}`, `{"kind":"later","code":"no-quorum"}`, `null`, `{`,
			`{"kind":"link-side-down","subject":{"key":{"Namespace":"bank"}}}`, strings.Repeat(" ", copies.MaxReport),
		} {
			require.Equal(t, 400, n.report(t, c, "shop", invalid), invalid)
		}
		kept := links.Conditions(n.log, n.Sessions())
		require.Len(t, kept, 2)
		require.Equal(t, `a\nb`, kept[0].Subject.Name)
		for _, k := range kept {
			require.EqualValues(t, "link-failing", k.Code)
			require.Equal(t, api.SeverityWarning, k.Severity)
			require.Empty(t, k.Subject.Node)
		}
		require.NoError(t, c.Close())
		synctest.Wait()
		require.Empty(t, links.Conditions(n.log, n.Sessions()))
	})
}

func TestLinkBatch_ReplacesOnlyCopiesOfTheConnectionsThatItNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, svc := start(t), service("s")
		n.cfg.Published = n.router.Store(true).Published
		publish := func(connection, ip, idSuffix string) {
			i := host(ip).With(func(i *naming.Registration) { i.ID = ip + idSuffix })
			require.NoError(t, n.registry.RegisterBatch(t.Context(), svc, connection, []*naming.Registration{i}))
		}
		publish("earlier", "127.0.0.1", naming.CopySuffix)
		publish("second-link", "127.0.0.2", naming.CopySuffix)
		publish("application", "127.0.0.3", "")

		header := map[string]string{copies.ReplacesHeader: "unknown,application,,earlier"}
		code, _ := n.join(t).with(t, header, wire.TypeBatchInstance, named("s")+`,"type":"batchRegisterInstance","instances":[]}`)
		require.Zero(t, code)
		require.Equal(t, []string{"127.0.0.2", "127.0.0.3"}, n.hosts(svc))
	})
}

func TestLinkBatch_ReplacesOnlyCopiesOfItsOwnUser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startLinkNode(t)
		n.cfg.Published = n.router.Store(true).Published
		require.NoError(t, n.guard.AddUser(t.Context(), "publisher", "", "shop"))
		token, err := n.guard.AddSecret(t.Context(), "publisher")
		require.NoError(t, err)
		svc := naming.ServiceKey{Namespace: "shop", Group: "g", Name: "s"}
		batch := func(header map[string]string, instances string) {
			const body = `{"namespace":"shop","groupName":"g","serviceName":"s","type":"batchRegisterInstance","instances":[`
			code, _ := n.join(t).with(t, header, wire.TypeBatchInstance, body+instances+"]}")
			require.Zero(t, code)
		}
		batch(n.login, `{"ip":"127.0.0.1","port":80,"instanceId":"a#copy"}`)
		earlier := n.registry.Publishers(svc)[0].Client

		batch(map[string]string{"accessToken": token, copies.ReplacesHeader: earlier}, "")
		require.Equal(t, []string{"127.0.0.1"}, n.hosts(svc))
		batch(map[string]string{"accessToken": n.login["accessToken"], copies.ReplacesHeader: earlier}, "")
		require.Empty(t, n.hosts(svc))
	})
}

// Coverage makes other links withdraw copies, and identifies its services only by hashes.
func TestLinkCoverage_IsPassedOnOnlyWithPermissionForTheWholeNamespace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startLinkNode(t)
		n.cfg.Links = links.NewBoard(fanout.New("n1", nil))
		require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "cart", "shop:*:naming/cart", "rw"))
		require.NoError(t, n.guard.AddUser(t.Context(), "cart", "", "cart"))
		token, err := n.guard.AddSecret(t.Context(), "cart")
		require.NoError(t, err)
		passedOn := func(login map[string]string) []copies.Coverage {
			code, _ := n.join(t).with(t, login, copies.CoverageRequest, `{"namespace":"shop","current":{"1":2}}`)
			require.Zero(t, code)
			return n.cfg.Links.Exchange(t.Context(), "other", copies.Coverage{Namespace: "shop", Others: []uint64{1}}).By
		}
		require.Empty(t, passedOn(map[string]string{"accessToken": token}))
		require.Len(t, passedOn(n.login), 1)
	})
}

func TestLinkReport_Silence_IsAWarningOnlyAfterAnAcceptedReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startLinkNode(t)
		n.link(t, `"rollcall.problems":false`)
		c := n.link(t, `"rollcall.problems":true`)
		require.Equal(t, api.SeverityNotice, problemtest.Await(t, n.status, "link-silent").Severity)
		require.Zero(t, n.report(t, c, "shop", ""))
		time.Sleep(29 * time.Second)
		require.Empty(t, problemtest.Find(n.status(), "link-silent"))
		require.Equal(t, api.SeverityWarning, problemtest.Await(t, n.status, "link-silent").Severity)
		require.Zero(t, n.report(t, c, "shop", ""))
		problemtest.AwaitEnd(t, n.status, "link-silent")
	})
}
