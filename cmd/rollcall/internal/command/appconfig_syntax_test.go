package command

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
)

func TestAppConfigCheck_NamesFileLineAndColumn(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("ROLLCALL_SERVER", stoppedServer())
	for name, content := range map[string]string{
		"good.yml": "\uFEFFa: ${x}\r\n", "bad.yaml": "a: 1\na: 2\n", "tab.yaml": "a:\t1\n", "bad.xml": "<a>\x1b</a>", "notes.txt": "{",
	} {
		require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
	}
	for _, c := range []struct {
		args []string
		code int
		out  string
	}{
		{[]string{"good.yml", "notes.txt"}, 0, "good.yml: valid yaml\nnotes.txt: not checked"},
		{[]string{"bad.yaml", "good.yml"}, 1, "bad.yaml:2:1: the key is already defined in line 1\ngood.yml: valid"},
		{[]string{"tab.yaml"}, 0, "tab.yaml:1:3: warning: Spring Boot cannot load this: a tab"},
		{[]string{"tab.yaml", "--jq", ".[0] | .warning and (.broken | not)"}, 0, "true\n"},
		{[]string{"bad.xml"}, 1, "bad.xml:1:"},
		{[]string{"absent.yaml"}, 1, "absent.yaml"},
		{[]string{"notes.txt"}, 1, "not checked"},
		{[]string{"--type", "json", "notes.txt"}, 1, "notes.txt:1:2: "},
		{[]string{"--type", "json", "-"}, 0, "-: valid json"},
		{[]string{"--type", "ini", "notes.txt"}, 2, ""},
		{[]string{"bad.yaml", "--jq", ".[0].line"}, 1, "2\n"},
	} {
		s := typed(t, cli.Terminals{}, "{}", append([]string{"appconfig", "check"}, c.args...)...)
		require.Equal(t, c.code, cli.ExitCode(s.err), "%s: %v", c.args, s.err)
		require.Contains(t, s.out, c.out)
		require.NotContains(t, s.out, "\x1b")
	}
}

func TestAppConfigSyntax_DecidesAboutBrokenFiles(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	require.Regexp(t, `public +warn`, piped(t, "appconfig", "syntax").out)
	require.NoError(t, typed(t, cli.Terminals{}, "a: [", "appconfig", "set", "shop.yaml").err)
	require.Regexp(t, `config-created +shop.yaml .* version 1; md5 [0-9a-f]{32}; syntax error`, piped(t, "events", "--data-id", "shop.yaml").out)
	require.ErrorContains(t, piped(t, "events", "shop.yaml").err, "--data-id shop.yaml")
	require.Regexp(t, `configuration created +shop.yaml +\{"broken":true`, piped(t, "audit", "--data-id", "shop.yaml").out)

	require.Regexp(t, `public +refuse`, piped(t, "appconfig", "syntax", "refuse").out)
	require.ErrorContains(t, typed(t, cli.Terminals{}, "a: {", "appconfig", "set", "shop.yaml").err, "line 1, column 5")
	require.Equal(t, 2, cli.ExitCode(piped(t, "appconfig", "syntax", "strict").err))

	require.Regexp(t, `prod +warn`, appconfigExits(t, 0, "syntax", "-n", "prod").out, "before the first publication")
	require.Regexp(t, `prod +refuse`, appconfigExits(t, 0, "syntax", "refuse", "-n", "prod").out)
	require.ErrorContains(t, typed(t, cli.Terminals{}, "a: {", "appconfig", "set", "shop.yaml", "-n", "prod").err, "prod refuses")

	const tagged, warning = "rules:\n- !SHARDING\n  tables: {}\n", "not valid yaml for Spring Boot, line 2, column 3: !SHARDING"
	set := typed(t, cli.Terminals{}, tagged, "appconfig", "set", "shards.yaml", "-n", "prod")
	require.NoError(t, set.err)
	require.Contains(t, set.errs, warning)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "more.yaml"), []byte(tagged), 0o600))
	require.Contains(t, appconfigExits(t, 0, "apply", dir, "-n", "prod").out, warning)
	require.NotContains(t, appconfigExits(t, 0, "list", "-n", "prod", "-o", "json").out, "broken")
}
