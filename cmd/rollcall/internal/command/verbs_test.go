package command_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// takesNameInsteadOfVerb reports whether a command reads something that its first argument names, and is no verb itself.
func takesNameInsteadOfVerb(c *cobra.Command) bool {
	names, _ := placeholders(c)
	return len(names) > 0 && isReading(c) && !slices.Contains([]string{"list", "get", "inspect"}, c.Name())
}

func TestCommandTree_MistakenVerbIsNoName(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	sh, _ := clitest.Start(t)
	var lines []string
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		if takesNameInsteadOfVerb(c) {
			lines = append(lines, strings.Join(path, " "))
		}
	})
	require.Subset(t, lines, []string{"checks", "clients", "events", "subscribers", "graph", "explain", "watch", "audit", "appconfig history"})
	for _, line := range lines {
		for _, verb := range []string{"view", "Show"} {
			sh.Expect(line+" "+verb, 2, "; did you mean rollcall "+line)
			sh.Expect(line+" "+verb+" orders", 2, "; did you mean rollcall "+line+" orders?")
		}
		require.NotContains(t, sh.Expect(line+" delete", 2, line+" -- delete"), "did you mean")
	}
	for line, meant := range map[string]string{
		"checks lsit": "rollcall checks", "checks porbe": "rollcall checks probe", "clients shwo": "rollcall clients", "events tail": "rollcall events",
		"checks lst": "rollcall checks", "checks prob": "rollcall checks probe",
	} {
		sh.Expect(line, 2, "did you mean "+meant+"?")
	}
	for _, line := range []string{"checks list", "clients ls", "events list", "audit list"} {
		sh.Expect(line, 0, "")
	}
	sh.Expect("checks list shop", 0, "in the service shop")
	sh.Expect("subscribers list", 2, "did you mean rollcall subscribers SERVICE?")
	sh.Expect("watch list orders", 2, "did you mean rollcall watch orders?")
	sh.Expect("checks reset", 2, `unknown command "reset"`)
	sh.Expect("checks shop", 0, "in the service shop")
	sh.Expect("checks -- lst", 0, "in the service lst")
	sh.Expect("link status", 2, `unknown command "status"`)
	sh.OnTerminal().Expect("login status", 2, `unknown command "status"`)
	sh.Input("correct horse battery").OK("user", "add", "read", "--password-file", "-")
	sh.Input("correct horse battery").OK("login", "read", "--password-file", "-")
	sh.Expect("checks -- list", 0, "in the service list")
	sh.Expect("checks DEFAULT_GROUP@@list", 0, "in the service")
	sh.Expect("service get status", 1, "no service status")

	sh.OK("instance", "register", "list", "127.0.0.1:1", "--metadata", "preserved.heart.beat.timeout=600000,preserved.ip.delete.timeout=600000")
	sh.OK("instance", "set", "list", "127.0.0.1:1", "--weight", "2") // for the audit
	sh.Input("a").OK("appconfig", "set", "list")
	for _, line := range lines {
		switch line {
		case "clients": // it takes an ID
		case "watch":
			p := sh.Start("watch", "list")
			clitest.Eventually(t, func() bool { return strings.Contains(p.Out(), "127.0.0.1:1") })
		default:
			sh.Expect(line+" list", 0, "")
		}
	}
}

func TestCommandTree_ReadingVerbGetsOnlyReadingSuggestions(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	sh, root := clitest.New(t), newRoot(t)
	suggestion := regexp.MustCompile(`did you mean (.*)\?`)
	eachCommand(newRoot(t), func(c *cobra.Command, path []string) {
		if names, _ := placeholders(c); !c.HasSubCommands() || len(names) > 0 || c.Name() == "completion" {
			return
		}
		if c.Name() == "hook" { // none of its commands reads
			return
		}
		for verb := range strings.FieldsSeq("get list ls show view read describe info status cat log gte lst") {
			if found, _, _ := root.Find(append(slices.Clip(path), verb)); found.CommandPath() != c.CommandPath() {
				continue
			}
			shown := sh.Expect(strings.Join(path, " ")+" "+verb, 2, "did you mean")
			for line := range strings.SplitSeq(suggestion.FindStringSubmatch(shown)[1], " or ") {
				words := strings.Fields(line)
				if words[0] != "rollcall" {
					words = slices.Concat([]string{"rollcall"}, path, words)
				}
				meant, rest, err := root.Find(words[1:])
				require.NoError(t, err)
				require.Empty(t, rest, shown)
				others := []string{"get", "defaults", "validate", "fingerprint", "ca"}
				require.True(t, isReading(meant) || slices.Contains(others, meant.Name()), shown)
			}
		}
	})
}

func TestCommandTree_UnknownWordPointsToItsCommand(t *testing.T) {
	t.Parallel()
	sh := clitest.New(t)
	for line, meant := range map[string]string{
		"user get anna": "list", "namespace get x": "list", "switch get x": "list", "appconfig show x": "get or list", "ca show": "rollcall ca",
		"backup": "snapshot save", "restore": "appconfig rollback or snapshot restore", "drain": "instance drain or node drain", "rollback x": "appconfig rollback",
		"configs": "appconfig", "start": "server", "snapshot backup": "save", "appconfig promote x": "gray promote",
		"appconfig restore x": "rollback", "node state": "get", "role deny x": "revoke",
	} {
		sh.Expect(line, 2, "did you mean "+meant+"?")
	}
	for _, line := range []string{
		"node move n1", "namespace use x", "snapshot store", "switch unset x", "service add x",
		"instance drained", "user disabled", "role allowed", "switch recent", "status unmute",
	} {
		require.NotContains(t, sh.Expect(line, 2, "commands:"), "did you mean")
	}
}
