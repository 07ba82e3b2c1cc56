package raftstore

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestUpdate_GroupsAndTheDataKeyHaveTheirFormat(t *testing.T) {
	plain := settings(service(1), 0.5)
	group := plain
	group.With = []consistency.Update{{RecordKey: plain.RecordKey, IfVersion: new(uint64)}}
	key := consistency.Update{RecordKey: consistency.DataKeyRecord(), Value: []byte("sealed")}
	for want, updates := range map[uint32][]consistency.Update{0: {plain}, groupFormat: {group, key}} {
		for _, u := range updates {
			require.Equal(t, want, must(formatOf(must(EncodeUpdate(u)))))
		}
	}

	var file bytes.Buffer
	require.NoError(t, (&image{records: []consistency.Record{{RecordKey: key.RecordKey, Version: 1, Value: key.Value}}}).write(&file))
	require.EqualValues(t, groupFormat, must(readSnapshot(&file)).format)
}
