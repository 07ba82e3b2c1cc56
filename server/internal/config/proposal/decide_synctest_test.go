package proposal

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

func TestApprove_RecordsAuthorAndApprover(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		id := n.propose(t, dev(), 1, "1")
		require.Empty(t, n.history(t, 0))
		n.approvers(t, "") // the proposal keeps its rules
		_, err := n.Approve(t.Context(), dev(), id, Approval{})
		requireError(t, err, api.CodeForbidden, "only members of the role ops")

		done := n.approve(t, id)
		require.Equal(t, int64(1), done.Changes.Items[0].Number)
		require.False(t, done.Repeated)
		done.Repeated = true
		require.Equal(t, done, n.approve(t, id), "a repetition writes nothing")
		v := n.history(t, 0)[0]
		require.Equal(t, []any{"dev", "why", api.Approval{Proposal: id, Approver: "lead"}}, []any{v.User, v.Note, v.Approval})
		_, err = n.Reject(t.Context(), deputy(), id, "")
		requireError(t, err, api.CodeConflict, "already approved by lead")
	})
}

func TestApprove_OfTheAuthorNeedsAnEmergency(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		id := n.propose(t, lead(), 1, "1")
		_, err := n.Approve(t.Context(), lead(), id, Approval{})
		requireError(t, err, api.CodeForbidden, "--emergency")
		_, err = n.Approve(t.Context(), lead(), id, Approval{Emergency: " \u200b\u3164"})
		requireError(t, err, api.CodeInvalid, "the reason is blank")
		_, err = n.Approve(t.Context(), deputy(), id, Approval{Emergency: "outage"})
		requireError(t, err, api.CodeInvalid, "leave out --emergency")
		_, err = n.Approve(t.Context(), lead(), id, Approval{Emergency: "outage"})
		require.NoError(t, err)
		require.Equal(t, "outage", n.history(t, 0)[0].Approval.Emergency)
	})
}

func TestApprove_ChecksEverythingBeforeTheDecision(t *testing.T) {
	partial := lead()
	partial.MayWrite = func(k naming.ServiceKey) bool { return k != key(1) }
	for words, prepare := range map[string]func(*testing.T, *node) Caller{
		"to write all configurations": func(*testing.T, *node) Caller { return partial },
		"may no longer write": func(t *testing.T, n *node) Caller {
			require.NoError(t, n.guard.EditUser(t.Context(), n.records.Direct(), "dev", access.UserEdit{Disabled: new(true)}))
			return lead()
		},
		"is outdated: g/c1 has changed": func(t *testing.T, n *node) Caller {
			n.approvers(t, "")
			_, err := n.configs.Set(t.Context(), key(1), appconfig.Config{Content: "x"}, appconfig.Write{Rule: appconfig.Rule{Tag: "t"}})
			require.NoError(t, err)
			return lead()
		},
		"the limit is " + strconv.Itoa(quota): func(t *testing.T, n *node) Caller {
			for i := 0; ; i++ {
				k := naming.ServiceKey{Namespace: "test", Group: "g", Name: strconv.Itoa(i)}
				if _, err := n.configs.Set(t.Context(), k, appconfig.Config{Content: noise(100 << 10)}, appconfig.Write{}); err != nil {
					return lead()
				}
			}
		},
	} {
		t.Run(words, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				id := n.propose(t, dev(), 2, noise(100<<10))
				_, err := n.Approve(t.Context(), prepare(t, n), id, Approval{})
				require.ErrorContains(t, err, words)
				require.Equal(t, api.ProposalOpen, n.review(t, id).State)
				require.Empty(t, n.history(t, 0))
			})
		})
	}
}

func TestApprove_ChecksTheSyntaxAgain(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		w := appconfig.Write{Note: "why", Propose: new(appconfig.Collector)}
		_, err := n.configs.Set(t.Context(), key(0), appconfig.Config{Content: "{", Type: "json"}, w)
		require.NoError(t, err)
		id, err := n.Propose(t.Context(), dev(), w)
		require.NoError(t, err)
		require.True(t, n.review(t, id).Changes.Items[0].Broken)
		require.NoError(t, n.configs.SetSyntaxMode(t.Context(), n.records.Direct(), "prod", appconfig.SyntaxRefuse))
		_, err = n.Approve(t.Context(), lead(), id, Approval{})
		require.ErrorAs(t, err, new(*appconfig.SyntaxError))
	})
}

func TestApprove_CompletesAfterACrashAtEachStep(t *testing.T) {
	const items = 5
	for writes := range 1 + items {
		bubble(t, func(t *testing.T, n *node) {
			id := n.propose(t, dev(), items, "1")
			n.records.failAfter(writes)
			_, err := n.Approve(t.Context(), deputy(), id, Approval{})
			require.ErrorIs(t, err, consistency.ErrClosed)
			n.records.intercept(nil)
			require.Equal(t, max(writes-1, 0), n.review(t, id).Written)
			if writes > 0 {
				require.ErrorContains(t, err, "approve it again")
				require.Contains(t, problemtest.Await(t, n.status, "proposal-incomplete").Text, strconv.Itoa(writes-1)+" of its 5")
			}

			require.Equal(t, items, n.approve(t, id).Written)
			for i := range items {
				history := n.history(t, i)
				require.Len(t, history, 1)
				require.Equal(t, items, history[0].Batch.Size)
			}
			problemtest.AwaitEnd(t, n.status, "proposal-incomplete")
		})
	}
}

// Each case lets one decision overtake the other between its read and its write.
func TestDecisions_NeverBothWin(t *testing.T) {
	for _, collection := range []string{Collection, appconfig.Collection} {
		t.Run("a rejection before the write to "+collection, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				id := n.propose(t, dev(), 1, "1")
				var rejected error
				n.records.once(collection, func() { _, rejected = n.Reject(t.Context(), deputy(), id, "no") })
				_, err := n.Approve(t.Context(), lead(), id, Approval{})
				require.NoError(t, rejected)
				requireError(t, err, api.CodeConflict, "rejected by deputy")
				require.Empty(t, n.history(t, 0))
			})
		})
	}
	for name, writes := range map[string]int{"an open proposal": 0, "an interrupted one": 1} {
		t.Run("an approval before the rejection of "+name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				id := n.propose(t, dev(), 1, "1")
				n.records.failAfter(writes)
				_, err := n.Approve(t.Context(), lead(), id, Approval{})
				require.Error(t, err)
				n.records.once(Collection, func() { n.approve(t, id) })
				_, err = n.Reject(t.Context(), dev(), id, "")
				requireError(t, err, api.CodeConflict, "already approved")
			})
		})
	}
}

func TestApprove_StopsAtAVersionThatArrivesAfterTheComparison(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		first, second := n.propose(t, dev(), 1, "1"), n.propose(t, dev(), 1, "2")
		n.records.once(Collection, func() { n.approve(t, second) })
		_, err := n.Approve(t.Context(), lead(), first, Approval{})
		requireError(t, err, api.CodeConflict, "outdated")
		require.Len(t, n.history(t, 0), 1)
		closed, err := n.Reject(t.Context(), dev(), first, "")
		require.NoError(t, err)
		require.Equal(t, api.ProposalRejected, closed.State)
	})
}

func TestStore_ReportsARoleWithoutMembers(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		require.NoError(t, n.guard.EditUser(t.Context(), n.records.Direct(), "lead", access.UserEdit{Disabled: new(true)}))
		require.Contains(t, problemtest.Await(t, n.status, "approvers-missing").Text, "in prod: the role ops")
		require.NoError(t, n.guard.Grant(t.Context(), n.records.Direct(), "dev", "ops"))
		problemtest.AwaitEnd(t, n.status, "approvers-missing")

		require.NoError(t, n.guard.AddRule(t.Context(), n.records.Direct(), "reviewers", "test:*:*", "rw"))
		require.NoError(t, n.guard.AddUser(t.Context(), "rita", "", "reviewers"))
		n.approvers(t, "reviewers")
		require.Contains(t, problemtest.Await(t, n.status, "approvers-missing").Text, "reviewers has no member who may write there")
		require.NoError(t, n.guard.AddRule(t.Context(), n.records.Direct(), "reviewers", "prod:g:*", "rw"))
		problemtest.AwaitEnd(t, n.status, "approvers-missing")
	})
}

func TestApprove_RefusesContentsWhoseKeyIsGone(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		id := n.propose(t, dev(), 1, "1")
		_, version, err := n.guard.DataKey()
		require.NoError(t, err)
		require.NoError(t, n.guard.SetDataKey(t.Context(), n.records.Direct(), make([]byte, 32), version))
		require.True(t, n.review(t, id).Changes.Items[0].Outdated)
		_, err = n.Approve(t.Context(), lead(), id, Approval{})
		requireError(t, err, api.CodeConflict, "propose the change again")
	})
}
