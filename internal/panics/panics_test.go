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
