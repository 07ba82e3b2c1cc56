package adminapi

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/server/internal/frontend/web"
)

// team is a node on which the role ops approves changes in the namespace shop, which has a.yaml.
type team struct{ *node }

func newTeam(t *testing.T) team {
	t.Helper()
	n := team{guarded(t)}
	n.addNamespaces(t, "shop")
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "ops", "shop:*:*", "r"))
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "lead", "", "shop", "ops"))
	n.as(t, "shop", "PATCH config?namespace=shop&dataId=a.yaml", `{"content":"a: 1\n","description":"first"}`)
	n.as(t, "admin", "PATCH namespaces?namespace=shop", `{"approvers":"ops"}`)
	return n
}

// try sends "METHOD path?query" with a new token of a user.
func (n team) try(t *testing.T, user, request, body string) response {
	t.Helper()
	method, target, _ := strings.Cut(request, " ")
	return n.send(t, method+" "+prefix+target, n.login(t, user), web.JSON, body)
}

func (n team) as(t *testing.T, user, request, body string) string {
	t.Helper()
	r := n.try(t, user, request, body)
	require.Contains(t, []int{http.StatusOK, http.StatusNoContent}, r.status, r.body)
	return r.body
}

func parsed[T any](t *testing.T, body string) (out T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(body), &out))
	return out
}

func (n team) propose(t *testing.T, user, request, body string) string {
	t.Helper()
	id := parsed[api.ConfigChanged](t, n.as(t, user, request, body)).Proposal
	require.NotEmpty(t, id)
	return id
}

const changeOfA = `{"content":"a: 2\n","note":"why","propose":true}`

func TestApprovalSetting_RefusesMistakesAndChangesNothing(t *testing.T) {
	n := newTeam(t)
	for body, words := range map[string]string{
		`{"approvers":"opps"}`:                    `approvers is "opps": there is no such role`,
		`{"approvalExcept":"A,*"}`:                `approvalExcept has "*"`,
		`{"approvers":"","approvalExcept":"A,B"}`: "need no approval",
	} {
		n.try(t, "admin", "PATCH namespaces?namespace=shop", body).requireError(t, http.StatusBadRequest, api.CodeInvalid, words)
	}
	n.try(t, "admin", "POST namespaces?namespace=prod", `{"approvers":"opps"}`).requireError(t, http.StatusBadRequest, api.CodeInvalid, "no such role")
	n.try(t, "admin", "PATCH namespaces?namespace=prod", `{"approvers":"ops"}`).requireError(t, http.StatusNotFound, api.CodeNotFound, "no namespace prod")
	team{start(t)}.send(t, "PATCH "+prefix+"namespaces?namespace=public", nil, web.JSON, `{"approvers":"writer"}`).
		requireError(t, http.StatusConflict, api.CodeConflict, "approval needs accounts")

	set := parsed[api.Namespace](t, n.as(t, "admin", "PATCH namespaces?namespace=shop", `{"approvalExcept":"B, A,B"}`))
	require.Equal(t, []string{"ops", "A,B"}, []string{set.Approvers, set.ApprovalExcept})
	n.as(t, "admin", "POST namespaces?namespace=prod", `{"approvers":"ops"}`)
	id := n.propose(t, "admin", "PATCH config?namespace=prod&dataId=a.yaml", changeOfA)
	n.try(t, "admin", "DELETE namespaces?namespace=prod", "").requireError(t, http.StatusConflict, api.CodeConflict, "open proposals: 1")
	n.as(t, "admin", "POST proposal/reject?id="+id, "{}")
	n.as(t, "admin", "DELETE namespaces?namespace=prod", "")
	require.Equal(t, []string{"shop"}, n.backend.Proposals.Namespaces())

	// The node failed between the two writes of a deletion.
	n.as(t, "admin", "POST namespaces?namespace=prod", `{"approvers":"ops"}`)
	require.NoError(t, n.backend.Registry.DeleteNamespace(t.Context(), n.backend.Router.Direct(), "prod"))
	n.as(t, "admin", "DELETE namespaces?namespace=prod", "")
	require.Equal(t, []string{"shop"}, n.backend.Proposals.Namespaces())
}

func TestApprovalSetting_FailsAfterTheNamespaceIsCreated_SaysSo(t *testing.T) {
	n := newTeam(t)
	header := n.login(t, "admin")
	n.persistent.Interrupt(func() { n.persistent.Interrupt(func() { n.persistent.Fail(consistency.ErrNotReady) }) })
	n.send(t, "POST "+prefix+"namespaces?namespace=prod", header, web.JSON, `{"approvers":"ops"}`).
		requireError(t, http.StatusServiceUnavailable, api.CodeUnavailable, "namespace prod was created, but turning on approval failed")
}

func TestProposal_NeedsAnotherAccountWithTheRole(t *testing.T) {
	n := newTeam(t)
	const path = "PATCH config?namespace=shop&dataId=a.yaml"
	n.try(t, "admin", path, `{"content":"a: 2\n"}`).requireError(t, http.StatusBadRequest, api.CodeApprovalRequired, "--propose")
	n.try(t, "shop", path, `{"content":"a: 2\n","propose":true}`).requireError(t, http.StatusBadRequest, api.CodeInvalid, "needs a note")
	preview := parsed[api.ConfigChanged](t, n.as(t, "shop", path, `{"content":"a: 2\n","note":"why","propose":true,"dryRun":true}`))
	require.True(t, preview.ApprovalRequired)
	require.Empty(t, preview.Proposal)

	own, other := n.propose(t, "lead", path, changeOfA), n.propose(t, "shop", path, changeOfA)
	waiting := parsed[api.List[api.Proposal]](t, n.as(t, "lead", "GET proposals?namespace=*&waiting=true", ""))
	require.Len(t, waiting.Items, 1)
	require.Equal(t, other, waiting.Items[0].ID)
	n.try(t, "lead", "POST proposal/approve?id="+own, "{}").requireError(t, http.StatusForbidden, api.CodeForbidden, "you are the author")
	n.try(t, "admin", "POST proposal/approve?id="+own, "{}").requireError(t, http.StatusForbidden, api.CodeForbidden, "role ops")
	n.try(t, "shop", "POST proposal/reject?id="+own, "{}").requireError(t, http.StatusForbidden, api.CodeForbidden, "only its author")
	require.NoError(t, n.backend.Accounts.Revoke(t.Context(), n.backend.Router.Direct(), "lead", "ops"))
	n.try(t, "lead", "POST proposal/approve?id="+other, "{}").requireError(t, http.StatusForbidden, api.CodeForbidden, "role ops")
	n.as(t, "admin", "POST proposal/reject?id="+other, `{"reason":"nobody is left"}`)
}

func TestProposals_AreSelectedByConfiguration(t *testing.T) {
	n := newTeam(t)
	ids := make(map[string]string)
	for _, name := range []string{"dataId=a.yaml", "dataId=b.yaml", "dataId=a.yaml&group=PAY"} {
		ids[name] = n.propose(t, "shop", "PATCH config?namespace=shop&"+name, changeOfA)
	}
	for name, id := range ids {
		list := parsed[api.List[api.Proposal]](t, n.as(t, "lead", "GET proposals?namespace=shop&"+name, ""))
		require.Len(t, list.Items, 1, name)
		require.Equal(t, id, list.Items[0].ID, name)
	}
}

func TestProposal_ShowsContentsOnlyToReaders(t *testing.T) {
	n := newTeam(t)
	require.NoError(t, n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "blind", "shop:*:*", "w"))
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "blind", "", "blind"))
	id := n.propose(t, "blind", "DELETE config?namespace=shop&dataId=a.yaml&propose=true&note=why", "")
	require.NotContains(t, n.as(t, "blind", "GET proposal?contents=true&id="+id, ""), "a: 1")
	require.Contains(t, n.as(t, "reader", "GET proposal?id="+id, ""), "-a: 1")
	n.try(t, "nobody", "GET proposal?id="+id, "").requireError(t, http.StatusForbidden, api.CodeForbidden, "may not read")
	require.NotContains(t, n.as(t, "nobody", "GET proposals?namespace=*", ""), id)
}

func TestProposal_ReviewsAndPublishesAGrayRelease(t *testing.T) {
	n := newTeam(t)
	decide := func(id string) api.ProposedChange {
		change := parsed[api.ProposalReview](t, n.as(t, "lead", "GET proposal?id="+id, "")).Changes.Items[0]
		n.as(t, "lead", "POST proposal/approve?id="+id, "{}")
		return change
	}
	var change api.ProposedChange
	for _, addresses := range []string{"10.0.0.7", "10.0.0.0/8"} { // the second has the same content for further clients
		previous := change.Rule
		change = decide(n.propose(t, "shop", "PUT config/release?namespace=shop&dataId=a.yaml",
			`{"rule":{"addresses":"`+addresses+`"},"content":"a: 2\n","note":"why","propose":true}`))
		require.Equal(t, []api.ConfigRule{previous, {Addresses: addresses}}, []api.ConfigRule{change.PreviousRule, change.Rule})
		require.Contains(t, change.Diff.Content, "-a: 1\n+a: 2\n")
		require.Empty(t, change.Diff.Attributes)
	}

	change = decide(n.propose(t, "shop", "POST config/release/promote?namespace=shop&dataId=a.yaml&propose=true&note=all", ""))
	require.Equal(t, []any{"promoted", int64(1)}, []any{change.Action, change.Seen})
	live := parsed[api.Config](t, n.as(t, "reader", "GET config?namespace=shop&dataId=a.yaml", ""))
	require.Equal(t, []any{"a: 2\n", "first", "shop", "lead"}, []any{live.Content, live.Description, live.User, live.Approval.Approver})
	require.Empty(t, live.Releases)
}

func TestUndo_BecomesAProposalOnlyIfItIsNoRollback(t *testing.T) {
	n := newTeam(t)
	approved := func(request string) (batch string) {
		id := n.propose(t, "admin", request+"&propose=true&note=why", "")
		return parsed[api.Proposal](t, n.as(t, "lead", "POST proposal/approve?id="+id, "{}")).Batch
	}
	n.as(t, "shop", "POST configs/undo?batch="+approved("DELETE configs?namespace=shop&configs=DEFAULT_GROUP/a.yaml"), "")

	undo := "POST configs/undo?batch=" + approved("POST configs/clone?namespace=shop&to=shop&configs=DEFAULT_GROUP/a.yaml&as=DEFAULT_GROUP/b.yaml")
	n.try(t, "shop", undo, "").requireError(t, http.StatusBadRequest, api.CodeApprovalRequired, "nothing was written")
	approved(undo)
	require.Equal(t, 1, n.backend.Configs.Counts()["shop"])
}
