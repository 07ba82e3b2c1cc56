package boltlog

import (
	"encoding/hex"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
)

// One entry as raft-boltdb v2.3.1 writes it, with and without MsgpackUseNewTimeFormat.
const (
	recorded        = "86aa417070656e6465644174a8000000146553f100a444617461a464617461aa457874656e73696f6e73a373756da5496e646578cd0102a45465726d03a45479706505"
	recordedOldTime = "86aa417070656e6465644174af010000000edce5e80000000005ffffa444617461a464617461aa457874656e73696f6e73a373756da5496e646578cd0102a45465726d03a45479706505"
)

func open(t *testing.T) *Store {
	t.Helper()
	s, err := Open(filepath.Join(t.TempDir(), "raft.db"), nil)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s
}

func TestStore_Entry_HasTheFormatOfRaftBoltDB(t *testing.T) {
	t.Parallel()
	s, key := open(t), []byte{0, 0, 0, 0, 0, 0, 1, 2}
	want := raft.Log{
		Index: 258, Term: 3, Type: raft.LogConfiguration, Data: []byte("data"), Extensions: []byte("sum"),
		AppendedAt: time.Unix(1700000000, 5).UTC(),
	}
	require.NoError(t, s.StoreLog(&want))
	require.NoError(t, s.db.View(func(tx *bbolt.Tx) error {
		require.Equal(t, recorded, hex.EncodeToString(tx.Bucket([]byte("logs")).Get(key)))
		return nil
	}))
	for _, text := range []string{recorded, recordedOldTime} {
		value, err := hex.DecodeString(text)
		require.NoError(t, err)
		require.NoError(t, s.db.Update(func(tx *bbolt.Tx) error { return tx.Bucket([]byte("logs")).Put(key, value) }))
		var got raft.Log
		require.NoError(t, s.GetLog(258, &got))
		require.Equal(t, want, got)
	}
}

func TestStore_DeleteRange_DeletesExactlyTheRange(t *testing.T) {
	t.Parallel()
	for _, size := range []uint64{6, 3000} { // inside the bucket's header, and on many pages
		s := open(t)
		var entries []*raft.Log
		for index := range size {
			entries = append(entries, &raft.Log{Index: index + 1})
		}
		require.NoError(t, s.StoreLogs(entries))
		require.NoError(t, s.DeleteRange(2, size-1))
		for index := uint64(2); index < size; index++ {
			require.ErrorIs(t, s.GetLog(index, new(raft.Log)), raft.ErrLogNotFound)
		}
		requireRange(t, s, 1, size)
		require.NoError(t, s.DeleteRange(0, size+1))
		requireRange(t, s, 0, 0)
	}
}

func requireRange(t *testing.T, s *Store, wantFirst, wantLast uint64) {
	t.Helper()
	first, err := s.FirstIndex()
	require.NoError(t, err)
	last, err := s.LastIndex()
	require.NoError(t, err)
	require.Equal(t, []uint64{wantFirst, wantLast}, []uint64{first, last})
}

func TestStore_Get_TellsEmptyFromMissing(t *testing.T) {
	t.Parallel()
	s := open(t)
	_, err := s.Get([]byte("key"))
	require.EqualError(t, err, "not found")
	require.NoError(t, s.Set([]byte("key"), nil))
	value, err := s.Get([]byte("key"))
	require.NoError(t, err)
	require.Empty(t, value)
}

func TestStore_GetLog_EntryOutlivesTheFile(t *testing.T) {
	t.Parallel()
	s, want := open(t), raft.Log{Index: 1, Data: make([]byte, 10_000), Extensions: []byte("sum")}
	require.NoError(t, s.StoreLogs([]*raft.Log{&want, {Index: 2, Data: []byte("other"), Extensions: []byte("new")}}))
	var got raft.Log
	require.NoError(t, s.GetLog(1, &got))
	require.NoError(t, s.GetLog(2, new(raft.Log)))
	require.NoError(t, s.Close())
	require.Equal(t, want, got)
}
