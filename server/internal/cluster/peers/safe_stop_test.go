package peers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestElectorate_AllowsStop(t *testing.T) {
	const timeout = 25 * time.Second
	for name, c := range map[string]struct {
		electorate
		waited time.Duration
		want   bool
	}{
		"healthy":                    {electorate{all: 3, staying: 2}, 0, true},
		"one is dead":                {electorate{all: 3, staying: 1}, time.Hour, false},
		"two are dead":               {electorate{all: 3}, 0, true},
		"two nodes":                  {electorate{all: 2, staying: 1}, 0, true},
		"all stop":                   {electorate{all: 3, stopping: 2}, 0, true},
		"scale-down":                 {electorate{all: 5, staying: 3, stopping: 1}, 0, true},
		"scale-down beside a dead":   {electorate{all: 5, staying: 2, stopping: 1}, 0, false},
		"the other may be stopping":  {electorate{all: 3, staying: 1, stopping: 1}, timeout, false},
		"the other waits too":        {electorate{all: 3, staying: 1, stopping: 1}, timeout + 1, true},
		"the other has the next one": {electorate{all: 3, staying: 1, stopping: 1, ahead: 1}, timeout + 1, false},
	} {
		require.Equal(t, c.want, c.allowsStop(c.waited, timeout), name)
	}
}
