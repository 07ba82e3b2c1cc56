package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

func TestOutput_YAML_HasTheValuesOfJSON(t *testing.T) {
	value := map[string]any{
		"texts": []string{"", "true", "no", "010", "1e3", "null", "a: b", "a\nb", "\x1b[2J", "\u202e", " x", "2026-01-01"},
		"large": uint64(1<<63 + 1), "none": nil, "empty": []int{}, strings.Repeat("k", 2000): 0.5,
	}
	var out bytes.Buffer
	require.NoError(t, writeYAML(&out, value))
	var read any
	require.NoError(t, yaml.Unmarshal(out.Bytes(), &read))
	want, err := json.Marshal(value)
	require.NoError(t, err)
	got, err := json.Marshal(read)
	require.NoError(t, err)
	require.Equal(t, string(want), string(got))
}

func TestOutput_YAML_KeepsALongValueInOneLine(t *testing.T) {
	long := strings.Repeat("word ", 40) + "end"
	var out bytes.Buffer
	require.NoError(t, writeYAML(&out, map[string]string{"text": long}))
	require.Equal(t, "text: "+long+"\n", out.String())
}

func TestWaitFlag_TakesAnOptionalDuration(t *testing.T) {
	for line, want := range map[string]time.Duration{
		"a": 0, "a --wait": time.Minute, "--wait a": time.Minute, "a --wait=5s": 5 * time.Second,
		"a --wait 5s": 5 * time.Second, "--wait 5s a": 5 * time.Second, "--wait 5s": time.Minute, "a --wait=false": 0,
		"a --wait=yes": time.Minute, "a --wait=0": 0,
	} {
		c := Plain(Spec{Name: "x", Args: []Arg{{Name: "NAME"}}, Run: cobra.ExactArgs(1)})
		wait := WaitFlag(c, time.Minute)
		c.SetArgs(strings.Fields(line))
		require.NoError(t, c.Execute(), line)
		require.Equal(t, want, *wait, line)
	}
}
