package settings

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDeprecatedSettings_SelectTheFormerBootstrapExpect(t *testing.T) {
	for _, c := range []struct {
		args string
		want int
	}{
		{"--join 127.0.0.1:1", 0},
		{"--push-max 1s", 0},
		{"--join 127.0.0.1:1 --push-max 1s", 1},
		{"--join 127.0.0.1:1 --push-max 1s --bootstrap-expect 0", 0},
		{"--join 127.0.0.1:1 --push-max 1s --bootstrap-expect 3", 3},
	} {
		cfg, err := load(t, "bind: 127.0.0.1", strings.Fields(c.args)...)
		require.NoError(t, err)
		require.Equal(t, c.want, cfg.BootstrapExpect, c.args)
	}
}
