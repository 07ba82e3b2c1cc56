package audit

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

func TestFile_ReportsLostEntriesOnce(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	require.NoError(t, reader.Close())
	part, status := problemtest.Part()
	f := &File{log: part.Table.Reporter(slog.NewTextHandler(&log, nil)), file: writer}
	for range 2 {
		_, err = f.Write([]byte("a"))
		require.Error(t, err)
	}
	require.NoError(t, f.Close())
	require.Equal(t, 1, strings.Count(log.String(), "entries of the audit log are lost"))
	problemtest.Await(t, status, api.ProblemAuditLog)

	f.file, err = openToAppend(os.DevNull) // it has space
	require.NoError(t, err)
	_, err = f.Write([]byte("a"))
	require.NoError(t, errors.Join(err, f.Close()))
	problemtest.AwaitEnd(t, status, api.ProblemAuditLog)
}
