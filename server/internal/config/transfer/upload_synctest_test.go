package transfer

import (
	"archive/zip"
	"bytes"
	"io"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/internal/bundle"
)

// send passes a small zip through an upload, which it leaves open.
func send(t *testing.T, u *Upload) error {
	t.Helper()
	var file bytes.Buffer
	w := zip.NewWriter(&file)
	content, err := w.Create("g/a.txt")
	require.NoError(t, err)
	_, err = io.WriteString(content, "text")
	require.NoError(t, err)
	require.NoError(t, w.Close())
	if err := u.Receive(t.Context(), &file); err != nil {
		return err
	}
	_, err = u.Open(t.Context(), bundle.Options{})
	return err
}

func TestUploads_StalledOnesBlockNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		uploads := NewUploads()
		for range 10 {
			body, client := io.Pipe()
			defer func() { _ = client.Close() }()
			go func() { _ = uploads.Begin().Receive(t.Context(), body) }()
			_, err := io.WriteString(client, "PK")
			require.NoError(t, err)
		}
		require.NoError(t, send(t, uploads.Begin()))
	})
}

func TestUploads_WaitForASlotOrForMemoryEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		uploads := NewUploads()
		first, second, third := uploads.Begin(), uploads.Begin(), uploads.Begin()
		require.NoError(t, send(t, first))
		require.NoError(t, send(t, second))
		require.ErrorIs(t, send(t, third), ErrBusy)
		third.Close()
		first.Close()
		second.Close()

		require.True(t, uploads.memory.TryAcquire(maxImports*MaxUpload), "all memory is free again")
		require.ErrorIs(t, send(t, uploads.Begin()), ErrBusy)
		uploads.memory.Release(maxImports * MaxUpload)
		require.NoError(t, send(t, uploads.Begin()))
	})
}
