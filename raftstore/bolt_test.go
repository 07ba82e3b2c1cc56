package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestShrink_KeepsTheContent_AlsoIfOpenFilesCannotBeRenamed(t *testing.T) {
	t.Parallel()
	for _, pinsOpen := range []bool{false, true} {
		opened, err := openDisk(t.TempDir())
		require.NoError(t, err)
		d, ok := opened.(*boltDisk)
		require.True(t, ok)
		d.pinsOpen = pinsOpen
		require.NoError(t, d.SetUint64([]byte(keyCurrentTerm), 7))
		require.NoError(t, d.StoreLogs([]*raft.Log{{Index: 1, Data: make([]byte, 1<<20)}, {Index: 2, Data: []byte("kept")}}))
		require.NoError(t, d.DeleteRange(1, 1))
		before, _ := d.logBytes()

		require.NoError(t, d.shrink())
		after, _ := d.logBytes()
		require.Less(t, after, before)
		require.NoError(t, d.StoreLog(&raft.Log{Index: 3}))
		require.NoError(t, d.checkFile())
		require.NoFileExists(t, d.path()+unfinished)
		require.NoError(t, d.Close())

		again, err := openDisk(d.dir)
		require.NoError(t, err)
		var entry raft.Log
		require.NoError(t, again.GetLog(3, &entry))
		require.NoError(t, again.GetLog(2, &entry))
		require.Equal(t, "kept", string(entry.Data))
		term, err := again.GetUint64([]byte(keyCurrentTerm))
		require.NoError(t, err)
		require.EqualValues(t, 7, term)
		require.NoError(t, again.Close())
	}
}

// The disk watcher and a backup check the file at the same time.
func TestCheckFile_ConcurrentCallsWhileItGrows_FindNoDamage(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d, err := openDisk(dir)
	require.NoError(t, err)
	defer func() { require.NoError(t, d.Close()) }()
	var checkers sync.WaitGroup
	for range 4 {
		checkers.Go(func() {
			file, err := os.OpenFile(filepath.Join(dir, logFile), os.O_WRONLY|os.O_APPEND, 0)
			for n := 0; n < 5000 && err == nil; n++ {
				_, err = file.Write([]byte{0})
				err = errors.Join(err, d.checkFile())
			}
			if err := errors.Join(err, file.Close()); err != nil {
				t.Error(err)
			}
		})
	}
	checkers.Wait()
}
