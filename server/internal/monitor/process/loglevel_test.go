package process

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestLogLevels(t *testing.T) {
	var out strings.Builder
	levels := new(LogLevels)
	log := slog.New(levels.Handler(slog.NewTextHandler(&out, nil))).With("node", "n")
	http := log.With("component", "http")
	says := func() string {
		out.Reset()
		log.Debug("plain debug")
		log.Info("plain info")
		http.Debug("http debug")
		http.Warn("http warn")
		var got []string
		for line := range strings.Lines(out.String()) {
			_, rest, _ := strings.Cut(line, `msg="`)
			words, _, _ := strings.Cut(rest, `"`)
			got = append(got, words)
		}
		return strings.Join(got, ", ")
	}
	require.Equal(t, "plain info, http warn", says())
	require.NoError(t, levels.SetLogLevel("http", "debug"))
	require.Equal(t, "plain info, http debug, http warn", says())
	require.NoError(t, levels.SetLogLevel("root", "ERROR"))
	require.Equal(t, "http debug, http warn", says())
	require.NoError(t, levels.SetLogLevel("naming-server", "OFF"), "as the original calls it")
	require.Empty(t, says())
	var invalid *naming.InvalidError
	require.ErrorAs(t, levels.SetLogLevel("nobody", "INFO"), &invalid)
	require.ErrorAs(t, levels.SetLogLevel("http", "loud"), &invalid)
	require.Empty(t, says())
}
