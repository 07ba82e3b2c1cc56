package consistency_test

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/naming"
)

type routed struct {
	*consistency.Router
	ephemeral, persistent *storetest.Fake
}

func newRouted() routed {
	e, p := storetest.NewFake(), storetest.NewFake()
	return routed{consistency.NewRouter(e, p), e, p}
}

func routedKey() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "public", Group: "g", Name: "s"}
}

func instance(ip string, ephemeral bool, weight float64) *naming.Registration {
	i := naming.NewRegistration(ip, 80)
	i.Ephemeral, i.Weight = ephemeral, weight
	return &i
}

func (r routed) publish(t *testing.T, publisher string, i *naming.Registration) {
	t.Helper()
	require.NoError(t, publisherOf(r.Router, i.Ephemeral)(t.Context(), consistency.Publication{
		Service: routedKey(), Publisher: publisher, Instances: []*naming.Registration{i},
	}))
}

func (r routed) settings(t *testing.T, kind naming.Kind) {
	t.Helper()
	fields, err := consistency.Fields(naming.Settings{Kind: kind})
	require.NoError(t, err)
	k := consistency.RecordKey{Collection: consistency.CollectionSettings, Service: routedKey()}
	require.NoError(t, r.Direct().Update(t.Context(), consistency.Update{
		RecordKey: k, Set: fields, Delete: kind == naming.KindNone,
	}))
}

func TestRouter_WritesGoToTheStoreOfTheirKind(t *testing.T) {
	r := newRouted()
	require.Same(t, r.ephemeral, r.Store(true))
	require.Same(t, r.persistent, r.Store(false))

	r.publish(t, "p", instance("10.0.0.1", true, 1))
	require.Equal(t, []int{1, 0}, []int{r.ephemeral.Writes(), r.persistent.Writes()})
	r.publish(t, "p", instance("10.0.0.2", false, 1))
	require.Equal(t, []int{1, 1}, []int{r.ephemeral.Writes(), r.persistent.Writes()})

	r.settings(t, naming.KindEphemeral)
	require.Equal(t, []int{1, 2}, []int{r.ephemeral.Writes(), r.persistent.Writes()})

	fault := &consistency.RedirectError{Node: "n2"}
	r.persistent.Fail(fault)
	var redirect *consistency.RedirectError
	require.ErrorAs(t, r.Direct().Update(t.Context(), consistency.Update{}), &redirect)
	require.EqualError(t, redirect, "node n2 must take this request")
}

func TestRouter_ServiceJoinsBothStores(t *testing.T) {
	r := newRouted()
	_, ok := r.Service(routedKey())
	require.False(t, ok)

	r.publish(t, "c", instance("10.0.0.2", true, 1))
	s, ok := r.Service(routedKey())
	require.True(t, ok)
	require.Len(t, s.Instances, 1)

	r.settings(t, naming.KindEphemeral)
	s, ok = r.Service(routedKey())
	require.True(t, ok)
	require.Len(t, s.Instances, 1, "settings from one store, instances from the other")
	require.NotNil(t, s.Settings)

	r.publish(t, "p", instance("10.0.0.1", false, 1))
	r.publish(t, "q", instance("10.0.0.2", false, 9))
	r.publish(t, "d", instance("10.0.0.3", true, 1))
	s, ok = r.Service(routedKey())
	require.True(t, ok)
	var shown []string
	for _, i := range s.Instances {
		shown = append(shown, i.IP)
	}
	require.Equal(t, []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, shown)
	require.False(t, s.Instances[1].Ephemeral, "of one address the persistent instance is shown")
	require.NotNil(t, s.Find(naming.InstanceKey{Cluster: naming.DefaultCluster, IP: "10.0.0.3", Port: 80}), "still sorted by key")

	empty := newRouted()
	empty.publish(t, "p", instance("10.0.0.1", false, 1))
	s, ok = empty.Service(routedKey())
	require.True(t, ok)
	require.Len(t, s.Instances, 1)
}

func TestRouter_StatReturnsKind(t *testing.T) {
	r := newRouted()
	check := func(want naming.Kind, stat consistency.Stat) {
		t.Helper()
		st, kind := r.Stat(routedKey())
		require.Equal(t, want, kind)
		if st.Exists {
			stat.Key = routedKey()
		}
		st.Settings = nil
		st.Metadata = naming.Metadata{}
		st.Bytes = 0
		st.IP = ""
		require.Equal(t, stat, st)
	}
	check(naming.KindNone, consistency.Stat{})
	r.settings(t, naming.KindPersistent)
	check(naming.KindPersistent, consistency.Stat{Exists: true})
	r.publish(t, "c", instance("10.0.0.1", true, 1))
	check(naming.KindEphemeral, consistency.Stat{Exists: true, Instances: 1})
	r.settings(t, naming.KindNone)
	check(naming.KindEphemeral, consistency.Stat{Exists: true, Instances: 1})
	r.publish(t, "p", instance("10.0.0.2", false, 1))
	check(naming.KindPersistent, consistency.Stat{Exists: true, Instances: 2})
}

func TestRouter_ServicesJoinsBothStores(t *testing.T) {
	r := newRouted()
	publish := func(name string, ephemeral bool) {
		require.NoError(t, publisherOf(r.Router, ephemeral)(t.Context(), consistency.Publication{
			Service:   naming.ServiceKey{Namespace: "n", Group: "g", Name: name},
			Publisher: "p", Instances: []*naming.Registration{instance("10.0.0.1", ephemeral, 1)},
		}))
	}
	names := func() (out []string) {
		for _, k := range r.Services("n") {
			out = append(out, k.Name)
		}
		return out
	}
	require.Empty(t, names())
	publish("b", true)
	require.Equal(t, []string{"b"}, names())
	publish("a", false)
	publish("b", false)
	publish("c", true)
	require.Equal(t, []string{"a", "b", "c"}, names())
	require.Len(t, r.Services(""), 3)
	require.Empty(t, r.Services("other"))
}

func TestRouter_ListenHearsBothStores(t *testing.T) {
	r := newRouted()
	var heard int
	r.Listen(func(consistency.ServiceChanged) { heard++ })
	r.publish(t, "p", instance("10.0.0.1", true, 1))
	r.publish(t, "p", instance("10.0.0.2", false, 1))
	require.Equal(t, 2, heard)
}

func TestRouter_ReadyNeedsBothStores(t *testing.T) {
	r := newRouted()
	require.NoError(t, r.Ready())
	loading := errors.New("still loading")
	r.ephemeral.Fail(loading)
	require.ErrorIs(t, r.Ready(), loading)
	r.persistent.Fail(consistency.ErrNotReady)
	require.ErrorIs(t, r.Ready(), loading)
	require.ErrorIs(t, r.Ready(), consistency.ErrNotReady)
}

func publisherOf(r *consistency.Router, ephemeral bool) func(context.Context, consistency.Publication) error {
	if ephemeral {
		return r.PublishEphemeral
	}
	return r.Direct().Publish
}
