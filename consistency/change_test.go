package consistency_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func watchedTable() (*consistency.DataStore, *[]consistency.Change) {
	d, got := consistency.NewDataStore(), new([]consistency.Change)
	d.Watch(func(c consistency.Change) { *got = append(*got, c) })
	return d, got
}

func TestWatch_EachWriteOfABatchKeepsItsCause(t *testing.T) {
	d, got := watchedTable()
	a := new(naming.NewRegistration("10.0.0.1", 80))
	b := new(naming.NewRegistration("10.0.0.2", 80))
	d.Apply([]consistency.Write{changeOf("s", "p", a, 1, false), changeOf("s", "q", b, 2, false), changeOf("s", "q", b, 3, false)})
	require.Len(t, *got, 2, "an equal write is no change")
	closed, lost := changeOf("s", "p", a, 1, true), changeOf("s", "q", b, 3, true)
	closed.Cause, lost.Cause = consistency.CauseConnectionClosed, consistency.CauseNodeLost
	d.Apply([]consistency.Write{closed, lost, lost})
	require.Equal(t, []consistency.Change{
		{Key: closed.Key, Before: a, Cause: closed.Cause, Version: consistency.ChangeVersion{Version: closed.Version}},
		{Key: lost.Key, Before: b, Cause: lost.Cause, Version: consistency.ChangeVersion{Version: lost.Version}},
	}, (*got)[2:])
}

func TestWatch_ReplaceEmitsTheDifferences(t *testing.T) {
	d, got := watchedTable()
	i := new(naming.NewRegistration("10.0.0.1", 80))
	kept, gone := changeOf("s", "kept", i, 1, false), changeOf("s", "gone", i, 2, false)
	key := consistency.RecordKey{Collection: "things", Name: "a"}
	d.SetSource(consistency.SourceDisk)
	d.Replace([]consistency.Datum{kept.Datum, gone.Datum}, []consistency.Record{{RecordKey: key, Version: 3, Value: []byte{}}})
	require.Len(t, *got, 3)
	require.Equal(t, consistency.SourceDisk, (*got)[0].Source)

	d.SetSource(consistency.SourceLive)
	d.Replace([]consistency.Datum{kept.Datum}, nil)
	require.Equal(t, []consistency.Change{
		{Key: gone.Key, Before: i, Source: consistency.SourceSnapshot, Version: consistency.ChangeVersion{Version: gone.Version, Step: consistency.StepRemoved}},
		{
			Collection: "things", Name: "a", Old: []byte{}, Source: consistency.SourceSnapshot,
			Version: consistency.ChangeVersion{Version: consistency.Version{Time: 3}, Step: consistency.StepRemoved},
		},
	}, (*got)[3:])
}
