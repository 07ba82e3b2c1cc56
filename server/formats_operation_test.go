package server

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/simulation"
)

// fixtureOperation is what the fixtures since release 0.5.0 record about approval, mutes and webhooks.
type fixtureOperation struct {
	Approver  string                   `json:"approver"`  // a token
	Proposals map[string]string        `json:"proposals"` // the ID, by kind
	Approvers map[string]api.Namespace `json:"approvers"` // only the settings of approval
	Muted     map[string]time.Time     `json:"muted"`     // the end, by "CODE" or "CODE SUBJECT"
	Webhooks  map[string]api.Webhook   `json:"webhooks"`  // only the last success or the start of the failure
}

// refuseDeliveries points the webhooks of an unpacked fixture at a receiver that fails, so that their recorded times stay.
func refuseDeliveries(t *testing.T, dir string) {
	t.Helper()
	receiver := simulation.Serve(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	for _, name := range []string{"program-url", "stuck-url"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(receiver), 0o600))
	}
}

func (o fixtureOperation) checkApprovers(t *testing.T, n *Node) {
	t.Helper()
	if o.Approvers == nil {
		return
	}
	namespaces, err := operatorOf(t, n).All(t.Context(), endpoint.ListNamespaces, api.Page{})
	require.NoError(t, err)
	got := make(map[string]api.Namespace)
	for _, namespace := range namespaces.Items {
		got[namespace.ID] = api.Namespace{Approvers: namespace.Approvers, ApprovalExcept: namespace.ApprovalExcept}
	}
	require.Equal(t, o.Approvers, got)
}

func (o fixtureOperation) checkMutes(t *testing.T, n *Node, restored bool) {
	t.Helper()
	for key, end := range o.Muted {
		code, subject, _ := strings.Cut(key, " ")
		if restored && code == "webhook-failing" { // a backup has no state of deliveries
			continue
		}
		if key == "unhealthy cache" { // the step of the changelog; otherwise its check makes the problem "protected"
			unprotect(t, n, "namespace=shop&group=G1&service=cache")
		}
		admin := operatorOf(t, n)
		muted := func(p api.Problem) bool {
			return string(p.Code) == code && p.MutedUntil.Equal(end) && (subject == "" || subject == p.Service || subject == p.Subject)
		}
		wait(t, func() bool {
			overview, err := admin.Call(t.Context(), endpoint.GetOverview, nil, nil)
			return err == nil && slices.ContainsFunc(overview.Notices, muted)
		})
	}
}

func (o fixtureOperation) checkWebhooks(t *testing.T, n *Node) {
	t.Helper()
	if o.Webhooks == nil {
		return
	}
	token := OperatorToken(n.cfg.DataDir, n.HTTPAddr())
	_, _, body := auditCall(t, n, "GET /rollcall/v1/webhooks", "", "Authorization", "Bearer "+token)
	var webhooks api.List[api.Webhook]
	require.NoError(t, json.Unmarshal([]byte(body), &webhooks), body)
	require.Len(t, webhooks.Items, len(o.Webhooks), body)
	for _, got := range webhooks.Items {
		if want := o.Webhooks[got.Name]; want.FailingSince.IsZero() {
			require.WithinDuration(t, want.LastSuccess, got.LastSuccess, 0, body)
		} else {
			require.WithinDuration(t, want.FailingSince, got.FailingSince, 0, body)
		}
	}
}
