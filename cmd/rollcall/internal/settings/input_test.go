package settings

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInput_DoubtfulValuesGetAWarning(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("$HOME", 0o700))
	for key, value := range map[string]string{"data-dir": "$HOME/x", "audit-log": "log-$HOST", "advertise": "0.0.0.0", "node": "n1\r"} {
		_, warnings, err := mergeSettings(nil, nil, nil, givenValues{key: value})
		require.NoError(t, err)
		require.Len(t, warnings, 1, key)
		require.Contains(t, warnings[0], key+" is ")
	}
}

func TestInput_MissingSeedGetsAWarningUntilTheNodeHasData(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("used/raft", 0o700))
	for dir, count := range map[string]int{"new": 1, "used": 0} {
		_, warnings, err := mergeSettings(nil, nil, nil, givenValues{"data-dir": dir, "appconfig-seed": "a=used,b=absent"})
		require.NoError(t, err)
		require.Equal(t, count, strings.Count(strings.Join(warnings, "\n"), "appconfig-seed has"), dir)
	}
}
