package main

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

func TestOutput_FormatsAndColor(t *testing.T) {
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	t.Setenv("NO_COLOR", "")
	t.Setenv("TERM", "xterm")
	name := piped(t, "node", "list", "--jq", ".[].name").out
	require.Equal(t, name, piped(t, "node", "list", "-o", "name").out)
	require.Equal(t, "true\n", piped(t, "node", "compare", "--jq", ".agree").out)
	require.Contains(t, piped(t, "node", "state", "-o", "yaml").out, "\nrole: leader\n")
	require.ErrorContains(t, piped(t, "node", "list", "--jq", ".name").err, "-o json shows its input")
	for _, mistake := range [][]string{{"-o", "xml"}, {"--jq", ".["}, {"--jq", ".", "-o", "name"}} {
		require.Equal(t, 2, exitCode(piped(t, append([]string{"node", "list"}, mistake...)...).err), mistake)
	}

	plain, terminal := piped(t, "node", "list").out, terminals{true, true, true}
	require.NotContains(t, plain, "\x1b")
	require.Less(t, strings.Index(plain, "\n"), 100)
	require.Contains(t, typed(t, terminal, "", "node", "list").out, "\x1b[32mready\x1b[0m")
	require.NotContains(t, typed(t, terminal, "", "node", "list", "-o", "json").out, "\x1b")
	t.Setenv("NO_COLOR", "1")
	require.Equal(t, plain, typed(t, terminal, "", "node", "list").out)

	require.Equal(t, name+":4\n", piped(t, "__complete", "node", "drain", "").out)
	require.Equal(t, "wide\n:4\n", piped(t, "__complete", "node", "list", "-o", "w").out)
	require.NoError(t, piped(t, "instance", "register", "orders", "--ip", "127.0.0.1", "--port", "1").err)
	require.Equal(t, "orders\n:4\n", piped(t, "__complete", "instance", "list", "or").out)
	for _, server := range []string{stoppedServer(), silentServer(t) + "," + stoppedServer()} {
		s := piped(t, "__complete", "instance", "list", "--server", server, "or")
		require.Equal(t, ":4\n", s.out)
		require.NotContains(t, s.errs, "answer")
	}
}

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

func TestWaitFlag_TakesAnOptionalDuration(t *testing.T) {
	for line, want := range map[string]time.Duration{
		"a": 0, "a --wait": time.Minute, "--wait a": time.Minute, "a --wait=5s": 5 * time.Second,
		"a --wait 5s": 5 * time.Second, "--wait 5s a": 5 * time.Second, "--wait 5s": time.Minute, "a --wait=false": 0,
		"a --wait=yes": time.Minute, "a --wait=0": 0,
	} {
		c := &cobra.Command{Use: "x NAME", Args: cobra.ExactArgs(1), RunE: cobra.ExactArgs(1)}
		wait := waitFlag(c, time.Minute)
		readWaitArguments(c)
		c.SetArgs(strings.Fields(line))
		require.NoError(t, c.Execute(), line)
		require.Equal(t, want, *wait, line)
	}
}
