package raftstore

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
)

func TestUpdate_GroupsAndTheDataKeyHaveTheirFormat(t *testing.T) {
	t.Parallel()
	plain := settings(service(1), 0.5)
	group := plain
	group.With = []consistency.Update{{RecordKey: plain.RecordKey, IfVersion: new(uint64)}}
	key := consistency.Update{RecordKey: consistency.DataKeyRecord(), Value: []byte("sealed")}
	for want, updates := range map[uint32][]consistency.Update{0: {plain}, groupFormat: {group, key}} {
		for _, u := range updates {
			format, err := formatOf(must(EncodeUpdate(u)))
			require.NoError(t, err)
			require.Equal(t, want, format)
		}
	}

	var file bytes.Buffer
	require.NoError(t, (&image{records: []consistency.Record{{RecordKey: key.RecordKey, Version: 1, Value: key.Value}}}).write(&file))
	read, err := readSnapshot(&file)
	require.NoError(t, err)
	require.EqualValues(t, groupFormat, read.format)
}

func TestUpdate_OnlyAnApprovalRecordHasItsFormat(t *testing.T) {
	t.Parallel()
	key := consistency.RecordKey{Collection: consistency.CollectionApproval, Name: "prod"}
	plain := settings(service(1), 0.5)
	conditional := plain
	conditional.With = []consistency.Update{{RecordKey: key, IfVersion: new(uint64)}}
	for want, updates := range map[uint32][]consistency.Update{
		groupFormat: {conditional},
		approvalFormat: {
			{RecordKey: key, Value: []byte("{}")},
			{RecordKey: key, Value: []byte("{}"), With: []consistency.Update{plain}},
			{RecordKey: key, Delete: true},
		},
	} {
		for _, u := range updates {
			format, err := formatOf(must(EncodeUpdate(u)))
			require.NoError(t, err)
			require.Equal(t, want, format)
		}
	}

	var file bytes.Buffer
	require.NoError(t, (&image{records: []consistency.Record{{RecordKey: key, Version: 1, Value: []byte("{}")}}}).write(&file))
	read, err := readSnapshot(&file)
	require.NoError(t, err)
	require.EqualValues(t, approvalFormat, read.format)
}

func TestFormat_MemberThatHasNotReported_ReadsWhatTheLastReleaseReads(t *testing.T) {
	t.Parallel()
	s := ready(t, start(t, testConfig(t.TempDir())))
	require.NoError(t, s.raft.AddNonvoter("down", "down/n2/127.0.0.1:1", 0, wait).Error())
	require.NoError(t, s.checkMembers(oldestMemberFormat))
	require.ErrorContains(t, s.checkMembers(oldestMemberFormat+1), "cannot read this write, upgrade the node first")
}
