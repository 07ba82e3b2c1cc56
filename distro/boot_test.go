package distro

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNextBoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "boot")
		now := time.Now().UnixMilli()
		const hour, wait = 3_600_000, 120_000
		for name, c := range map[string]struct {
			content string
			want    int64
		}{
			"first start":                    {"", now},
			"not readable":                   {"x", now},
			"clock as before":                {fmt.Sprintln(now-1, 0), now},
			"another node's clock was ahead": {fmt.Sprintln(now+hour-1, hour), now + hour},
			"restart at once":                {fmt.Sprintln(now, 0), now + 1},
			"restart at once, with rounding": {fmt.Sprintln(now+1, 0), now + 2},
			"clock set back":                 {fmt.Sprintln(now+hour, 0), now + hour + wait},
			"clock set back, and ahead":      {fmt.Sprintln(now+2*hour, hour), now + 2*hour + wait},
		} {
			require.NoError(t, os.WriteFile(file, []byte(c.content), 0o600))
			boot, err := NextBoot(file)
			require.NoError(t, err)
			require.Equal(t, c.want, int64(boot), name)
			b, err := os.ReadFile(file)
			require.NoError(t, err)
			require.Equal(t, fmt.Sprintln(c.want, c.want-now), string(b), name)
		}
	})
}
