package drain

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/instances"
	"rollcall/server/internal/service/registry"
)

// machine is a registry with one instance of each of its services, all at one address.
type machine struct {
	Registry // the methods that no test calls
	services []string
	copied   string // the service whose instance is a copy
	failing  string // the service whose drain cannot be written

	mu      sync.Mutex
	drained []string
}

func serviceKey(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
}

func (*machine) Decide(_ context.Context, _ consistency.Scope, change func(*consistency.Tx) error) error {
	return change(direct())
}

func direct() *consistency.Tx {
	return consistency.NewRouter(storetest.NewFake(), storetest.NewFake()).Direct()
}

func (*machine) AbsentInstances(naming.ServiceKey) []registry.AbsentInstance { return nil }

func (*machine) Departed(func(string, int) bool) map[naming.ServiceKey][]naming.InstanceKey {
	return nil
}

func (*machine) Service(naming.ServiceKey) (naming.Service, bool) { return naming.Service{}, false }

func (*machine) ServiceInfo(naming.ServiceKey, naming.Filter) *naming.ServiceInfo {
	return new(naming.ServiceInfo)
}

func (m *machine) InstancesWhere(string, func(*naming.Registration) bool, naming.Visibility) (all []consistency.Datum) {
	all = make([]consistency.Datum, len(m.services))
	for n, name := range m.services {
		all[n].Service = serviceKey(name)
		all[n].Instance = new(naming.NewRegistration("::1", 80))
	}
	return all
}

func (*machine) Runs(context.Context, naming.ServiceKey, api.Instance, time.Time) bool { return true }

func (*machine) Examine(context.Context, naming.ServiceKey, naming.InstanceKey) checks.Finding {
	return checks.Finding{Kind: checks.FoundUnchecked}
}

func (*machine) See(naming.ServiceKey, naming.InstanceKey) instances.Sighting {
	return instances.Sighting{}
}

func (m *machine) Select(svc naming.ServiceKey, _ selection.Filter) ([]api.Instance, bool) {
	if !slices.Contains(m.services, svc.Name) {
		return nil, false
	}
	return []api.Instance{{ServiceName: api.ServiceNameOf(svc), Address: "[::1]:80", IP: "::1", Port: 80, Copy: svc.Name == m.copied}}, true
}

func (*machine) Complete(_ context.Context, _ naming.ServiceKey, list []api.Instance) []string {
	list[0].CopiedFrom = "nacos:8848"
	return nil
}

func (m *machine) Drain(
	ctx context.Context, _ *consistency.Tx, svc naming.ServiceKey, _ naming.InstanceKey, _ registry.DrainOptions,
) (bool, error) {
	if svc.Name == m.failing {
		time.Sleep(time.Second) // after the other writes
		return false, consistency.ErrNoLeader
	}
	if err := ctx.Err(); err != nil {
		return false, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.drained = append(m.drained, svc.Name)
	return true, nil
}

var errForbidden = errors.New("forbidden")

// role has the names of the services that a caller may change and read.
type role struct{ writes, reads []string }

func (r role) Allow(svc naming.ServiceKey) error {
	if !slices.Contains(r.writes, svc.Name) {
		return errForbidden
	}
	return nil
}

func (r role) Visible() naming.Visibility {
	return naming.VisibleIf(func(svc naming.ServiceKey) bool { return slices.Contains(r.reads, svc.Name) })
}

// plan selects the instances at the address of the machine.
func (m *machine) plan(d *duo, caller role, s Selection) (*Plan, error) {
	s.Filter.Addresses = []selection.Address{{IP: "::1", Port: selection.AnyPort}}
	return New(m, m, m, d.n1.Waiter).Select(direct(), caller, s)
}

func TestDrain_ChangesAndShowsOnlyWhatTheCallerMay(t *testing.T) {
	t.Parallel()
	withDuo(t, func(t *testing.T, d *duo) {
		d.subscribe(d.n2)
		m := &machine{services: []string{"db", "own", "readable", "secret"}}
		p, err := m.plan(d, role{writes: []string{"db", "own"}, reads: []string{"own", "readable"}}, Selection{})
		require.NoError(t, err)
		result, err := drainAndWait(t.Context(), p, Options{Limits: Limits{Timeout: time.Second}})
		require.NoError(t, err)
		require.ElementsMatch(t, []string{"db", "own"}, m.drained)
		own := api.ServiceNameOf(serviceKey("own"))
		require.Equal(t, api.DrainChange{
			Items: []api.InstanceName{{ServiceName: own, Address: "[::1]:80"}}, Instances: 1, LeftOut: true, Redacted: true,
		}, result.DrainChange)
		require.Equal(t, []api.ServiceName{own}, result.Emptied)
		require.False(t, result.Complete, "the subscriber of the hidden service counts")
		require.Empty(t, result.Pending)
		require.Zero(t, result.Holding)
	})
}

func TestSelect_FailsWithoutAnInstanceToChange(t *testing.T) {
	t.Parallel()
	withDuo(t, func(t *testing.T, d *duo) {
		m := &machine{services: []string{"db"}}
		_, err := m.plan(d, role{reads: m.services}, Selection{})
		require.ErrorIs(t, err, errForbidden)
		_, err = m.plan(d, role{}, Selection{Within: serviceKey("other")})
		require.ErrorIs(t, err, ErrNoService)

		var e *api.Error
		_, err = m.plan(d, role{writes: m.services}, Selection{Inspects: true})
		require.ErrorAs(t, err, &e)
		require.Equal(t, api.CodeNotFound, e.Code, "a hidden service looks like none")
	})
}

func TestDrain_WritesAllOrSaysHowMany(t *testing.T) {
	t.Parallel()
	withDuo(t, func(t *testing.T, d *duo) {
		m := &machine{services: []string{"a", "b"}}
		p, err := m.plan(d, role{m.services, m.services}, Selection{})
		require.NoError(t, err)
		_, err = drainAndWait(t.Context(), p, Options{DryRun: true})
		require.NoError(t, err)
		require.Empty(t, m.drained)

		disconnected, cancel := context.WithCancel(t.Context())
		cancel()
		result, err := drainAndWait(disconnected, p, Options{Limits: Limits{Timeout: time.Minute}})
		require.NoError(t, err)
		require.ElementsMatch(t, m.services, m.drained)
		require.False(t, result.Complete)

		m.failing = "b"
		_, err = drainAndWait(t.Context(), p, Options{})
		require.ErrorIs(t, err, consistency.ErrNoLeader)
		require.ErrorContains(t, err, "at least 1 of 2 instances were changed")
	})
}

func TestDrain_AsksAgainAfterTheSettleTime(t *testing.T) {
	t.Parallel()
	withDuo(t, func(t *testing.T, d *duo) {
		m := &machine{services: []string{"db"}}
		p, err := m.plan(d, role{m.services, m.services}, Selection{})
		require.NoError(t, err)
		time.AfterFunc(time.Second, func() { d.n2.down.Store(true) })
		result, err := drainAndWait(t.Context(), p, Options{Limits: Limits{Timeout: time.Minute, Settle: new(5 * time.Second)}})
		require.NoError(t, err)
		require.False(t, result.Complete)
		require.Equal(t, []string{"n2"}, result.SilentNodes)
	})
}

func TestDrain_DoesNotRevealACopyInAHiddenService(t *testing.T) {
	t.Parallel()
	withDuo(t, func(t *testing.T, d *duo) {
		m := &machine{services: []string{"own", "secret"}, copied: "secret"}
		p, err := m.plan(d, role{writes: m.services, reads: []string{"own"}}, Selection{})
		require.NoError(t, err)
		result, err := drainAndWait(t.Context(), p, Options{Limits: Limits{Timeout: time.Second}})
		require.NoError(t, err)
		require.Equal(t, []string{"own"}, m.drained)
		require.Empty(t, result.Copies)
		require.False(t, result.Complete)

		p, err = m.plan(d, role{writes: []string{"secret"}}, Selection{})
		require.NoError(t, err)
		_, err = drainAndWait(t.Context(), p, Options{})
		require.ErrorContains(t, err, "the selected instances are copies from another registry")
	})
}

func TestOtherNamespaces_OnlyThoseThatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	m := &machine{services: []string{"db", "web"}}
	d := New(m, m, m, nil)
	s := Selection{Within: naming.ServiceKey{Namespace: "shop"}}
	s.Filter.Addresses = []selection.Address{{IP: "::1"}}
	require.Equal(t, []string{"public"}, d.otherNamespaces(role{reads: m.services}, s))
	require.Empty(t, d.otherNamespaces(role{writes: m.services}, s))
	s.Within.Namespace = "public"
	require.Empty(t, d.otherNamespaces(role{reads: m.services}, s))
}

func drainAndWait(ctx context.Context, p *Plan, o Options) (api.DrainResult, error) {
	written, err := p.Drain(ctx, direct(), o)
	if err != nil {
		return api.DrainResult{}, err
	}
	return written.Await(ctx)
}
