package proposal

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
)

// records are persistent records whose writes a test can intercept.
type records struct {
	*consistency.Router
	mu     sync.Mutex
	before func(consistency.Update) error // runs before a write, and can fail it
}

func (r *records) intercept(before func(consistency.Update) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.before = before
}

// intercepted is the persistent store of some records.
type intercepted struct {
	*storetest.Fake
	records *records
}

func (i intercepted) Update(ctx context.Context, u consistency.Update) error {
	r := i.records
	r.mu.Lock()
	before := r.before
	r.mu.Unlock()
	if before != nil {
		if err := before(u); err != nil {
			return err
		}
	}
	return i.Fake.Update(ctx, u)
}

// once runs a function just before the next write to a collection.
func (r *records) once(collection string, run func()) {
	r.intercept(func(u consistency.Update) error {
		if u.Collection == collection {
			r.intercept(nil)
			run()
		}
		return nil
	})
}

// failAfter fails all writes but the first ones, as the death of the node would.
func (r *records) failAfter(writes int) {
	r.intercept(func(consistency.Update) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if writes--; writes < 0 {
			return consistency.ErrClosed
		}
		return nil
	})
}

// node has the namespace prod, in which the users lead and deputy approve, and dev only writes.
type node struct {
	*Store
	records *records
	guard   *access.Guard
	status  problemtest.Status
}

const quota = 1 << 20

func bubble(t *testing.T, run func(t *testing.T, n *node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		log, status := problemtest.Part()
		r := new(records)
		r.Router = consistency.NewRouter(storetest.NewFake(), intercepted{storetest.NewFake(), r})
		guard := access.New(access.Config{}, r.Router, peernet.New("", log), problem.NewReporter(nil), nil)
		configs := appconfig.New(r, guard, appconfig.Limits{Bytes: quota}, log, nil)
		r.Listen(configs.Changed)
		listeners := delivery.New(fanout.New("n1", nil), configs, r.Router, confirm.NewTransit(confirm.Undisturbed("n1")))
		n := &node{New(r, configs, listeners, guard, log), r, guard, status}
		go n.Run(t.Context())
		runtest.Start(t, configs.Run)
		require.NoError(t, guard.AddUser(t.Context(), "dev", "", account.RoleWriter))
		require.NoError(t, guard.AddRule(t.Context(), r.Direct(), "ops", "prod:*:*", "rw"))
		require.NoError(t, guard.AddUser(t.Context(), "lead", "", "ops"))
		n.approvers(t, "ops")
		run(t, n)
	})
}

func (n *node) approvers(t *testing.T, role string) {
	t.Helper()
	require.NoError(t, n.Configure(t.Context(), n.records.Direct(), "prod", api.NamespaceChange{Approvers: &role}))
}

func caller(name string, roles ...string) Caller {
	anything := func(naming.ServiceKey) bool { return true }
	return Caller{Name: name, ID: name, Local: true, Roles: roles, MayRead: anything, MayWrite: anything}
}

func dev() Caller    { return caller("dev") }
func lead() Caller   { return caller("lead", "ops") }
func deputy() Caller { return caller("deputy", "ops") }

func key(n int) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "prod", Group: "g", Name: "c" + strconv.Itoa(n)}
}

// tryPropose proposes the same content for the first configurations.
func (n *node) tryPropose(t *testing.T, c Caller, count int, content string) (string, error) {
	t.Helper()
	items := make([]appconfig.Item, count)
	for i := range items {
		items[i] = appconfig.Item{Key: key(i), Edit: func(c *appconfig.Config) error { c.Content = content; return nil }}
	}
	w := appconfig.Write{User: c.Name, Note: "why", Propose: new(appconfig.Collector), Batch: api.Batch{ID: "batch"}}
	_, err := n.configs.Import(t.Context(), items, appconfig.Overwrite, w)
	require.NoError(t, err)
	return n.Propose(t.Context(), c, w)
}

func (n *node) propose(t *testing.T, c Caller, count int, content string) string {
	t.Helper()
	id, err := n.tryPropose(t, c, count, content)
	require.NoError(t, err)
	return id
}

func (n *node) approve(t *testing.T, id string) api.ProposalReview {
	t.Helper()
	out, err := n.Approve(t.Context(), lead(), id, Approval{})
	require.NoError(t, err)
	return out
}

func (n *node) review(t *testing.T, id string) api.ProposalReview {
	t.Helper()
	out, err := n.Review(t.Context(), lead(), api.ProposalQuery{ID: id})
	require.NoError(t, err)
	return out
}

func (n *node) history(t *testing.T, i int) []*appconfig.Version {
	t.Helper()
	history, err := n.configs.History(key(i))
	require.NoError(t, err)
	return history
}

func (n *node) count(collection string) int {
	return len(n.records.Records(naming.ServiceKey{}, collection))
}

func requireError(t *testing.T, err error, code api.Code, words string) {
	t.Helper()
	var e *api.Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, code, e.Code, e.Text)
	require.ErrorContains(t, e, words)
}
