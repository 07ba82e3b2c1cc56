package appconfig

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestSources_AppliesOfTheLastReleaseCountForAll(t *testing.T) {
	var h head
	require.NoError(t, json.Unmarshal([]byte(`{"last":3,"applied":3}`), &h)) // 0.7.0 has found version 3 equal
	h.markApplied("first", 3)
	written := &Version{Number: 2, Batch: api.Batch{Kind: api.BatchImport}}
	for _, source := range []string{"first", "second", api.SourceFiles} {
		require.True(t, h.isApplied(written, source))
		require.True(t, h.isApplied(&Version{Number: 3}, source))
		require.False(t, h.isApplied(&Version{Number: 1}, source))
	}
}

func TestSources_AreBounded_AndLeaveAStoredHeadAlone(t *testing.T) {
	var stored head
	for n := range maxSources {
		stored.markApplied(fmt.Sprint("source ", n), 1)
	}
	next := stored
	next.markApplied("source 0", 2)
	next.markApplied("another", 2)
	require.Len(t, next.Sources, maxSources)
	require.EqualValues(t, 2, next.appliedBy("source 0"))
	require.Zero(t, next.appliedBy("source 1"), "the oldest mark is dropped")
	require.EqualValues(t, 1, stored.appliedBy("source 0"))
}
