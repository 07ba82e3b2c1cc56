package raftstore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestBatcher_RefusesAPublicationThatALaterOneHasOvertaken(t *testing.T) {
	t.Parallel()
	f, now := startBatcher(t), naming.StampOf(time.Now())
	go func() {
		for e := range f.sentCh {
			e.answer(nil)
		}
	}()
	defer close(f.sentCh)
	submit := func(publisher string, stamp naming.Stamp, instances ...*naming.Registration) error {
		p := consistency.Publication{Publisher: publisher, Stamp: stamp, Instances: instances}
		_, err := f.submit(t.Context(), must(EncodePublish(p)))
		return err
	}
	require.NoError(t, submit("a", now))
	require.ErrorIs(t, submit("a", now.Add(-time.Second)), consistency.ErrConflict)
	require.NoError(t, submit("a", now.Add(-orderTolerance/2)), "it is concurrent")
	require.ErrorIs(
		t, submit("a", now-1, new(naming.Registration)), consistency.ErrConflict, "it would undo the deregistration",
	)
	require.NoError(t, submit("b", now.Add(-time.Second)))
	require.NoError(t, submit("a", 0), "a write without a stamp has no place in the order")
}

func TestOrder_RemembersAStampForALimitedTime(t *testing.T) {
	t.Parallel()
	o, now := newOrder(), naming.StampOf(time.Now())
	a, b := subject{hash: 1}, subject{hash: 2}
	late := position{a, now.Add(-time.Second)}
	o.admit(position{a, now})
	for passed := time.Duration(0); passed < 3*orderMemory; passed += time.Second {
		o.admit(position{b, now.Add(passed)})
		if passed <= orderMemory {
			require.False(t, o.admit(late), passed)
		}
	}
	require.True(t, o.admit(late))
}
