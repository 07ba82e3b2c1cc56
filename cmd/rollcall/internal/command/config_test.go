package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/server"
)

// load loads a configuration from flags, and from a file if the text is not empty.
func load(t *testing.T, file string, args ...string) (server.Config, error) {
	t.Helper()
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	settings.AddFlags(flags)
	if file != "" {
		path := filepath.Join(t.TempDir(), "rollcall.yaml")
		require.NoError(t, os.WriteFile(path, []byte(file), 0o600))
		args = append(args, "--config", path)
	}
	require.NoError(t, flags.Parse(args))
	cfg, _, err := settings.Load(flags, input.ProcessVariables())
	return cfg, err
}
