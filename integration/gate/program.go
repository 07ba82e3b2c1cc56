package gate

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// program is a rollcall binary.
type program struct {
	path string
	home string // a folder for its files, so that it finds no login of the user
}

// command returns a process whose environment is only env and the home folder.
func (p program) command(tb testing.TB, env []string, args ...string) *exec.Cmd {
	tb.Helper()
	cmd := exec.CommandContext(tb.Context(), p.path, args...)
	cmd.Dir, cmd.Env = p.home, append([]string{"HOME=" + p.home}, env...)
	return cmd
}

// run returns standard output, standard error, and whether the command succeeded.
func (p program) run(tb testing.TB, env []string, args ...string) (stdout, stderr string, ok bool) {
	tb.Helper()
	var out, errs bytes.Buffer
	cmd := p.command(tb, env, args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	if err != nil {
		var exit *exec.ExitError
		require.ErrorAs(tb, err, &exit)
	}
	return out.String(), errs.String(), err == nil
}

// help returns the help of a command. Flags after --help are parsed, but the command does not run.
func (p program) help(tb testing.TB, command string, flags ...string) (text, stderr string, ok bool) {
	tb.Helper()
	return p.run(tb, nil, slices.Concat(strings.Fields(command), []string{"--help"}, flags)...)
}

var (
	aliasesLine = regexp.MustCompile(`(?m)^Aliases:\n +(.*)$`)
	flagLine    = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[\w-]+)(?: (\S+))?  .*?(?:\(default ["\[]?(\S*?)["\]]?\))?$`)
)

// commands returns the commands and flags that completion and help show. A flag has its default value.
func (p program) commands(tb testing.TB) entries {
	tb.Helper()
	out := make(entries)
	var visit func(path []string)
	visit = func(path []string) {
		command := strings.Join(path, " ")
		text, _, _ := p.help(tb, command)
		if m := aliasesLine.FindStringSubmatch(text); m != nil {
			for alias := range strings.SplitSeq(m[1], ", ") {
				out.add(slices.Concat([]string{"command"}, path[:len(path)-1], []string{alias})...)
			}
		}
		for _, m := range flagLine.FindAllStringSubmatch(text, -1) {
			for _, name := range m[1:3] {
				if name != "" && m[2] != "--help" {
					out.add(slices.Concat([]string{"flag"}, path, []string{name + flagValue(m[3], m[4])})...)
				}
			}
		}
		if !strings.Contains(text, `[command] --help"`) { // it has no commands below it
			return
		}
		completions, _, _ := p.run(tb, nil, slices.Concat([]string{"__complete"}, path, []string{""})...)
		for line := range strings.Lines(completions) {
			if name, _, described := strings.Cut(line, "\t"); described && name[0] != '-' {
				child := append(slices.Clip(path), name)
				out.add("command", strings.Join(child, " "))
				visit(child)
			}
		}
	}
	visit(nil)
	return out
}

// flagValue returns what follows the name of a flag of a type.
func flagValue(kind, def string) string {
	switch kind {
	case "": // a switch
		return ""
	case "int", "ints", "uint", "float":
		return "=" + cmp.Or(def, "0")
	case "duration":
		return "=" + cmp.Or(def, "0s")
	}
	return "=" + def
}

// hasCommand also finds hidden commands. An unknown one fails, or shows the help of its parent.
func (p program) hasCommand(tb testing.TB, command string) bool {
	tb.Helper()
	own, _, ok := p.help(tb, command)
	parent, _, _ := p.help(tb, command[:strings.LastIndex(command, " ")+1])
	return ok && own != parent
}

// hasFlag also finds hidden flags. The subject is a command and a flag.
func (p program) hasFlag(tb testing.TB, subject string) bool {
	tb.Helper()
	command, flag, _ := strings.Cut(" "+subject, " -")
	_, stderr, ok := p.help(tb, command, "-"+flag)
	// A flag may refuse to be empty. Only its name is checked then.
	return ok || strings.HasSuffix(flag, "=") && strings.Contains(stderr, "invalid argument")
}

var settingRow = regexp.MustCompile(`(?m)^(\S+) +(.*?) +(ROLLCALL_\w+) `)

// settings returns the keys and variables of a server with their defaults.
func (p program) settings(tb testing.TB) entries {
	tb.Helper()
	page, stderr, ok := p.run(tb, nil, "config", "defaults")
	require.True(tb, ok, stderr)
	out := make(entries)
	for _, m := range settingRow.FindAllStringSubmatch(page, -1) {
		out.add("key", m[1]+"="+m[2])
		out.add("variable", m[3]+"="+m[2])
	}
	require.NotEmpty(tb, out, "no table of settings in:\n%s", page)
	return out
}

// hasKey reports whether a file with KEY=VALUE is valid. Dots in the key are levels.
func (p program) hasKey(tb testing.TB, setting string) bool {
	tb.Helper()
	key, value, _ := strings.Cut(setting, "=")
	text := "'" + value + "'"
	if regexp.MustCompile(`^\w+$`).MatchString(value) { // numbers and booleans keep their type
		text = value
	}
	for _, name := range slices.Backward(strings.Split(key, ".")) {
		text = "{" + name + ": " + text + "}"
	}
	file := filepath.Join(p.home, "settings.yaml")
	require.NoError(tb, os.WriteFile(file, []byte(text), 0o600))
	return p.validates(tb, nil, "--config", file)
}

// hasVariable reports whether an environment with NAME=VALUE is valid.
func (p program) hasVariable(tb testing.TB, setting string) bool {
	tb.Helper()
	return p.validates(tb, []string{setting})
}

// validates is false also if an unknown name is only a warning.
func (p program) validates(tb testing.TB, env []string, flags ...string) bool {
	tb.Helper()
	_, stderr, ok := p.run(tb, env, append([]string{"config", "validate"}, flags...)...)
	return ok && !strings.Contains(strings.ToLower(stderr), "unknown")
}
