package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// breaks lists what the manual of the last release shows and no longer works, each with the beginning of its line in
// the changelog. A key is a name as [referenceNames] returns it, or a command of a page, which is then skipped.
// After "output of ", the command runs, and only its output is ignored. After "text " stands a part of an output that is reworded.
// Empty the list after a release.
func breaks() map[string]string {
	return map[string]string{
		"text … and its client did not return": "`explain` leaves out the ID of a closed connection",
	}
}

// upgraded returns a command of the last release's manual as the changelog tells its users to change it. Unlike a
// skipped one, it still prepares the later steps of its page. Empty the list after a release.
func upgraded(command string) string {
	for _, firstWrite := range []string{
		"appconfig set app.yaml -n shop", "appconfig apply wrong -n drill",
		"appconfig apply nacos_config_export.zip -n stage", "instance register orders 10.57.0.29:8080 -n tset",
	} {
		command = strings.Replace(command, firstWrite, firstWrite+" --create-namespace", 1)
	}
	for apply, flag := range map[string]string{
		"apply nacos_config_export.zip -n stage":        " --from-namespace public", // the page exports it from Rollcall
		"apply ./configs --group DEFAULT_GROUP --prune": " --force-conflicts",       // old.yaml is newer than the export
	} {
		command = strings.Replace(command, apply, apply+flag, 1)
	}
	const setting = "rollcall appconfig syntax refuse -n prod"
	return strings.Replace(command, setting, "rollcall namespace add prod && "+setting, 1)
}

// TestLastRelease checks that a program which follows the user manual of the last release still works.
func TestLastRelease(t *testing.T) {
	t.Parallel()
	binary := binaryUnderTest(t)
	source, _ := integration.BuildRevision(t, integration.LastRelease)
	unused := breaks()

	// Other tests require that the present reference is generated from the code.
	present := referenceNames(t, "../..")
	gone := slices.DeleteFunc(referenceNames(t, source), func(name string) bool {
		if slices.Contains(present, name) {
			return true
		}
		delete(unused, name)
		return breaks()[name] != ""
	})
	require.Empty(t, gone, "the reference of the last release has these names: restore them, or list them in breaks")

	var replacements []string
	for name := range breaks() {
		if text, found := strings.CutPrefix(name, "text "); found {
			replacements = append(replacements, text, "…")
			delete(unused, name)
		}
	}
	reworded := strings.NewReplacer(replacements...)

	for name, path := range pages(t, source) {
		if filepath.Base(filepath.Dir(path)) == "contribute" {
			continue
		}
		steps := slices.DeleteFunc(readSteps(t, path), func(s step) bool {
			delete(unused, s.command)
			delete(unused, "output of "+s.command)
			return breaks()[s.command] != ""
		})
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := startPage(t, binary, source, name)
			for _, s := range steps {
				s.compare = s.compare && s.mode != "" // output may change, but later steps depend on a wait for it
				s.compare = s.compare && breaks()["output of "+s.command] == ""
				for n, line := range s.output {
					s.output[n] = reworded.Replace(line)
				}
				s.command = upgraded(s.command)
				sh.do(t, s)
			}
		})
	}

	require.Empty(t, unused, "these entries of breaks match nothing that is gone")
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	require.NoError(t, err)
	for name, line := range breaks() {
		require.Contains(t, string(changelog), "\n- "+line, name)
	}
}

var (
	tableRow     = regexp.MustCompile("(?m)^\\| `([^`]+)` \\|(.*)$")
	commandWords = regexp.MustCompile(`^[a-z][a-z-]*( [a-z][a-z-]*)*`)
	flagName     = regexp.MustCompile("`(--[a-z0-9-]+)`")
)

// referenceNames returns the first column of the tables in the reference of a source tree, and the flags of each command:
// for example "status", "status --wait", "--data-dir", "GET audit" and "rollcall_problems".
func referenceNames(t *testing.T, root string) (names []string) {
	t.Helper()
	for _, page := range []string{"commands.md", "settings.md", "http-api.md", "metrics.md"} {
		text, err := os.ReadFile(filepath.Join(root, "docs", "reference", page))
		require.NoError(t, err)
		rows := tableRow.FindAllStringSubmatch(string(text), -1)
		require.Greater(t, len(rows), 30, page)
		for _, row := range rows {
			command := commandWords.FindString(row[1])
			if page != "commands.md" || command == "" {
				names = append(names, row[1])
				continue
			}
			names = append(names, command)
			for _, flag := range flagName.FindAllStringSubmatch(row[2], -1) {
				names = append(names, command+" "+flag[1])
			}
		}
	}
	return names
}
