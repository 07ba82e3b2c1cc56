package webhook

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/naming/namingpb"
	"rollcall/raftstore"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/overview"
)

func serviceKey(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: name}
}

// outageOf returns a problem that n2 reports.
func outageOf(service string) overview.Listed { return incidentOf(service, api.ProblemNoInstances) }

func incidentOf(service string, code api.ProblemCode) overview.Listed {
	text := message.About(serviceKey(service), message.New("node.read-only", "node", "n2", "detail", "CHECKSUM"))
	p := message.Problem(code, text, message.New("fix.undo-change", "version", 2, "config", "a.yaml", "command", "undo"))
	p.Namespace, p.Group, p.Service, p.Since = "public", naming.DefaultGroup, service, time.Now()
	p.ChangedBefore = &api.ChangedBefore{Items: []api.PrecedingChange{{Text: "a.yaml, version 2"}}}
	return overview.Listed{
		Key: service, Code: code, Namespace: "public", Alarming: true, Evidence: overview.Evidence{Nodes: []string{"n2"}, Size: 4},
		Describe: func(naming.Visibility) api.Problem { return p },
	}
}

// show sets the problems of the cluster, and lets some time pass.
func (f *fixture) show(d time.Duration, problems ...overview.Listed) {
	f.with(func() { f.listing.Problems = problems })
	pass(d)
}

func TestProblem_IsAnnouncedAfterAMinute_AndEndedOnlyByEvidence(t *testing.T) {
	t.Parallel()
	withCluster(t, "wecom", "console-url: https://rollcall.test/console/", func(t *testing.T, f *fixture) {
		const header, link = "Rollcall, cluster production (times in UTC)\n", "\nhttps://rollcall.test/console/#/service?group=DEFAULT_GROUP&name=orders&ns=public"
		notice := outageOf("quiet")
		notice.Alarming = false
		f.show(50*time.Second, outageOf("orders"), notice)
		f.show(228*time.Second, notice)
		require.Empty(t, f.take())

		f.show(80*time.Second, outageOf("orders"))
		require.Equal(t, []string{header + "00:05:40 warning no-instances: orders: n2 cannot write to its log\nchanged before: a.yaml, version 2" +
			"\nfix: to undo version 2 of a.yaml, run `undo`" + link}, f.take())
		f.add(&raftstore.AuditLine{Collection: consistency.CollectionBackups})
		f.elect()
		pass(2 * time.Minute)
		require.Contains(t, f.take()[0], "because a backup was restored by dev")
		f.with(func() { f.listing.Silent = []string{"n2"} })
		f.show(5 * time.Minute)
		require.Empty(t, f.take())

		f.with(func() { f.listing.Silent = []string{"n1"} })
		pass(history.Steady + 30*time.Second)
		require.Equal(t, []string{header + "00:15:00 a problem is over after 10m20s (4 in traffic). It was: orders: n2 cannot write to its log" + link}, f.take())
	})
}

func TestProblem_ThatPassesWhileTheReceiverIsDown_ArrivesInOrderWithItsReason(t *testing.T) {
	t.Parallel()
	withCluster(t, standard, "", func(t *testing.T, f *fixture) {
		f.refuse(503, "")
		f.publish("bad")
		f.show(2*time.Minute, outageOf("a"), outageOf("b"), outageOf("c"))
		f.publish("good")
		f.add(&raftstore.AuditLine{Collection: consistency.CollectionSettings, Service: namingpb.FromKey(serviceKey("b")), Action: history.ActionDismissed})
		muted := outageOf("c")
		muted.Muted, muted.Alarming = true, false
		pass(10 * time.Second)
		f.show(3*time.Minute, muted)
		f.refuse(0, "")
		f.elect()
		pass(2 * time.Minute)
		require.Equal(t, []string{
			"config.changed bad", "problem.started a", "problem.started b", "problem.started c", "config.changed good",
			"problem.ended c muted", "problem.ended b dismissed", "problem.ended a ended",
		}, f.summary())
	})
}

func TestProblem_OfThousandsOnlySomeAreAnnounced_AndBeforeChanges(t *testing.T) {
	t.Parallel()
	withCluster(t, "feishu", "", func(t *testing.T, f *fixture) {
		var all []overview.Listed
		for n := range 2000 {
			all = append(all, outageOf(fmt.Sprint("service-", n)))
		}
		f.refuse(503, "")
		for n := range 40 {
			f.publish(fmt.Sprint(n))
		}
		f.show(70*time.Second, all...)
		f.refuse(0, "")
		pass(time.Minute)
		messages := f.take()
		require.Regexp(t, `(?s)no-instances: service-0: .*\nalso warning no-instances: .*\n.rollcall status. has the fixes\nand \d\d more changes( by the same author)?$`, messages[0])
		for n := range maxAnnounced {
			require.Regexp(t, fmt.Sprintf(`service-%d\b`, n), fmt.Sprint(messages))
		}
		require.Len(t, f.sets["n2"].load("team").Problems, maxAnnounced+1)
		f.show(3 * time.Minute)
		require.Empty(t, f.sets["n2"].load("team").Problems)
	})
}

func TestIncident_IsUpdated_AndOverOnlyAfterARecovery(t *testing.T) {
	t.Parallel()
	withCluster(t, "slack", "", func(t *testing.T, f *fixture) {
		f.show(15*time.Second, incidentOf("orders", api.ProblemInstancesLost))
		require.Contains(t, f.take()[0], "warning instances-lost: orders")
		f.show(15*time.Second, outageOf("orders"))
		require.Contains(t, f.take()[0], "update, now no-instances: orders")
		for range 3 {
			f.show(30 * time.Second)
			f.show(30*time.Second, incidentOf("orders", api.ProblemInstancesRestarting))
			f.show(30*time.Second, outageOf("orders"))
		}
		require.Empty(t, f.take(), "a crash loop is one incident")
		f.with(func() { f.service.InTraffic = 1 })
		f.show(3 * time.Minute)
		require.Regexp(t, `is no longer reported after \S+ although the service has not recovered \(1 of 4 in traffic\)`, f.take()[0])
	})
}

func TestProblem_AMassOutageKeepsItsFix_BehindOtherNews(t *testing.T) {
	t.Parallel()
	withCluster(t, "slack", "", func(t *testing.T, f *fixture) {
		var all []overview.Listed
		for n := range 14 {
			all = append(all, incidentOf(fmt.Sprint("a", n), api.ProblemInstancesLost), outageOf(fmt.Sprint("b", n)))
		}
		f.refuse(503, "")
		f.show(70*time.Second, all...)
		f.refuse(0, "")
		pass(2 * time.Minute)
		require.Regexp(t, `no-instances: b0: .*\nchanged before: .*\nfix: `, fmt.Sprint(f.take()))
	})
}

func TestIncident_ShortOutagesAddUp(t *testing.T) {
	t.Parallel()
	withCluster(t, standard, "", func(t *testing.T, f *fixture) {
		for range 3 {
			f.show(40*time.Second, outageOf("orders"))
			f.show(15 * time.Second)
		}
		require.Equal(t, []string{"problem.started orders"}, f.summary())
	})
}

func TestProblem_KeepsItsText_IfDingTalkRefusesANote(t *testing.T) {
	t.Parallel()
	withCluster(t, "dingtalk", "", func(t *testing.T, f *fixture) {
		f.refuse(200, `{"errcode":430101}`)
		f.publish("a")
		f.show(chatPause, incidentOf("orders", api.ProblemInstancesLost))
		f.refuse(0, "")
		pass(2 * firstRetry)
		require.Regexp(t, `(?s)warning instances-lost: orders.*\nfix: .*\nand 1 more change$`, f.take()[0])
	})
}

func TestWebhook_WithAnImpossibleNamespace_StartsAndWarns(t *testing.T) {
	t.Parallel()
	for _, list := range []string{"[prod-*]", "[生产]", "[shop，prod]"} {
		withCluster(t, "slack", "namespaces: "+list, func(t *testing.T, f *fixture) {
			require.ErrorContains(t, Validate(f.sets["n1"].file), "line 3: team.namespaces has")
			require.Contains(t, problemtest.Await(t, f.status["n1"], "webhook-failing").Text, "cannot exist")
			results, err := f.sets["n1"].Test(t.Context(), "team")
			require.NoError(t, err)
			require.Contains(t, results[0].Error, "team.namespaces has")
		})
	}
}
