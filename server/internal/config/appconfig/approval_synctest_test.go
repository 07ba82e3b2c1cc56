package appconfig

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/config/approval"
	"rollcall/naming"
)

func (r *records) requireApproval(t *testing.T) {
	t.Helper()
	u := consistency.Update{RecordKey: approval.Key("public"), Value: []byte(`{"approvers":"ops","approvalExcept":"a,sentinel"}`)}
	require.NoError(t, r.persistent.Update(t.Context(), u))
}

// unapproved fails the test unless a write was refused because it needs approval.
func unapproved(t *testing.T) func(Result, error) {
	t.Helper()
	return func(_ Result, err error) {
		t.Helper()
		require.ErrorAs(t, err, new(*approval.RequiredError))
	}
}

func TestApproval_RefusesEveryChangeButTheExceptions(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		ctx, k, refused := t.Context(), id("shop.yaml"), unapproved(t)
		require.NoError(t, s.set(t, k, Config{Content: "a: 1", Type: "yaml", Description: "the shop", App: "shop"}, ""))
		s.publish(t, k, Write{Rule: Rule{Addresses: "10.0.0.1"}}, "a: 2")
		r.requireApproval(t)

		refused(s.Set(ctx, k, Config{Content: "a: 3"}, Write{}))
		refused(s.Set(ctx, k, Config{Content: "a: 1", Type: "json"}, Write{Syntax: SyntaxOff}))
		refused(s.Set(ctx, k, Config{Content: "a: 1", DataKey: "other"}, Write{}))
		refused(s.Set(ctx, k, Config{Content: "a: 2"}, Write{Rule: Rule{Addresses: "10.0.0.0/8"}}))
		refused(s.Set(ctx, id("new"), Config{Content: "1"}, Write{}))
		refused(s.RemoveExisting(ctx, k, Write{}))
		refused(s.Promote(ctx, k, "beta", Write{}))
		refused(s.RestoreNumber(ctx, k, 2, Write{}))
		preview, err := s.Set(ctx, k, Config{Content: "a: 3"}, Write{DryRun: true})
		require.NoError(t, err)
		require.True(t, preview.NeedsApproval)

		require.NoError(t, s.set(t, k, Config{Content: "a: 1", Type: "text", App: "another"}, ""), "as an SDK sends it")
		require.Len(t, s.story(t, k), 2)
		_, err = s.Stop(ctx, k, "beta", Write{})
		require.NoError(t, err)
		for _, group := range []string{"sentinel", "mapping"} {
			s.publish(t, naming.ServiceKey{Namespace: "public", Group: group, Name: "x"}, Write{}, "1")
		}
		s.publish(t, naming.ServiceKey{Namespace: "test", Group: "g", Name: "x"}, Write{}, "1")
	})
}

func TestApproval_RefusesAnImportBeforeItsFirstWrite(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("old"), Write{}, "1")
		r.requireApproval(t)
		excepted := naming.ServiceKey{Namespace: "public", Group: "a", Name: "x"}
		_, err := s.Import(t.Context(), []Item{
			{Key: excepted, Edit: func(c *Config) error { c.Content = "1"; return nil }}, {Key: id("old"), Remove: true},
		}, Overwrite, Write{})
		unapproved(t)(Result{}, err)
		require.Empty(t, s.content(t, excepted))
	})
}

func TestApproval_AllowsOneRollbackWithinADay(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		ctx, refused := t.Context(), unapproved(t)
		for _, name := range []string{"changed", "late", "removed", "released"} {
			s.publish(t, id(name), Write{}, "1", "2", "3")
		}
		require.NoError(t, s.Remove(ctx, id("removed"), Write{}))
		require.NoError(t, s.Remove(ctx, id("released"), Write{}))
		s.publish(t, id("released"), Write{Rule: Rule{Tag: "t"}}, "5", "6")
		r.requireApproval(t)
		time.Sleep(undoPeriod - time.Minute)

		refused(s.RestoreNumber(ctx, id("changed"), 1, Write{}))
		refused(s.RestoreNumber(ctx, id("removed"), 2, Write{}))
		refused(s.RestoreNumber(ctx, id("released"), 5, Write{}))
		for name, number := range map[string]int64{"changed": 2, "removed": 3} {
			_, err := s.RestoreNumber(ctx, id(name), number, Write{})
			require.NoError(t, err, name)
		}
		refused(s.RestoreNumber(ctx, id("changed"), 3, Write{}))
		time.Sleep(time.Minute)
		refused(s.RestoreNumber(ctx, id("late"), 2, Write{}))
	})
}

func TestApproval_StopsAWriteThatHasReadTheOldSetting(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{}, "1")
		r.before = func(consistency.Update) error {
			r.requireApproval(t)
			return nil
		}
		unapproved(t)(s.Set(t.Context(), id("a"), Config{Content: "2"}, Write{}))
		require.Equal(t, "1", s.content(t, id("a")))
	})
}
