package registry

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/naming"
)

func TestRegister_WarnsOfATimeThatIsNoNumber(t *testing.T) {
	for _, key := range []string{naming.MetaBeatInterval, naming.MetaBeatTimeout, naming.MetaDeleteTimeout} {
		f := newFixture(t)
		var log bytes.Buffer
		f.log = problem.NewReporter(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn})))
		logged := func(value string) string {
			log.Reset()
			f.register(t, service("a"), host("127.0.0.1", func(i *naming.Registration) {
				i.Metadata = naming.MetadataOf(map[string]string{key: value})
			}))
			return log.String()
		}
		require.Empty(t, logged("10000"))
		require.Contains(t, logged("60s"), key+" is '60s'")
		require.Empty(t, logged("61s"), "too soon for another warning")
	}
}
