package webhook

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
	"rollcall/raftstore"
)

func chats() []string { return []string{"slack", "dingtalk", "feishu", "wecom", "teams"} }

func TestChat_ANoteStaysOneHarmlessLine(t *testing.T) {
	t.Parallel()
	for _, kind := range chats() {
		withCluster(t, kind, "", func(t *testing.T, f *fixture) {
			f.add(publication("prod/PAY/shop.yaml", "a\n12:00:00 <!channel> @all <at user_id=\"all\"> [x](y) {{DATE()}}"))
			pass(2 * chatPause)
			require.Equal(t, []string{"Rollcall, cluster production (times in UTC)\n" +
				"00:00:02 dev published shop.yaml (group PAY) in namespace prod, version 2: " +
				"a 12:00:00 ‹!channel› ＠all ‹at user_id=\"all\"› [x] (y) ｛｛DATE()}}"}, f.take(), kind)
		})
	}
}

func TestChat_LinesAndCountsCoverALargeChange_AcrossAnElection(t *testing.T) {
	t.Parallel()
	for _, kind := range chats() {
		withCluster(t, kind, "console-url: https://rollcall.test/console", func(t *testing.T, f *fixture) {
			for n := range 500 {
				f.add(publication(fmt.Sprint("public/DEFAULT_GROUP/", n), strings.Repeat("好", n%150)))
				if pass(200 * time.Millisecond); n == 250 {
					f.elect()
				}
			}
			pass(2 * chatPause)
			covered := 0
			for _, text := range f.take() {
				require.LessOrEqual(t, len(text), maxMessageBytes)
				covered += strings.Count(text, " dev published ")
				if m := regexp.MustCompile(`\nand (\d+) more change`).FindStringSubmatch(text); m != nil {
					more, _ := strconv.Atoi(m[1])
					covered += more
				}
			}
			require.Equal(t, 500, covered, kind)
			for n := 1; n < len(f.attempts); n++ {
				require.GreaterOrEqual(t, f.attempts[n].Sub(f.attempts[n-1]), chatPause)
			}
		})
	}
}

func TestSender_ARefusalFailsTheTest_AndTheMessageArrivesLater(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind       string
		status     int
		body, want string
	}{
		{"dingtalk", 200, `{"errcode":"310000","errmsg":"URLTOKEN"}`, "status 200, code 310000: check the secret"},
		{"wecom", 200, `{"errmsg":"ok"}`, "does not confirm"},
		{"feishu", 400, `{"code":9499}`, "status 400, code 9499"},
		{"slack", 200, "<html>URLTOKEN", "does not confirm"},
		{"slack", 404, "no_service", "status 404, no_service"},
		{"teams", 200, "Microsoft Teams endpoint returned HTTP error 429", "could not pass"},
		{standard, 302, "", "redirects are not followed"},
	} {
		withCluster(t, c.kind, "", func(t *testing.T, f *fixture) {
			f.refuse(c.status, c.body)
			f.publish("a")
			results, err := f.sets["n2"].Test(t.Context(), "team")
			require.NoError(t, err)
			require.Len(t, results, 2)
			require.Contains(t, results[0].Error, c.want)
			pass(3 * time.Minute)
			f.elect()
			pass(time.Minute)
			require.Empty(t, f.status["n1"]().Problems)
			pass(time.Minute)
			p, listed := problemtest.Await(t, f.status["n1"], "webhook-failing"), f.sets["n1"].List()[0]
			require.Contains(t, p.Text, c.want)
			require.Equal(t, 1, listed.Backlog)
			require.NotContains(t, fmt.Sprint(results, p, listed), "URLTOKEN")

			f.refuse(0, "")
			pass(lastRetry)
			require.Len(t, f.take(), 1)
			problemtest.AwaitEnd(t, f.status["n1"], "webhook-failing")
			require.Zero(t, f.sets["n1"].List()[0].Backlog)
		})
	}
}

func TestSender_BacksOff_AndObeysTheReceiver(t *testing.T) {
	t.Parallel()
	withCluster(t, standard, "", func(t *testing.T, f *fixture) {
		pauses := func(during time.Duration) (seconds []int) {
			f.with(func() { f.attempts = nil })
			pass(during)
			f.with(func() {
				for n := 1; n < len(f.attempts); n++ {
					seconds = append(seconds, int(f.attempts[n].Sub(f.attempts[n-1]).Seconds()))
				}
			})
			return seconds
		}
		f.refuse(500, "")
		f.publish("a")
		require.Equal(t, []int{5, 10, 20, 40, 80, 160, 320, 600, 600}, pauses(35*time.Minute))
		f.refuse(429, "", "Retry-After", "1200")
		require.Equal(t, []int{1200}, pauses(35*time.Minute))
		f.refuse(410, "")
		require.Empty(t, pauses(2*time.Hour))
		f.refuse(0, "")
		_, err := f.sets["n2"].Test(t.Context(), "team")
		require.NoError(t, err)
		pass(2 * chatPause)
		require.Equal(t, []string{"test", "test", "config.changed a"}, f.summary())
		f.publish("b")

		f.with(func() { f.respond = func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() } })
		f.elect()
		require.Equal(t, []int{20}, pauses(30*time.Second))
		require.Equal(t, "chat.test has not responded within 15s", f.sets["n1"].List()[0].LastError)
	})
}

func TestSender_ARefusedNoteDoesNotBlockDingTalk(t *testing.T) {
	t.Parallel()
	withCluster(t, "dingtalk", "", func(t *testing.T, f *fixture) {
		f.refuse(200, `{"errcode":430101}`)
		f.publish("a")
		pass(chatPause)
		f.refuse(0, "")
		pass(2 * firstRetry)
		require.Equal(t, []string{"Rollcall, cluster production (times in UTC)\nand 1 more change"}, f.take())
	})
}

func TestSender_SelectsEntries(t *testing.T) {
	t.Parallel()
	for settings, want := range map[string][]string{
		"":                 {"dev published a, version 2", "dev published b in namespace prod, version 2"},
		"namespaces: prod": {"dev published b in namespace prod, version 2"},
		"events: [operator]": {
			"dev changed the role shop", "dev created a token of app", "dev set the switch check to false", "dev reset the switch check",
			"dev changed the user anna (gets the role a, loses the role b, password)", "dev changed the namespace shop (production=true)",
			"dev changed the namespace a (approvers=ops)", "dev changed the namespace b (approvers=none)",
		},
	} {
		withCluster(t, standard, settings, func(t *testing.T, f *fixture) {
			f.publish("a")
			f.publish("com.shop.Orders:1.0::provider:shop")
			script := publication("prod/DEFAULT_GROUP/b", "")
			script.Routine = true
			f.add(script)
			f.add(&raftstore.AuditLine{Collection: "roles", Name: "shop", Action: "changed", After: []byte(`"CHECKSUM"`)})
			f.add(&raftstore.AuditLine{Collection: "secrets", Name: "CHECKSUM", Action: "created", After: []byte(`{"user":"app"}`)})
			f.add(&raftstore.AuditLine{Collection: "switches", Name: "check", Action: "created", After: []byte(`"false"`)})
			f.add(&raftstore.AuditLine{Collection: "switches", Name: "check", Action: "deleted", Before: []byte(`"false"`)})
			f.add(&raftstore.AuditLine{
				Collection: "users", Name: "anna", Action: "changed",
				Before: []byte(`{"roles":{"b":true}}`), After: []byte(`{"roles":{"a":true},"password":"CHECKSUM"}`),
			})
			f.add(&raftstore.AuditLine{Collection: "namespaces", Name: "shop", Action: "changed", After: []byte(`{"production":true}`)})
			for _, setting := range [][2]string{{"a", `{"approvers":"ops"}`}, {"b", `{"approvers":""}`}} {
				f.add(&raftstore.AuditLine{Collection: consistency.CollectionApproval, Name: setting[0], Action: "changed", After: []byte(setting[1])})
			}
			f.add(&raftstore.AuditLine{Collection: consistency.CollectionInstances, Action: "deleted", Routine: true})
			pass(2 * pollInterval)
			var texts []string
			for _, body := range f.take() {
				texts = append(texts, gjson.Get(body, "data.text").String())
			}
			require.Equal(t, want, texts, settings)
			writes := f.records.Writes()
			pass(time.Hour)
			require.Equal(t, writes, f.records.Writes(), "an idle webhook writes nothing")
		})
	}
}

func TestSender_ALossIsOneGap(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	future := func(l *raftstore.AuditLine) *raftstore.AuditLine {
		l.TimeMs = uint64(time.Now().Add(time.Hour).UnixMilli())
		return l
	}
	restore := func(f *fixture) {
		f.add(future(publication("public/DEFAULT_GROUP/from-the-backup", "")))
		f.add(future(&raftstore.AuditLine{Collection: consistency.CollectionBackups}))
		f.add(&raftstore.AuditLine{Collection: consistency.CollectionBackups})
	}
	for name, c := range map[string]struct {
		reason string
		lose   func(*fixture)
	}{
		"a day": {gapAge, func(*fixture) { pass(maxAge + time.Minute) }},
		"overflow": {gapOverflow, func(f *fixture) {
			for n := range raftstore.AuditLines + 20 {
				if f.add(&raftstore.AuditLine{Collection: "roles"}); n > raftstore.AuditLines {
					pass(pollInterval)
				}
			}
		}},
		"restore": {gapRestore, restore},
		"restore and election": {gapRestore, func(f *fixture) {
			restore(f)
			f.elect()
		}},
	} {
		withCluster(t, standard, "", func(t *testing.T, f *fixture) {
			f.refuse(500, "")
			f.publish("lost")
			pass(2 * pollInterval)
			c.lose(f)
			pass(2 * pollInterval)
			f.publish("next")
			f.refuse(0, "")
			f.elect()
			pass(time.Minute)
			require.Equal(t, []string{"gap " + c.reason, "config.changed next"}, f.summary(), name)
			pass(time.Hour)
			f.publish("later")
			pass(2 * pollInterval)
			require.Equal(t, []string{"config.changed later"}, f.summary(), name)
		})
	}
}

func TestSet_KeepsItsWebhooksAfterAMistake_AndReportsNodesThatDiffer(t *testing.T) {
	t.Parallel()
	withCluster(t, "slack", "", func(t *testing.T, f *fixture) {
		f.write("n1.yaml", "team:\n  type: slak")
		require.Error(t, f.sets["n1"].Reload())
		require.Contains(t, problemtest.Await(t, f.status["n1"], "reload-failed").Remedy, "line 2: team.type is")
		f.publish("a")
		pass(2 * chatPause)
		require.Len(t, f.take(), 1)

		f.write("n1.yaml", "# none")
		require.NoError(t, f.sets["n1"].Reload())
		f.publish("b")
		require.Contains(t, problemtest.Await(t, f.status["n2"], "webhooks-differ").Text, "missing on n1; one version on n2")
		require.Empty(t, f.take())
		results, err := f.sets["n1"].Test(t.Context(), "team")
		require.NoError(t, err)
		require.Equal(t, []api.WebhookResult{{Node: "n1", Error: "its --webhooks-file lacks this webhook"}, {Node: "n2"}}, results)
		require.Contains(t, f.take()[0], "this is a test of the webhook team from the node n2")
		_, err = f.sets["n1"].Test(t.Context(), "other")
		require.ErrorIs(t, err, ErrUnknown)

		f.write("n1.yaml", "team: {type: slack, url-file: "+f.dir+"/url}")
		require.NoError(t, f.sets["n1"].Reload())
		problemtest.AwaitEnd(t, f.status["n2"], "webhooks-differ")
		pass(2 * chatPause)
		require.Contains(t, f.take()[0], "dev published b")
	})
}
