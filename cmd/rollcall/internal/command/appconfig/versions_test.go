package appconfig_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestAppConfig_NumbersStayAndPositionsShift(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for n := 1; n <= 7; n++ {
		require.Contains(t, requireSet(t, sh, fmt.Sprint("v", n), "a", "--note", fmt.Sprint("note", n)), fmt.Sprint("as version ", n))
	}
	require.Contains(t, requireSet(t, sh, "v7", "a"), "nothing changed")
	require.Contains(t, requireSet(t, sh, "v8", "a", "--dry-run"), "dry run")
	expect(sh, "appconfig set a --if-number 6", 1, "it has version 7")
	require.Regexp(t, `NOTE\n7 +changed +live .* note7\n6 +changed +- +2 .* note6\n`, expect(sh, "appconfig history a", 0, "VERSION"))
	table := expect(sh, "appconfig history a --all", 0, "VERSION  ACTION")
	require.Regexp(t, `(?m)^7 +changed +live .* note7\n6 +changed `, table)
	require.Equal(t, "7,6,5,4,3,2,1\n", sh.Run("appconfig", "history", "a", "--jq", `map(.number) | join(",")`).Out)
	require.Equal(t, "7\n", sh.Run("appconfig", "history", "a", "--all", "--jq", "length").Out)

	expect(sh, "appconfig rollback a --to 1 --note back", 0, "as version 8")
	require.Equal(t, "v1", sh.Run("appconfig", "get", "a").Out)
	expect(sh, "appconfig rollback a --to 7", 0, "as version 9")
	require.Equal(t, "v7", sh.Run("appconfig", "get", "a").Out)
	require.Equal(t, "v2", sh.Run("appconfig", "get", "a", "--number", "2").Out)
	expect(sh, "appconfig remove a --if-number 0", 1, "it has version 9")
	expect(sh, "appconfig remove a --dry-run", 0, "dry run")
	expect(sh, "appconfig remove a --if-number 9 --note unused", 0, "removed a")
	expect(sh, "appconfig history a --all", 0, "unused")
	expect(sh, "appconfig get a --number 10", 1, "marks a removal")
	expect(sh, "appconfig get a --number 11", 1, "no version 11")
}

func TestAppConfig_AttributesAndSyntax(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	require.Contains(t, requireSet(t, sh, "{\n  \"a\" 1}", "a.json", "--force", "--app", "shop", "--tags", "x,y"),
		"warning: a.json: content is not valid json, line 2, column 7")
	require.Regexp(t, `a.json .* 1 +broken +shop +x,y`, expect(sh, "appconfig list --tag y -o wide", 0, ""))
	expect(sh, "appconfig set a.json --keep-content --tags=", 0, "version 2")
	expect(sh, "appconfig list --tag y", 0, "note: the namespace")
	expect(sh, "appconfig list -A --app shop", 0, "a.json")
	expect(sh, "appconfig set a.json --keep-content", 2, "changes nothing")
	expect(sh, "appconfig set b.json", 1, "line 1")
	expect(sh, "appconfig syntax refuse", 0, "")
	expect(sh, "appconfig set b.json --force", 0, "warning")
	clitest.Eventually(t, func() bool { // a completion gives up after a moment
		return strings.Contains(sh.Run("__complete", "appconfig", "get", "b").Out, "b.json\n:")
	})
}

func TestAppConfig_Search(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.AddNamespaces("test")
	requireSet(t, sh, "x\nhost=db1\x1b[2J", "a")
	requireSet(t, sh, strings.Repeat("DB1\n", 12), "b", "-n", "test", "--group", "G")
	out := expect(sh, "appconfig search -i db1", 0, "and 2 more")
	require.Regexp(t, `public +DEFAULT_GROUP +a +2 +host=db1`, out)
	require.NotContains(t, out, "\x1b")
	expect(sh, "appconfig search db1 -n test", 1, "none of the configurations")
	require.Equal(t, "0\n", sh.Run("appconfig", "search", "db2", "--jq", "length").Out)
	require.Equal(t, "b\n", sh.Run("appconfig", "search", "DB1", "-n", "test", "-o", "name").Out)
}
