package events

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
)

func TestLog_EventsOfConfigurations_StayApartAndSurviveARestart(t *testing.T) {
	dir := t.TempDir()
	n := cluster{}.start(t, "n1", dir)
	e := api.Event{
		Kind: api.EventGrayPublished, Namespace: "public", Group: "DEFAULT_GROUP", DataID: "shop",
		Version: 7, Origin: 2, Release: "beta", Broken: true, Text: "a note",
	}
	n.Record(e)
	n.Record(e) // numbers start again after a removal is forgotten
	require.Empty(t, n.all(t, api.EventQuery{}))
	n.stop()

	list, err := cluster{}.start(t, "n1", dir).QueryWithConfigs(t.Context(), api.EventQuery{DataID: "shop"}, Reader{
		Configs: naming.AllVisible(), Identified: naming.AllVisible(), Services: naming.AllVisible(),
	})
	require.NoError(t, err)
	require.Len(t, list.Items, 2)
	e.ID, e.Time, e.Node, e.Count = list.Items[0].ID, list.Items[0].Time, "n1", 1
	require.Equal(t, e, list.Items[0])
}
