package server

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/internal/problem/problemtest"
	"rollcall/server"
)

func TestSettings_ThatWouldFailTheNextStart_AreAProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path, flags := filepath.Join(dir, "rollcall.yaml"), new(pflag.FlagSet)
		settings.AddFlags(flags)
		write := func(line string) {
			require.NoError(t, os.WriteFile(path, []byte("bind: 127.0.0.1\ndata-dir: "+dir+"\n"+line), 0o600))
		}
		write("")
		log, status := problemtest.Part()
		go watchSettings(t.Context(), log, path, server.DefaultConfig(), func() (server.Config, error) {
			cfg, _, err := settings.Load(path, flags, nil)
			return cfg, err
		})
		for _, line := range []string{"port: [", "prot: 1", "webhooks-file: " + dir + "/missing"} {
			write(line)
			require.Contains(t, problemtest.Await(t, status, "reload-failed").Text, path)
			write("log-format: json")
			problemtest.AwaitEnd(t, status, "reload-failed")
		}
	})
}
