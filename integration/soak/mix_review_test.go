package soak

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/integration"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// reviewed is the namespace that needs approval.
const reviewed = "reviewed"

// webhooksFile starts a receiver for two webhooks. One gets everything. The other gets only the namespace with
// approval, so that a round need not wait for the backlog of the warm-up.
func (c *cluster) webhooksFile(t *testing.T) string {
	t.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var message struct {
			Type string
			Data struct{ Action, Proposal string }
		}
		if r.URL.Path == "/reviews" && json.NewDecoder(r.Body).Decode(&message) == nil && message.Type == "proposal.decided" {
			c.decided.set(message.Data.Action + " " + message.Data.Proposal)
		}
	}))
	t.Cleanup(receiver.Close)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"all": receiver.URL + "/all", "reviews": receiver.URL + "/reviews",
		"secret": "whsec_" + base64.StdEncoding.EncodeToString(make([]byte, 32)),
		"webhooks.yaml": fmt.Sprintf(`
all: {type: standard, url-file: %[1]s/all, secret-file: %[1]s/secret, events: [config, proposal, problem, operator]}
reviews: {type: standard, url-file: %[1]s/reviews, secret-file: %[1]s/secret, namespaces: [%s]}
`, dir, reviewed),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return filepath.Join(dir, "webhooks.yaml")
}

// review proposes a change, has another user approve it, and waits for the webhook.
func (c *cluster) review(ctx context.Context) error {
	if !c.reviewing.TryLock() {
		return errors.New("the previous proposal is still open, and would make this one outdated")
	}
	defer c.reviewing.Unlock()
	k := naming.ServiceKey{Namespace: reviewed, Group: naming.DefaultGroup, Name: "pool"}
	change := api.ConfigChange{Content: new(c.name("size")), ConfigWrite: api.ConfigWrite{Note: "tuning", Propose: true}}
	proposed, err := c.any().admin.ChangeConfig(ctx, k, change)
	if err != nil {
		return err
	}
	id, approver := proposed.Proposal, c.any().admin.WithToken(c.secret)
	defer cleanUp(func(ctx context.Context) error {
		return errorOf(c.any().admin.RejectProposal(ctx, id, api.ProposalRejection{})) // it is refused after the approval
	})
	return steps(
		func() error { return errorOf(approver.ReadProposal(ctx, api.ProposalQuery{ID: id})) },
		func() error { return errorOf(approver.ApproveProposal(ctx, id, api.ProposalApproval{})) },
		c.decided.becomes(ctx, "approved "+id))
}

// crash ends the only instance of a called service after it has read a new configuration, and waits for the problem.
// It does not require the problem to name the configuration, because the warm-up exceeds the number of publications
// that a node follows in 15 minutes.
func (c *cluster) crash(ctx context.Context) error {
	svc, i, n := c.service("crashing"), c.instance(), c.any()
	named := func(p api.Problem) bool { return p.Code == api.ProblemNoInstances && p.Service == svc.Name }
	return subscribed(ctx, c.any().resident, svc, func(count *seen[int]) error {
		conn, err := integration.TryConnect(n.GRPCAddr(), integration.WithLogin(c.secret), integration.WithClientIP(i.IP))
		if err != nil {
			return err
		}
		defer conn.Close()
		read := func() error {
			return accepted(conn.TryCall("ConfigQueryRequest", integration.Fields{"group": svc.Group, "dataId": svc.Name}))
		}
		reported := func() error {
			o, err := n.admin.Call(ctx, endpoint.GetOverview, nil, nil)
			if err == nil && !slices.ContainsFunc(o.Problems, named) {
				err = fmt.Errorf("%s has no problem", svc.Name)
			}
			return err
		}
		return c.published(ctx, client.ConfigKey{Group: svc.Group, DataID: svc.Name}, "bad", func() error {
			return steps(
				func() error {
					return accepted(conn.TryRegister(integration.Service{Name: svc.Name}, integration.Instance(i.IP, i.Port)))
				},
				count.becomes(ctx, 1),
				func() error { return await(ctx, read) },
				func() error {
					pause(ctx, stay) // a node counts the instances of a service once a second
					conn.Close()
					return await(ctx, reported)
				})
		})
	})
}
