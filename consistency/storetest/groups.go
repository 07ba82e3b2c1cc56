package storetest

import (
	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func thing(name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: "things", Name: name}
}

func put(name, value string) consistency.Update {
	return consistency.Update{RecordKey: thing(name), Value: []byte(value)}
}

// recordChanges returns the changes since the last call.
func (f *fixture) recordChanges() (out []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.emitted {
		out = append(out, c.Name+": "+string(c.Old)+" > "+string(c.New)+", "+c.Cause.String()+" by "+c.Actor)
	}
	f.emitted = nil
	return out
}

func groupApplied(f *fixture) {
	f.update(put("gone", "x"))
	f.recordChanges()
	u := put("outer", "o")
	u.With = []consistency.Update{
		put("twice", `{"a":1}`),
		{RecordKey: thing("gone"), Delete: true, IfVersion: new(f.records.Record(thing("gone")).Version)},
		{RecordKey: thing("twice"), Set: []consistency.Field{{Path: []string{"b"}, Value: []byte("2")}}, IfVersion: new(uint64)},
	}
	require.NoError(f, f.records.Update(consistency.WithActor(f.Context(), "ann"), u))
	require.Equal(f, []string{
		`twice:  > {"a":1}, operator request by ann`, `gone: x > , operator request by ann`,
		`twice: {"a":1} > {"a":1,"b":2}, operator request by ann`, `outer:  > o, operator request by ann`,
	}, f.recordChanges())
	stored := f.records.Records(naming.ServiceKey{}, "things")
	require.Len(f, stored, 2)
	require.Equal(f, stored[0].Version, stored[1].Version)
}

func groupRefused(f *fixture) {
	f.update(put("a", "1"))
	f.recordChanges()
	before := f.records.Records(naming.ServiceKey{}, "things")
	stale := consistency.Update{RecordKey: thing("a"), Value: []byte("2"), IfVersion: new(uint64)}
	group := func(outer consistency.Update, members ...consistency.Update) error {
		outer.With = members
		return f.records.Update(f.Context(), outer)
	}
	require.ErrorIs(f, group(stale, put("b", "x")), consistency.ErrConflict)
	require.ErrorIs(f, group(put("b", "x"), put("c", "x"), stale), consistency.ErrConflict)
	noObject := consistency.Update{RecordKey: thing("a"), Set: []consistency.Field{{Path: []string{"b"}, Value: []byte("2")}}}
	require.ErrorContains(f, group(noObject, put("b", "x")), "set field")
	nested := put("c", "x")
	nested.With = []consistency.Update{put("d", "x")}
	require.ErrorContains(f, group(put("b", "x"), nested), "must have no members")
	require.Equal(f, before, f.records.Records(naming.ServiceKey{}, "things"))
	require.Empty(f, f.recordChanges())
}

func groupConditions(f *fixture) {
	f.update(put("a", "1"))
	f.recordChanges()
	before := f.records.Record(thing("a"))
	condition := consistency.Update{RecordKey: thing("a"), IfVersion: &before.Version}
	u := put("b", "x")
	u.With = []consistency.Update{condition, {RecordKey: thing("absent"), IfVersion: new(uint64)}}
	f.update(u)
	condition.With = []consistency.Update{put("c", "x")}
	f.update(condition)
	require.Equal(f, before, f.records.Record(thing("a")))
	require.Len(f, f.recordChanges(), 2)

	f.update(consistency.Update{RecordKey: thing("a")})
	require.Greater(f, f.records.Record(thing("a")).Version, before.Version, "outside a group it renews the version, as in all existing logs")
	require.ErrorIs(f, f.records.Update(f.Context(), condition), consistency.ErrConflict)
}
