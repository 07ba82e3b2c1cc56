package appconfig_test

import (
	"encoding/json"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/clitest"
)

// team has the shells of an administrator, an author and an approver, in the namespace prod.
type team struct {
	admin, dev, lead clitest.Shell
	node             *clitest.Node
}

// startTeam starts a node on which prod needs approval, and has a.yaml in the versions 1 to 3.
func startTeam(t *testing.T) team {
	t.Helper()
	sh, node := clitest.Start(t)
	sh = sh.With("ROLLCALL_NAMESPACE", "prod")
	sh.OK("role", "allow", "ops", "rw", "prod:*:*")
	member := func(name, role string) clitest.Shell {
		return sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", name, "--role", role)))
	}
	sh.AddNamespaces("prod")
	for _, content := range []string{"a: 1\n", "a: 2\n", "a: 3\n"} {
		requireSet(t, sh, content, "a.yaml")
	}
	tm := team{sh, member("dev", "writer"), member("lead", "ops"), node}
	sh.Expect("namespace set prod --approvers ops --approval-except FREE", 0, "by a member of ops (except for FREE)")
	return tm
}

// propose runs "appconfig LINE" with --propose, and returns the ID.
func propose(sh clitest.Shell, content, line string) string {
	return strings.TrimSpace(outputOf(sh, content, line+" --propose --note why -o name"))
}

func TestProposal_IsPublishedOnlyByASecondPerson(t *testing.T) {
	t.Parallel()
	tm := startTeam(t)
	dev, lead := tm.dev.Input("a: 4\n"), tm.lead
	dev.Expect("appconfig set a.yaml --dry-run", 0, "note: changes in prod need approval")
	dev.Expect("appconfig diff a.yaml -", 3, "note: changes in prod need approval")
	require.NotContains(t, dev.Expect("appconfig diff a.yaml - --group FREE", 3, "+a: 4"), "approval")
	dev.Expect("appconfig set a.yaml --group FREE", 0, "as version 1")
	dev.Expect("appconfig set a.yaml --propose --note why --dry-run", 0, "would have proposed")
	dev.Expect("proposal list", 0, "no open proposal")
	shown := dev.Expect("appconfig set a.yaml --propose --note why", 0, ": 1 change. Nothing is published until a member of ops approves")
	id := strings.TrimSpace(lead.OK("proposal", "list", "-o", "name"))
	require.Contains(t, shown, "proposed "+id)
	require.Equal(t, "a: 3\n", outputOf(dev, "", "get a.yaml"))
	lead.Expect("__complete proposal approve "+id[:1], 0, id)
	lead.Expect("proposal get "+id, 0, "-a: 3\n+a: 4\n")
	dev.Expect("proposal approve "+id, 1, "")

	overtaken := propose(lead, "a: 5\n", "set a.yaml")
	lead.Expect("proposal approve "+overtaken, 1, "add --emergency REASON")
	lead.Expect("proposal approve "+id+" --wait", 0, "published a.yaml as version 4, proposed by dev, approved by lead\n")
	lead.Expect("proposal approve "+id, 0, "nothing was published now")
	lead.Expect("proposal get "+overtaken, 0, "propose the change again")
	lead.Expect("proposal approve "+overtaken+" --emergency down", 1, "")
	lead.Expect("proposal reject "+overtaken+" --note late", 0, "withdrew "+overtaken)

	urgent := propose(lead, "a: 5\n", "set a.yaml")
	lead.Expect("proposal approve "+urgent+" --emergency down", 0, "approved by lead (emergency: down)")
	require.Contains(t, dev.Expect("appconfig history a.yaml", 0, id+" by lead"), urgent+" by lead (emergency: down)")
	require.Empty(t, lead.OK("proposal", "list", "-o", "name"))
	lead.Expect("proposal list --all", 0, "withdrawn")
	require.Regexp(t, `proposal approved +`+id+` in prod`, tm.admin.OK("audit", "--kind", "proposal"))
	tm.admin.Expect("namespace list", 0, "ops (except for FREE)")
	tm.admin.Expect("namespace set prod --approvers admin", 0, "changed namespace prod: changes need approval by a member of ROLE_ADMIN")
	tm.admin.Expect("namespace set prod --approvers=", 0, "changed namespace prod: changes need no approval")
}

func TestPropose_EveryWriteIsRefusedOrProposed(t *testing.T) {
	t.Parallel()
	tm := startTeam(t)
	dir := configDir(t, "DEFAULT_GROUP/b.yaml", "b: 1\n", "DEFAULT_GROUP/c.yaml", "c: 1\n")
	versions := func() string { return outputOf(tm.dev, "", "list") + outputOf(tm.dev, "", "gray list") }
	for _, c := range []struct{ line, approved string }{
		{"rollback a.yaml --to 1", "published a.yaml as version 4"},
		{"rollback a.yaml --to 2", "published a.yaml as version 5"},
		{"gray set a.yaml --tag blue", "published gray release tag_blue of a.yaml as version 6"},
		{"gray promote a.yaml", "published a.yaml as version 7"},
		{"set d.yaml", "published d.yaml as version 1"},
		{"remove d.yaml", "removed d.yaml"},
		{"apply " + dir + " --prune", "3 changes, proposed by dev, approved by lead"},
		{"undo BATCH", "3 changes, proposed by dev, approved by lead"},
	} {
		line := strings.Replace(c.line, "BATCH", strings.TrimSpace(outputOf(tm.dev, "", "undo -o name")), 1)
		before := versions()
		refusal := tm.dev.Input("a: 9\n").OnTerminal().Expect("appconfig "+line, 1, "")
		require.Equal(t, "rollcall: changes in prod need approval. Add --propose and --note\n", refusal, line)
		id := propose(tm.dev, "a: 9\n", line)
		require.Equal(t, before, versions(), line)
		tm.lead.Expect("proposal approve "+id+" --wait", 0, c.approved)
	}
	tm.dev.Expect("appconfig apply "+dir+" --dry-run --force-conflicts", 0, "note: changes in prod need approval")
	same := configDir(t, "DEFAULT_GROUP/a.yaml", "a: 9\n")
	tm.dev.Expect("appconfig apply "+same+" --propose --note why", 0, "nothing was proposed")
	tm.dev.Input("a: 9\n").Expect("appconfig set a.yaml --propose --note why", 0, "nothing changed")
	require.Empty(t, propose(tm.dev, "a: 9\n", "set a.yaml"))
	require.Empty(t, propose(tm.dev, "", "apply --dry-run --force-conflicts "+dir))

	id := propose(tm.dev, "", "apply "+configDir(t, "DEFAULT_GROUP/a.yaml", "a: 10\n"))
	batch := clitest.JSON[api.ProposalReview](tm.lead, "proposal approve "+id).Batch
	tm.dev.Expect("appconfig undo --yes "+batch, 0, "1 changed") // a repair needs no approval
}

func TestPropose_MistakesCallNoServer(t *testing.T) {
	t.Parallel()
	sh := withoutServer(t)
	sh.Expect("appconfig set a --propose", 2, "needs --note")
	sh.Expect("appconfig edit a --propose --note why --wait", 2, "leave out --wait")
	sh.Expect("appconfig gray stop a --propose", 2, "--propose")
	sh.Expect("proposal approve a --emergency=", 2, "--emergency is empty")
}

func TestProposalGet_ShowsAllPagesAndHidesNothing(t *testing.T) {
	t.Parallel()
	const hidden, escaped = "\x1b[2J\r\u202e\u200b\u00a0\U000e0041", `\u001b[2J\r\u202e\u200b\u00a0\U000e0041`
	p := api.Proposal{
		ID: "k7m2qd4x", State: api.ProposalApproved, Author: "dev" + hidden, Note: "why" + hidden, Size: 5, Written: 3,
		Approved: &api.Decision{By: "lead", Reason: "down" + hidden},
	}
	pages := map[string]api.List[api.ProposedChange]{
		"": {Next: "b", Items: []api.ProposedChange{{
			Release: "beta", Rule: api.ConfigRule{Addresses: "127.0.0.2"}, PreviousRule: api.ConfigRule{Addresses: "127.0.0.1"},
			Listeners: new(2), Broken: true,
			Diff: &api.ConfigDiff{Content: "+\ta" + hidden + "\n", Attributes: []api.AttributeChange{{Name: "desc", To: "x\u200b"}}},
		}}},
		"b": {Items: []api.ProposedChange{{Encrypted: true, Diff: &api.ConfigDiff{}}, {}}},
	}
	sh := clitest.New(t).With("ROLLCALL_SERVER", clitest.MockNode(t, func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(api.ProposalReview{Proposal: p, Changes: pages[r.FormValue("after")]})
	}))
	shown := sh.OK("proposal", "get", p.ID)
	for _, want := range []string{
		"approved, 3 of 5 written", "approve k7m2qd4x writes the rest", "dev" + escaped, "why" + escaped, "down" + escaped,
		"\n+\ta" + escaped + "\n", `to "x\u200b"`, "from the addresses 127.0.0.1 to the addresses 127.0.0.2", "2 listeners",
		"syntax error", "cannot be reviewed", "you may not read",
	} {
		require.Contains(t, shown, want)
	}
}

func TestImport_EndsAtAChangeThatNeedsApproval(t *testing.T) {
	t.Parallel()
	tm := startTeam(t)
	from, source := startSource(t)
	requireSet(t, from, "b: 1", "b.yaml", "-n", "prod", "--create-namespace")
	const refusal = "b.yaml in group DEFAULT_GROUP: refused, because changes in its namespace need approval: turn approval off"
	for _, flag := range []string{"", "--dry-run", "--follow"} {
		require.Contains(t, tm.admin.Expect("appconfig import "+source+" "+flag, 1, refusal), " 0 of 1 configurations")
	}

	tm.admin.OK("namespace", "set", "prod", "--approvers=")
	following := tm.admin.Start("appconfig", "import", source, "--follow")
	clitest.Eventually(t, func() bool { return strings.Contains(following.Out(), "copied 1 of 1") })
	tm.admin.OK("namespace", "set", "prod", "--approvers", "ops")
	requireSet(t, from, "b: 2", "b.yaml", "-n", "prod")
	require.ErrorContains(t, following.Wait().Err, "changes are no longer copied: "+refusal)
}

func TestSDK_UnderApproval_GetsTheReasonOfTheRefusal(t *testing.T) {
	t.Parallel()
	n, cfg := startTeam(t).node, client.DefaultConfig()
	cfg.Servers, cfg.Token, cfg.Namespace = []string{n.HTTPAddr()}, n.Token, "prod"
	cfg.CallTimeout, cfg.ConnectTimeout, cfg.ConnectWait = clitest.Deadline, clitest.Deadline, clitest.Deadline
	cfg.GRPCOffset = int(netip.MustParseAddrPort(n.GRPCAddr()).Port()) - int(netip.MustParseAddrPort(n.HTTPAddr()).Port())
	for _, cfg.Mode = range []client.Mode{client.ModeGRPC, client.ModeHTTP} {
		c, err := client.New(t.Context(), cfg)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		key := client.ConfigKey{DataID: "a.yaml"}
		require.ErrorContains(t, c.PublishConfig(t.Context(), client.AppConfig{Key: key, Content: "a: 4\n"}), "need approval")
		require.ErrorContains(t, c.RemoveConfig(t.Context(), key), "need approval")
	}
}

func TestProposal_IsInTheAuditOfOperatorsWhoMayReadItsNamespace(t *testing.T) {
	t.Parallel()
	tm := startTeam(t)
	id := propose(tm.dev, "a: 4\n", "set a.yaml")
	monitor := tm.admin.With("ROLLCALL_TOKEN", strings.TrimSpace(tm.admin.OK("token", "add", "watcher", "--role", "monitor")))
	require.Contains(t, monitor.OK("audit", "--kind", "proposal"), id)
}

func TestProposal_RestorePreviewShowsWhatBecomesUnprotected(t *testing.T) {
	t.Parallel()
	tm := startTeam(t)
	file := filepath.Join(t.TempDir(), "backup")
	id := propose(tm.dev, "a: 4\n", "set a.yaml")
	tm.admin.OK("snapshot", "save", file)
	tm.lead.OK("proposal", "reject", id, "--note", "dangerous")
	tm.admin.OK("namespace", "set", "prod", "--approvers", "operator", "--approval-except", "OTHER")
	tm.admin.OK("namespace", "add", "pay", "--approvers", "ops")
	out := tm.admin.Expect("snapshot restore "+file+" --dry-run", 0, "proposal "+id+"; brings back the open proposal\n")
	require.Contains(t, out, "namespace pay; changes approval; brings back changes without approval\n")
	require.Contains(t, out, "namespace prod; changes approval; brings back approval by ops, changes without approval in FREE\n")
}
