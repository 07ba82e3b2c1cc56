package panics

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func explode() error { panic("a secret") }

func TestCatch_KeepsValueAndStackForTheLog(t *testing.T) {
	t.Parallel()
	var logged strings.Builder
	log := slog.New(slog.NewTextHandler(&logged, nil))

	require.NoError(t, Catch(func() error { return nil }))
	require.Equal(t, io.EOF, Catch(func() error { return io.EOF }))
	require.False(t, Log(log, io.EOF))
	require.Empty(t, logged.String())

	err := fmt.Errorf("import: %w", Catch(explode))
	require.EqualError(t, err, "import: internal error; see the log of the node")
	require.True(t, Log(log, err, "request", "import"))
	for _, want := range []string{"a secret", "panics.explode", "request=import"} {
		require.Contains(t, logged.String(), want)
	}
}

func TestGroups_RepeatAPanicInWait(t *testing.T) {
	t.Parallel()
	group, running := NewGroup(t.Context(), 1)
	group.Go(func() error { return io.EOF })
	require.Equal(t, io.EOF, group.Wait())
	require.Error(t, running.Err())

	group, _ = NewGroup(t.Context(), 1)
	group.Go(func() error { return io.EOF })
	group.Go(func() error {
		var inner WaitGroup
		inner.Go(func() { _ = explode() })
		inner.Wait()
		return nil
	})
	var caught *Error
	require.ErrorAs(t, Catch(group.Wait), &caught, "an earlier error does not hide it")
	require.Contains(t, string(caught.stack), "panics.explode")
}
