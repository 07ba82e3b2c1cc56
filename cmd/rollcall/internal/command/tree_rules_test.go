package command_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"rollcall/cmd/rollcall/internal/clitest"
)

// eachLeaf visits the commands that do something, apart from those that describe the program.
func eachLeaf(t *testing.T, visit func(c *cobra.Command, path []string)) {
	t.Helper()
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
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
	return isList(c) || slices.Contains([]string{"get", "inspect", "status", "explain", "events", "whoami", "watch"}, c.Name()) &&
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
	c, rest, err := newRoot(t).Find(words)
	require.NoError(t, err, line)
	require.NoError(t, c.ParseFlags(rest), line)
	if !strings.Contains(line, "xargs") {
		require.NoError(t, c.ValidateArgs(c.Flags().Args()), line)
	}
}

func TestCommandTree_HelpHasExamplesAndOnlyOptionsWithAnEffect(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	sh := clitest.New(t)
	eachLeaf(t, func(c *cobra.Command, path []string) {
		examples := slices.DeleteFunc(strings.Split(c.Example, "\n"), func(line string) bool { return !strings.Contains(line, "rollcall ") })
		require.GreaterOrEqual(t, len(examples), 2, "examples of %s", path)
		for _, line := range examples {
			requireAccepted(t, line)
		}
		if c.Flag("jq") == nil {
			return
		}
		_, help, _ := strings.Cut(sh.Run(append(path, "--help")...).Out, "Flags:")
		lists := func(flag string) bool { return regexp.MustCompile(`(?m)^ +(-\w, )?--` + flag + `\b`).MatchString(help) }
		require.Equal(t, lists("context"), strings.Contains(help, "ROLLCALL_TOKEN"), "ROLLCALL_TOKEN in %s", path)
		require.True(t, !isReading(c) || lists("output") && lists("jq"), "-o and --jq in %s", path)
		require.True(t, !isList(c) || c.Flag("watch") != nil && (path[0] == "context" || lists("watch") || lists("follow")), "--watch in %s", path)
		if strings.Contains(c.Use, "SERVICE") || strings.Contains(c.Use, "DATAID") {
			require.True(t, lists("namespace") && lists("group"), "--namespace and --group in %s", path)
		}
		if slices.Contains([]string{"node", "snapshot", "role", "token", "switch", "login", "whoami", "healthcheck"}, path[0]) {
			ofProvider := lists("subject") // a binding has a --group of its own
			require.False(t, lists("namespace") || lists("group") != ofProvider, "--namespace or --group in %s", path)
		}
		if irreversible := slices.Contains([]string{"remove", "leave"}, c.Name()); irreversible && path[0] != "context" && path[0] != "appconfig" {
			require.True(t, lists("yes"), "--yes in %s", path)
		}
		require.True(t, !isReading(c) || !lists("yes"), "--yes in %s", path)
	})
}

func TestCommandTree_IndexNamesCommandsThatExist(t *testing.T) {
	t.Parallel()
	calls := regexp.MustCompile(`rollcall [^,\n]+`).FindAllString(newRoot(t).Long, -1)
	require.NotEmpty(t, calls)
	for _, call := range calls {
		requireAccepted(t, strings.Replace(call, "IP:PORT", "127.0.0.1:80", 1))
	}
	for _, c := range newRoot(t).Commands() {
		require.True(t, c.Hidden || c.GroupID != "", "%s has no group", c.Name())
	}
}

func TestCommandTree_ReadsHaveEveryFormat_WithTheFirstServerDown(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	sh = sh.With("ROLLCALL_SERVER", clitest.StoppedServer()+","+n.HTTPAddr())
	sh.OK("instance", "register", "orders", "--ip", "127.0.0.1", "--port", "80", "--metadata", "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000")
	sh.Input("a: 1").OK("appconfig", "set", "orders")
	sh.Input("a: 2").OK("appconfig", "gray", "set", "orders", "--tag", "blue")
	sh.OK("instance", "set", "orders", "127.0.0.1:80", "--weight", "2") // for the audit
	values := map[string]string{"SERVICE": "orders", "DATAID": "orders", "IP:PORT": "127.0.0.1:80", "IP:PORT...": "127.0.0.1:80", "NODE": strings.TrimSpace(sh.Run("node", "list", "-o", "name").Out)}
	sh.OK("namespace", "set", "public", "--approvers", "admin")
	values["PROPOSAL"] = strings.TrimSpace(sh.OK("appconfig", "remove", "orders", "--propose", "--note", "why", "-o", "name"))
	eachLeaf(t, func(c *cobra.Command, path []string) {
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
			s := sh.Run(append(slices.Clip(path), format)...)
			require.NoError(t, s.Err, "%s %s", path, format)
			require.LessOrEqual(t, strings.Count(s.Notes, "warning:"), 1, "%s: %s", path, s.Notes)
			require.NotContains(t, s.Out+s.Notes, "\x1b", path)
			var value any
			switch format {
			case "-oname":
				require.NotContains(t, s.Out, "  ", "%s -o name prints a table", path)
			case "-ojson":
				require.NoError(t, json.Unmarshal([]byte(s.Out), &value), path)
			case "-oyaml":
				require.NoError(t, yaml.Unmarshal([]byte(s.Out), &value), path)
				require.NotRegexp(t, `^\{"|^[A-Z]+  `, s.Out, path)
			case "--jq=type":
				require.Regexp(t, `^((object|array)\n)+$`, s.Out, path)
			}
		}
	})
}

func TestCommandTree_VerbsHaveOneNameAndTheirSynonyms(t *testing.T) {
	t.Parallel()
	root, verbs := newRoot(t), 0
	eachCommand(root, func(c *cobra.Command, path []string) {
		require.NotContains(t, []string{"create", "ls", "delete", "rm"}, c.Name(), path)
		for _, alias := range map[string][]string{"add": {"create"}, "list": {"ls"}, "remove": {"delete", "rm"}}[c.Name()] {
			found, _, err := root.Find(append(slices.Clone(path[:len(path)-1]), alias))
			require.NoError(t, err)
			require.Same(t, c, found, "%s %s", path, alias)
			verbs++
		}
	})
	require.NotZero(t, verbs)
}

func TestConfig_UnknownCommand_PointsToAppConfig(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"config get app.yaml", "config set app.yaml --note x", "config list"} {
		clitest.New(t).Expect(line, 2, "rollcall appconfig")
	}
}

func TestSettings_KeepsItsFormerName(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	for line, code := range map[string]int{"defaults": 0, "validate --bind 127.0.0.1 --data-dir " + t.TempDir(): 0, "validate --auth foo": 2, "get a": 2} {
		require.Equal(t, sh.Expect("settings "+line, code, ""), sh.Expect("config "+line, code, ""))
	}
}

func TestCommandTree_TypoOfAnAlias_GetsASuggestion(t *testing.T) {
	t.Parallel()
	for line, meant := range map[string]string{
		"namespace creat": "create", "namespace DELETE x": "delete", "service delte x": "delete",
	} {
		clitest.New(t).Expect(line, 2, "did you mean "+meant+"?")
	}
}
