package webhook

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/raftstore"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/proposal"
	"rollcall/server/internal/monitor/overview"
)

const withConsole = "console-url: https://rollcall.test/console/"

// proposalEntry returns an entry for a proposal of dev in prod. fields are further members of its JSON object.
func proposalEntry(id, actor, action, fields string) *raftstore.AuditLine {
	return &raftstore.AuditLine{
		Collection: proposal.Collection, Name: "prod/" + id, User: actor, Action: action,
		After: []byte(`{"author":"dev","approvers":"ops","dataId":"shop.yaml",` + fields + `}`),
	}
}

func approvedEntry(id, approver string, emergency bool) *raftstore.AuditLine {
	return &raftstore.AuditLine{
		Collection: appconfig.Collection, Name: "prod/DEFAULT_GROUP/shop.yaml", User: approver, Action: "changed",
		After: fmt.Appendf(nil, `{"md5":"CHECKSUM","version":2,"note":"larger pool","proposal":%q,"author":"dev","emergency":%t}`, id, emergency),
	}
}

func TestProposals_AreAnnouncedInEachChat_WithALinkToEachReview(t *testing.T) {
	t.Parallel()
	const header, reviews = "Rollcall, cluster production (times in UTC)\n", "\nhttps://rollcall.test/console/#/proposals/"
	for _, kind := range chats() {
		withCluster(t, kind, withConsole, func(t *testing.T, f *fixture) {
			f.add(proposalEntry("aaaaaaaa", "dev", "proposed", `"changes":5,"note":"larger\n<!channel>"`))
			pass(2 * chatPause)
			require.Equal(t, []string{header + "00:00:02 dev proposed aaaaaaaa (shop.yaml and 4 more in namespace prod) " +
				"for approval by ops: larger ‹!channel›" + reviews + "aaaaaaaa"}, f.take(), kind)

			f.add(proposalEntry("aaaaaaaa", "lead", "approved", `"changes":1`))
			f.add(proposalEntry("bbbbbbbb", "lead", "rejected", `"changes":1,"reason":"too large"`))
			f.add(proposalEntry("cccccccc", "dev", "withdrawn", `"changes":1`))
			f.add(proposalEntry("dddddddd", "dev", "approved", `"changes":1,"emergency":"the shop is down"`))
			f.add(approvedEntry("aaaaaaaa", "lead", false))
			f.add(approvedEntry("dddddddd", "dev", true))
			pass(2 * chatPause)
			got := f.take()
			require.Len(t, got, 1)
			require.Equal(t, header+
				"00:00:12 lead approved the proposal aaaaaaaa of dev (shop.yaml in namespace prod)\n"+
				"00:00:12 lead rejected the proposal bbbbbbbb of dev (shop.yaml in namespace prod): too large\n"+
				"00:00:12 dev withdrew the proposal cccccccc (shop.yaml in namespace prod)\n"+
				"00:00:12 dev approved their own proposal dddddddd in an EMERGENCY (shop.yaml in namespace prod): the shop is down\n"+
				"00:00:12 dev published shop.yaml in namespace prod, version 2, approved by lead: larger pool\n"+
				"00:00:12 dev published shop.yaml in namespace prod, version 2, approved by dev in an EMERGENCY: larger pool"+
				reviews+"aaaaaaaa"+reviews+"bbbbbbbb"+reviews+"cccccccc"+reviews+"dddddddd"+
				"\nhttps://rollcall.test/console/#/configuration?group=DEFAULT_GROUP&id=shop.yaml&ns=prod",
				strings.ReplaceAll(got[0], "&amp;", "&"), kind)
		})
	}
}

func TestProposals_HaveTheirOwnEvent_AndTheirFields(t *testing.T) {
	t.Parallel()
	const ofProposal = `"namespace":"prod","dataId":"shop.yaml","proposal":"aaaaaaaa","author":"dev","approvers":"ops","changes":2,` +
		`"actor":"dev","url":"https://rollcall.test/console/#/proposals/aaaaaaaa"`
	fields := map[string]string{
		typeProposed: `{"action":"proposed","note":"larger pool",` + ofProposal + `}`,
		typeDecided:  `{"action":"approved","emergency":true,"reason":"down",` + ofProposal + `}`,
		typeConfig:   `{"actor":"lead","author":"dev","proposal":"bbbbbbbb"}`,
	}
	for settings, want := range map[string][]string{
		"":                   {typeProposed, typeDecided, typeConfig},
		"events: [proposal]": {typeProposed, typeDecided},
		"events: [config]":   {typeConfig},
		"events: [operator]": nil,
		"namespaces: [test]": nil,
	} {
		withCluster(t, standard, withConsole+"\n  "+settings, func(t *testing.T, f *fixture) {
			f.add(proposalEntry("aaaaaaaa", "dev", "proposed", `"changes":2,"note":"larger pool"`))
			f.add(proposalEntry("aaaaaaaa", "dev", "approved", `"changes":2,"emergency":"down"`))
			f.add(approvedEntry("bbbbbbbb", "lead", false))
			pass(2 * pollInterval)
			var types []string
			for _, body := range f.take() {
				kind := gjson.Get(body, "type").String()
				types = append(types, kind)
				for name, value := range gjson.Parse(fields[kind]).Map() {
					require.Equal(t, value.Raw, gjson.Get(body, "data."+name).Raw, "%s in %s", name, body)
				}
			}
			require.Equal(t, want, types, settings)
		})
	}
}

func TestProposals_ComeBeforeChanges_AndNoneLosesItsID(t *testing.T) {
	t.Parallel()
	const count = 2*maxProposalsPerMessage + 5
	for _, outages := range []int{0, 200} {
		withCluster(t, "wecom", withConsole, func(t *testing.T, f *fixture) {
			var problems []overview.Listed
			for n := range outages {
				problems = append(problems, outageOf(fmt.Sprint("service-", n)))
			}
			f.refuse(503, "")
			f.show(70*time.Second, problems...)
			for n := range 200 {
				f.add(publication(fmt.Sprint("public/DEFAULT_GROUP/", n), strings.Repeat("好", 100)))
			}
			for n := range count {
				f.add(proposalEntry(fmt.Sprintf("id%06d", n), "dev", "approved", `"emergency":"`+strings.Repeat("好", 200)+`"`))
			}
			f.refuse(0, "")
			pass(2 * time.Minute)
			got := f.take()
			for _, text := range got {
				require.LessOrEqual(t, len(text), maxMessageBytes)
			}
			if outages > 0 { // their names fill two messages
				got = got[2:]
			}
			require.Len(t, got, 3)
			for n := range count {
				require.Regexp(t, fmt.Sprintf("id%06d( approved)? in an EMERGENCY", n), got[n/maxProposalsPerMessage])
			}
			require.Contains(t, got[0], "\nand 200 more changes")
			require.Equal(t, outages == 0, strings.Contains(got[0], "#/proposals/id000000"), got[0])
		})
	}
}

func TestProposals_KeepTheirID_IfDingTalkRefusesTheNote(t *testing.T) {
	t.Parallel()
	withCluster(t, "dingtalk", "", func(t *testing.T, f *fixture) {
		f.refuse(200, `{"errcode":430101}`)
		f.add(proposalEntry("aaaaaaaa", "dev", "proposed", `"note":"refused"`))
		pass(chatPause)
		f.refuse(0, "")
		pass(2 * firstRetry)
		require.Equal(t, []string{"Rollcall, cluster production (times in UTC)\nand 1 more notice of proposals: aaaaaaaa proposed"}, f.take())
	})
}
