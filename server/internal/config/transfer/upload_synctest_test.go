package transfer

import (
	"archive/zip"
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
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
	if err := u.Receive(&file); err != nil {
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
			go func() { _ = uploads.Begin().Receive(body) }()
			_, err := io.WriteString(client, "PK")
			require.NoError(t, err)
		}
		require.NoError(t, send(t, uploads.Begin()))
	})
}

func TestUploads_WaitForASlotEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		uploads := NewUploads()
		first, second, third := uploads.Begin(), uploads.Begin(), uploads.Begin()
		require.NoError(t, send(t, first))
		require.NoError(t, send(t, second))
		require.ErrorIs(t, send(t, third), ErrBusy)
		third.Close()
		first.Close()
		second.Close()
		require.NoError(t, send(t, uploads.Begin()))
	})
}

func TestUpload_CostFollowsItsSize_AndEndsWithItsCaller(t *testing.T) {
	open := func(ctx context.Context, files int, extension, unit string) (*bundle.Bundle, error) {
		var file bytes.Buffer
		w := zip.NewWriter(&file)
		for n := range files {
			content, err := w.Create(fmt.Sprint("g/", n, extension))
			require.NoError(t, err)
			_, err = io.WriteString(content, strings.Repeat(unit, 120_000))
			require.NoError(t, err)
		}
		require.NoError(t, w.Close())
		u := NewUploads().Begin()
		require.NoError(t, u.Receive(&file))
		return u.Open(ctx, bundle.Options{})
	}
	for extension, unit := range map[string]string{".yaml": "a,", ".toml": "1,", ".xml": "<a="} {
		_, err := open(t.Context(), 3, extension, unit)
		require.ErrorContains(t, err, "too many keys and list items", extension)
	}
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	b, err := open(ctx, 1, ".yaml", "a,")
	require.NoError(t, err)
	leave()
	_, err = b.Files[0].Content()
	require.ErrorContains(t, err, context.Canceled.Error())
}
