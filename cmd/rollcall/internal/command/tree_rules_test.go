package command

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"rollcall/cmd/rollcall/internal/cli"
)

// eachLeaf visits the commands that do something, apart from those that describe the program.
func eachLeaf(visit func(c *cobra.Command, path []string)) {
	eachCommand(newRoot(), func(c *cobra.Command, path []string) {
		if !c.HasSubCommands() && !c.Hidden && !slices.Contains([]string{"help", "completion", "version"}, path[0]) {
			visit(c, path)
		}
	})
}

// isList reports whether a command prints a list of what exists now.
func isList(c *cobra.Command) bool {
	return slices.Contains([]string{"list", "history", "report", "compare", "checks", "subscribers", "clients", "graph", "audit", "listeners"}, c.Name())
}

func isReading(c *cobra.Command) bool {
	return isList(c) || slices.Contains([]string{"get", "state", "inspect", "status", "explain", "events", "whoami", "watch"}, c.Name()) &&
		c.CommandPath() != "rollcall appconfig get"
}

// requireAccepted parses the first call of the program in a line of a shell, without running it.
func requireAccepted(t *testing.T, line string) {
	t.Helper()
	_, line, _ = strings.Cut(line, "rollcall ")
	var words []string
	for _, word := range regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\S)+`).FindAllString(line, -1) {
		if strings.ContainsAny(word[:1], "|<>#&") {
			break
		}
		words = append(words, strings.Trim(word, `'"`))
	}
	c, rest, err := newRoot().Find(words)
	require.NoError(t, err, line)
	require.NoError(t, c.ParseFlags(rest), line)
	if !strings.Contains(line, "xargs") {
		require.NoError(t, c.ValidateArgs(c.Flags().Args()), line)
	}
}

func TestCommandTree_HelpHasExamplesAndOnlyOptionsWithAnEffect(t *testing.T) {
	eachLeaf(func(c *cobra.Command, path []string) {
		examples := slices.DeleteFunc(strings.Split(c.Example, "\n"), func(line string) bool { return !strings.Contains(line, "rollcall ") })
		require.GreaterOrEqual(t, len(examples), 2, "examples of %s", path)
		for _, line := range examples {
			requireAccepted(t, line)
		}
		if c.Flag("jq") == nil {
			return
		}
		_, help, _ := strings.Cut(piped(t, append(path, "--help")...).out, "Flags:")
		lists := func(flag string) bool { return regexp.MustCompile(`(?m)^ +(-\w, )?--` + flag + `\b`).MatchString(help) }
		require.Equal(t, lists("context"), strings.Contains(help, "ROLLCALL_TOKEN"), "ROLLCALL_TOKEN in %s", path)
		require.True(t, !isReading(c) || lists("output") && lists("jq"), "-o and --jq in %s", path)
		require.True(t, !isList(c) || lists("watch"), "--watch in %s", path)
		if strings.Contains(c.Use, "SERVICE") || strings.Contains(c.Use, "DATAID") {
			require.True(t, lists("namespace") && lists("group"), "--namespace and --group in %s", path)
		}
		if slices.Contains([]string{"node", "snapshot", "role", "token", "switch", "login", "whoami", "healthcheck"}, path[0]) {
			require.False(t, lists("namespace") || lists("group"), "--namespace or --group in %s", path)
		}
		if irreversible := slices.Contains([]string{"delete", "remove", "leave"}, c.Name()); irreversible && path[0] != "context" && path[0] != "appconfig" {
			require.True(t, lists("yes"), "--yes in %s", path)
		}
		require.True(t, !isReading(c) || !lists("yes"), "--yes in %s", path)
	})
}

func TestCommandTree_IndexNamesCommandsThatExist(t *testing.T) {
	calls := regexp.MustCompile(`rollcall [^,\n]+`).FindAllString(rootHelp, -1)
	require.NotEmpty(t, calls)
	for _, call := range calls {
		requireAccepted(t, strings.Replace(call, "IP:PORT", "127.0.0.1:80", 1))
	}
	for _, c := range newRoot().Commands() {
		require.True(t, c.Hidden || c.GroupID != "", "%s has no group", c.Name())
	}
}

func TestCommandTree_ReadsHaveEveryFormat_WithTheFirstServerDown(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("ROLLCALL_SERVER", stoppedServer()+","+startServer(t))
	require.NoError(t, piped(t, "instance", "register", "orders", "--ip", "127.0.0.1", "--port", "80", "--metadata", "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000").err)
	require.NoError(t, typed(t, cli.Terminals{}, "a: 1", "appconfig", "set", "orders").err)
	require.NoError(t, typed(t, cli.Terminals{}, "a: 2", "appconfig", "gray", "set", "orders", "--tag", "blue").err)
	require.NoError(t, piped(t, "instance", "set", "orders", "127.0.0.1:80", "--weight", "2").err) // for the audit
	values := map[string]string{"SERVICE": "orders", "DATAID": "orders", "IP:PORT": "127.0.0.1:80", "IP:PORT...": "127.0.0.1:80", "NODE": strings.TrimSpace(piped(t, "node", "list", "-o", "name").out)}
	eachLeaf(func(c *cobra.Command, path []string) {
		if !isReading(c) || c.Name() == "watch" || c.Name() == "inspect" {
			return
		}
		names, _ := placeholders(c)
		for _, name := range names {
			if value, ok := values[name]; ok {
				path = append(path, value)
			}
		}
		for _, format := range []string{"-otable", "-owide", "-oname", "-ojson", "-oyaml", "--jq=type"} {
			s := piped(t, append(slices.Clip(path), format)...)
			require.NoError(t, s.err, "%s %s", path, format)
			require.LessOrEqual(t, strings.Count(s.errs, "warning:"), 1, "%s: %s", path, s.errs)
			require.NotContains(t, s.out+s.errs, "\x1b", path)
			var value any
			switch format {
			case "-oname":
				require.NotContains(t, s.out, "  ", "%s -o name prints a table", path)
			case "-ojson":
				require.NoError(t, json.Unmarshal([]byte(s.out), &value), path)
			case "-oyaml":
				require.NoError(t, yaml.Unmarshal([]byte(s.out), &value), path)
				require.NotRegexp(t, `^\{"|^[A-Z]+  `, s.out, path)
			case "--jq=type":
				require.Regexp(t, `^((object|array)\n)+$`, s.out, path)
			}
		}
	})
}
