package appconfig_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
)

func TestAppConfigCheck_NamesFileLineAndColumn(t *testing.T) {
	t.Chdir(t.TempDir())
	sh := withoutServer(t)
	for name, content := range map[string]string{
		"good.yml": "\uFEFFa: ${x}\r\n", "bad.yaml": "a: 1\na: 2\n", "tag.yaml": "a: !x 1\n", "bad.xml": "<a>\x1b</a>", "notes.txt": "{",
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
		{[]string{"tag.yaml"}, 0, "tag.yaml:1:4: warning: Spring Boot cannot load this: "},
		{[]string{"tag.yaml", "--jq", ".[0] | .warning and (.broken | not)"}, 0, "true\n"},
		{[]string{"bad.xml"}, 1, "bad.xml:1:"},
		{[]string{"absent.yaml"}, 1, "absent.yaml"},
		{[]string{"notes.txt"}, 1, "not checked"},
		{[]string{"--type", "json", "notes.txt"}, 1, "notes.txt:1:2: "},
		{[]string{"--type", "json", "-"}, 0, "-: valid json"},
		{[]string{"--type", "ini", "notes.txt"}, 2, ""},
		{[]string{"bad.yaml", "--jq", ".[0].line"}, 1, "2\n"},
	} {
		s := sh.Input("{}").Run(append([]string{"appconfig", "check"}, c.args...)...)
		require.Equal(t, c.code, s.Code, "%s: %v", c.args, s.Err)
		require.Contains(t, s.Out, c.out)
		require.NotContains(t, s.Out, "\x1b")
	}
}

func TestAppConfigSyntax_DecidesAboutBrokenFiles(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	require.Regexp(t, `public +warn`, sh.Run("appconfig", "syntax").Out)
	require.ErrorContains(t, sh.Input("a: [").Run("appconfig", "set", "shop.yaml").Err, "line 1, column 5")
	require.NoError(t, sh.Input("a: [").Run("appconfig", "set", "shop.yaml", "--force").Err)
	require.Regexp(t, `config-created +shop.yaml .* version 1; syntax error`, sh.Run("events", "--data-id", "shop.yaml").Out)
	require.ErrorContains(t, sh.Run("events", "shop.yaml").Err, "--data-id shop.yaml")
	require.Regexp(t, `configuration created +shop.yaml +\{"broken":true`, sh.Run("audit", "--data-id", "shop.yaml").Out)

	require.Regexp(t, `public +refuse`, sh.Run("appconfig", "syntax", "refuse").Out)
	require.ErrorContains(t, sh.Input("a: {").Run("appconfig", "set", "shop.yaml").Err, "line 1, column 5")
	require.Equal(t, 2, sh.Run("appconfig", "syntax", "strict").Code)

	require.Regexp(t, `prod +warn`, exits(t, sh, 0, "syntax", "-n", "prod").Out, "before the first publication")
	sh.AddNamespaces("prod")
	require.Regexp(t, `prod +refuse`, exits(t, sh, 0, "syntax", "refuse", "-n", "prod").Out)
	inProd := configNamed("shop.yaml")
	inProd.Namespace = "prod"
	require.ErrorContains(t, admintest.Set(t.Context(), node.Admin, inProd, "a: {", ""), "prod refuses")

	const tagged, warning = "rules:\n- !SHARDING\n  tables: {}\n", "not valid yaml for Spring Boot, line 2, column 3: !SHARDING"
	set := sh.Input(tagged).Run("appconfig", "set", "shards.yaml", "-n", "prod")
	require.NoError(t, set.Err)
	require.Contains(t, set.Notes, warning)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "more.yaml"), []byte(tagged), 0o600))
	require.Contains(t, exits(t, sh, 0, "apply", dir, "-n", "prod").Out, warning)
	require.NotContains(t, exits(t, sh, 0, "list", "-n", "prod", "-o", "json").Out, "broken")
}

func TestAppConfigSet_FollowsTheLoadersOfSpring(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	const commented = "{\n  \"pool\": 10, // for each node\n  \"retries\": 3\n}\n"
	outputOf(sh, commented, "set shop.json")
	require.Equal(t, commented, exits(t, sh, 0, "get", "shop.json").Out)
	require.ErrorContains(t, runLine(sh, "{\"pool\": 10, // for each node\n", "set cut.json").Err, "unexpected end")

	require.ErrorContains(t, runLine(sh, "pool:\t10\n", "set shop.yaml").Err, "line 1, column 6: a tab cannot")
	outputOf(sh, "pool:\t10\n", "set shop.yaml --force")
}

func TestAppConfig_YAMLPlaceholders_AreAWarningUnlessTheNamespaceRefuses(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := configDir(t, "a.yaml", "version: @project.version@\n", "b.yaml", "hosts: [${a}, ${b}]\n")
	out := outputOf(sh, "", "apply "+dir)
	require.Contains(t, out, "a.yaml: not valid yaml for Spring Boot, line 1, column 10")
	require.Contains(t, out, "2 created")

	outputOf(sh, "", "syntax refuse")
	outputOf(sh, "", "apply "+dir) // it is unchanged
	const broken = "password: @Kettle@42\n"
	for _, line := range []string{"set a.yaml", "gray set a.yaml --tag x", "apply " + configDir(t, "c.yaml", broken)} {
		require.Error(t, runLine(sh, broken, line).Err, line)
		outputOf(sh, broken, line+" --force")
	}
	outputOf(sh, "", "gray promote a.yaml")
	outputOf(sh, "", "rollback a.yaml --to 1")
}
