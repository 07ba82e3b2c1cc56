package registry

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

// drainee is the instance 10.0.0.1:80 of service a.
type drainee struct {
	*fixture
	t *testing.T
	subject
}

func draineeBubble(t *testing.T, run func(t *testing.T, d drainee), adjust ...func(*config)) {
	t.Helper()
	bubble(t, func(t *testing.T, f *fixture) { run(t, drainee{f, t, subject{service("a"), host("10.0.0.1").Key()}}) }, adjust...)
}

func (d drainee) connect(connection string, change ...func(*naming.Registration)) {
	d.t.Helper()
	require.NoError(d.t, d.Register(d.t.Context(), d.service, connection, host("10.0.0.1", change...)))
}

func (d drainee) disconnect(connection string) {
	d.ConnectionLost(connection, []naming.ServiceKey{d.service}, presence.Disconnect{})
}

// hangUp is disconnect for a connection that the client has closed.
func (d drainee) hangUp(connection string) {
	d.ConnectionLost(connection, []naming.ServiceKey{d.service}, presence.Disconnect{ByClient: true})
}

func (d drainee) drainUntil(until time.Time) {
	d.t.Helper()
	ok, err := d.Drain(consistency.WithActor(d.t.Context(), "ann@10.0.0.9"), d.router.Direct(), d.service, d.instance,
		DrainOptions{Until: until, Reason: "deploy"})
	require.NoError(d.t, err)
	require.True(d.t, ok)
	require.Empty(d.t, d.hosts(d.service))
}

func (d drainee) change(c naming.Change) {
	d.t.Helper()
	require.NoError(d.t, d.ChangeInstance(consistency.WithActor(d.t.Context(), "bob@10.0.0.8"), d.service, d.instance, c))
}

// listedAfter reports whether clients see the instance after a time.
func (d drainee) listedAfter(wait time.Duration) bool {
	time.Sleep(wait)
	synctest.Wait()
	return len(d.hosts(d.service)) == 1
}

func (d drainee) stored() *naming.Override { return d.Registry.override(d.subject) }

func TestDrain_OutlastsHeartbeatsAndRegistrations(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.register(t, d.service, host("10.0.0.1"))
		d.drainUntil(time.Time{})
		for range 120 {
			require.True(t, d.beat(t, d.service, "10.0.0.1"))
			d.register(t, d.service, host("10.0.0.1"))
			require.False(t, d.listedAfter(5*time.Second))
		}
		require.False(t, d.listedAfter(15*time.Second))
		require.True(t, d.beat(t, d.service, "10.0.0.1"))
		require.False(t, d.listedAfter(time.Second), "a late heartbeat is no start")

		require.False(t, d.listedAfter(20*time.Second))
		d.register(t, d.service, host("10.0.0.1"))
		require.True(t, d.listedAfter(time.Second))
		require.Zero(t, d.overrides(d.service))
	})
}

func TestDrain_EndsOnlyAtAStart(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string // start markers
		absence       time.Duration
		hangsUp, ends bool
	}{
		"timed out":                    {absence: 30 * time.Second},
		"reconnected":                  {hangsUp: true, absence: 400 * time.Millisecond},
		"exited":                       {hangsUp: true, absence: time.Second, ends: true},
		"absent with the same marker":  {before: "1", after: "1", hangsUp: true, absence: 30 * time.Second},
		"new marker":                   {before: "1", after: "2", ends: true},
		"first marker":                 {after: "2", ends: true},
		"marker lost at an older node": {before: "1"},
	} {
		t.Run(name, func(t *testing.T) {
			draineeBubble(t, func(t *testing.T, d drainee) {
				var causes []consistency.Cause
				d.router.Watch(func(c consistency.Change) {
					if c.Collection == consistency.CollectionOverrides {
						causes = append(causes, c.Cause)
					}
				})
				d.connect("c", meta(naming.MetaStart, c.before))
				d.drainUntil(time.Time{})
				for range 120 {
					d.disconnect("c")
					require.False(t, d.listedAfter(2*time.Second))
					d.connect("c", meta(naming.MetaStart, c.before))
					require.False(t, d.listedAfter(3*time.Second))
				}
				if c.hangsUp {
					d.hangUp("c")
				} else {
					d.disconnect("c")
				}
				time.Sleep(c.absence)
				d.connect("next", meta(naming.MetaStart, c.after))
				require.Equal(t, c.ends, d.listedAfter(time.Second))
				if c.ends {
					require.Len(t, causes, 2)
					require.Equal(t, consistency.CauseProcessStarted, causes[1])
				}
			})
		})
	}
}

func TestDrain_EndsAfterADeregistration(t *testing.T) {
	for _, keep := range []bool{false, true} {
		draineeBubble(t, func(t *testing.T, d drainee) {
			d.connect("c")
			d.drainUntil(time.Time{})
			require.NoError(t, d.Deregister(t.Context(), d.service, "c", d.instance))
			d.connect("next")
			require.True(t, d.listedAfter(time.Second))
		}, func(c *config) { c.KeepOverrides = keep })
	}
}

func TestDrain_IsDeletedByTheLeaderOnly(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("c", meta(naming.MetaStart, "1"))
		d.drainUntil(time.Time{})
		d.others.term.Store(0)
		d.connect("c", meta(naming.MetaStart, "2"))
		require.True(t, d.listedAfter(0), "a new process needs no write")
		require.True(t, d.listedAfter(time.Minute))
		require.NotNil(t, d.stored().Drain())
		d.others.term.Store(2)
		require.True(t, d.listedAfter(2*time.Second))
		require.Zero(t, d.overrides(d.service))

		d.drainUntil(time.Now().Add(time.Second))
		d.others.term.Store(0)
		require.False(t, d.listedAfter(time.Minute))
		d.drainUntil(time.Time{})
		d.others.term.Store(3)
		require.False(t, d.listedAfter(time.Minute), "the end of the earlier drain does not apply")
	})
}

func TestDrain_OfAPersistentInstance_EndsWhenItFailsAndRecovers(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		verdict := func(healthy bool) {
			time.Sleep(time.Second)
			require.NoError(t, d.router.Direct().Set(t.Context(), consistency.VerdictKey(d.service, d.instance), nil,
				naming.Verdict{Healthy: healthy, SinceMs: time.Now().UnixMilli()}))
			time.Sleep(time.Second)
		}
		d.register(t, d.service, host("10.0.0.1", persistent))
		verdict(false)
		d.drainUntil(time.Time{})
		verdict(true)
		require.False(t, d.listedAfter(time.Second), "it failed before the drain")
		verdict(false)
		require.False(t, d.listedAfter(time.Second))
		verdict(true)
		require.True(t, d.listedAfter(time.Second))
	})
}

func TestDrain_KeepsTheRestOfTheOverride(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("c")
		d.change(naming.Change{Weight: new(5.0), Enabled: new(false)})
		before := d.stored()
		require.Equal(t, "bob@10.0.0.8", before.By)
		require.True(t, before.At.Equal(time.Now()))
		d.drainUntil(time.Now().Add(time.Hour))
		require.Equal(t, "ann@10.0.0.9", d.stored().Drain().By)
		require.False(t, d.listedAfter(time.Hour+time.Second))
		require.Equal(t, before, d.stored())

		d.drainUntil(time.Time{})
		d.change(naming.Change{Enabled: new(true)})
		require.True(t, d.listedAfter(0))
		require.Nil(t, d.stored().Drained)

		undrain := func() {
			ok, err := d.Undrain(t.Context(), d.router.Direct(), d.service, d.instance)
			require.NoError(t, err)
			require.True(t, ok)
		}
		d.drainUntil(time.Time{})
		d.change(naming.Change{Weight: new(2.0), Enabled: new(false)})
		undrain()
		require.False(t, d.listedAfter(0), "a disable is stored, also together with a weight")
		d.change(naming.Change{Enabled: new(true)})
		d.drainUntil(time.Time{})
		d.change(naming.Change{Enabled: new(false)})
		undrain()
		require.False(t, d.listedAfter(0))

		_, err := d.Drain(t.Context(), d.router.Direct(), d.service, d.instance, DrainOptions{
			Reason: strings.Repeat("x", naming.MaxReason+1),
		})
		require.Contains(t, fault(t, naming.FaultValue, err), "at most 200")
	})
}

func TestDrain_EnabledByAnOlderNode_LeavesNothing(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("c")
		d.drainUntil(time.Time{})
		require.NoError(t, d.router.Direct().Update(t.Context(), consistency.Update{
			RecordKey: consistency.OverrideKey(d.service, d.instance), Set: removed("enabled"),
		}))
		require.True(t, d.listedAfter(time.Second))
		require.Zero(t, d.overrides(d.service))
	})
}

func TestOverride_EndsAtItsTime(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("c")
		d.change(naming.Change{Enabled: new(false), Until: new(time.Now().Add(time.Hour))})
		require.False(t, d.listedAfter(59*time.Minute))
		require.True(t, d.listedAfter(61*time.Second))
		require.Zero(t, d.overrides(d.service))

		d.change(naming.Change{Enabled: new(false), Until: new(time.Now().Add(time.Minute))})
		d.change(naming.Change{Until: new(time.Time)})
		require.False(t, d.listedAfter(time.Hour), "the end was removed")

		d.change(naming.Change{Weight: new(5.0), Until: new(time.Now().Add(time.Minute))})
		d.drainUntil(time.Now().Add(time.Hour))
		require.False(t, d.listedAfter(2*time.Minute), "the drain has its own end")
		require.Nil(t, d.stored().Weight)
		require.True(t, d.listedAfter(time.Hour))

		err := d.ChangeInstance(t.Context(), d.service, d.instance, naming.Change{Weight: new(5.0), Until: new(time.Now())})
		require.Contains(t, fault(t, naming.FaultValue, err), "must be in the future")
	})
}

func TestDrain_WithAnEndTime_OutlastsAbsences(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("paused")
		d.drainUntil(time.Now().Add(24 * time.Hour))
		for _, absence := range []time.Duration{45 * time.Second, 3 * time.Hour} {
			d.disconnect("paused")
			time.Sleep(absence)
			d.connect("paused")
			require.False(t, d.listedAfter(time.Second), absence)
		}
		require.True(t, d.listedAfter(21*time.Hour))

		d.drainUntil(time.Now().Add(time.Hour))
		d.connect("paused", meta(naming.MetaStart, "2"))
		require.True(t, d.listedAfter(time.Second), "a new start marker ends it")

		d.change(naming.Change{Weight: new(5.0)})
		d.drainUntil(time.Now().Add(time.Hour))
		d.disconnect("paused")
		time.Sleep(5 * time.Hour)
		require.Zero(t, d.overrides(d.service), "the rest expires after the drain")
	})
}

// A write must not build on an override that has ended, but whose record the leader has not deleted yet.
func TestOverride_OfAPredecessor_IsNoPartOfTheNextOne(t *testing.T) {
	for name, write := range map[string]func(drainee){
		"the same change": func(d drainee) { d.change(naming.Change{Enabled: new(false)}) },
		"drain":           func(d drainee) { d.drainUntil(time.Time{}) },
		"edit": func(d drainee) {
			edit, err := d.PrepareEdit(InstanceEdit{Enabled: new(false)})
			require.NoError(d.t, err)
			require.NoError(d.t, d.Edit(d.t.Context(), d.router.Direct(), d.service, d.instance, edit))
		},
	} {
		t.Run(name, func(t *testing.T) {
			draineeBubble(t, func(t *testing.T, d drainee) {
				d.connect("c")
				d.change(naming.Change{Enabled: new(false), Weight: new(7.0)})
				d.others.term.Store(0)
				require.NoError(t, d.Deregister(t.Context(), d.service, "c", d.instance))
				shown, err := d.Overrides(t.Context(), d.service)
				require.NoError(t, err)
				require.Empty(t, shown)
				require.Empty(t, d.AbsentInstances(d.service))

				d.connect("next")
				require.True(t, d.listedAfter(time.Second))
				write(d)
				d.others.term.Store(2)
				require.False(t, d.listedAfter(time.Minute))
				require.Nil(t, d.stored().Weight)
			})
		})
	}
}

func TestOverride_OfADeregisteredInstance_IsDeletedBeforeItsDeregistrationIsForgotten(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("c")
		d.drainUntil(time.Now().Add(24 * time.Hour))
		require.NoError(t, d.Deregister(t.Context(), d.service, "c", d.instance))
		time.Sleep(time.Hour)
		d.connect("next")
		require.True(t, d.listedAfter(0))
	})
}

func TestDrain_EndsWhenTheNextProcessRegistersBehindALink(t *testing.T) {
	draineeBubble(t, func(t *testing.T, d drainee) {
		d.connect("c")
		d.drainUntil(time.Time{})
		d.hangUp("c")
		time.Sleep(2 * restartAbsence)
		d.connect("link", func(i *naming.Registration) { i.ID = "east" + naming.CopySuffix })
		require.True(t, d.listedAfter(time.Second))
	})
}
