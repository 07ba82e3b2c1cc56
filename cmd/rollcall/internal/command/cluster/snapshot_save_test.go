package cluster

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A failed snapshot creates no file, and does not change an older one.
func TestSaveFile_BrokenOff(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte("old"), 0o600))
	lost := errors.New("connection lost")
	_, err := saveFile(path, true, func(w io.Writer) error {
		_, err := io.WriteString(w, "rollcall snapshot\n and then nothing")
		return errors.Join(err, lost)
	})
	require.ErrorIs(t, err, lost)
	_, err = saveFile(path, true, func(w io.Writer) error {
		_, err := io.WriteString(w, "something else that a proxy might answer")
		return err
	})
	require.ErrorContains(t, err, "no snapshot of Rollcall")
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "old", string(content))
	left, err := os.ReadDir(filepath.Dir(path))
	require.NoError(t, err)
	require.Len(t, left, 1)
}
