package manual

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// step is one command of a page.
type step struct {
	line    int
	command string
	status  int
	compare bool     // output is all that it prints
	output  []string // lines
	mode    string   // empty, background or eventually
}

// accepts reports whether a command has printed what the step expects. One in the background may print more.
func (s step) accepts(got string) bool {
	want := s.output
	if s.mode == "background" {
		want = append(slices.Clip(want), "…")
	}
	return !s.compare || matches(want, got)
}

var (
	directive = regexp.MustCompile(`^\s*<!-- test: (\w+) ?(.*?) ?-->$`)
	fence     = regexp.MustCompile("^(\\s*)```(\\w*)$")
	exits     = regexp.MustCompile(`#.*exits with (\d+)`)
)

// parse returns the steps of a page.
func parse(ctx context.Context, page string) (steps []step, err error) {
	lines := strings.Split(page, "\n")
	var name, argument string // of the directive for the next block
	for n := 0; n < len(lines); n++ {
		if d := directive.FindStringSubmatch(lines[n]); d != nil {
			switch {
			case d[1] == "run":
				steps = append(steps, step{line: n + 1, command: d[2]})
			case name == "" && regexp.MustCompile(`^((skip|save) .+|background |eventually )$`).MatchString(d[1]+" "+d[2]):
				name, argument = d[1], d[2]
			default:
				return nil, fmt.Errorf("line %d: invalid or second directive for a block", n+1)
			}
			continue
		}
		open := fence.FindStringSubmatch(lines[n])
		if open == nil {
			if strings.Contains(lines[n], "<!-- test") {
				return nil, fmt.Errorf("line %d: a directive needs one line of its own", n+1)
			}
			continue
		}
		first := n + 2
		var body []string
		for n++; n < len(lines) && !fence.MatchString(lines[n]); n++ {
			body = append(body, strings.TrimPrefix(lines[n], open[1]))
		}
		switch language := open[2]; {
		case name == "skip":
		case name == "save":
			steps = append(steps, step{line: first, command: "cat >" + argument + " <<'END-OF-BLOCK'\n" + strings.Join(body, "\n") + "\nEND-OF-BLOCK"})
		case language == "sh" || language == "console":
			steps = append(steps, commands(ctx, body, step{line: first, compare: language == "console", mode: name})...)
		case name != "" || language == "bash" || language == "shell":
			return nil, fmt.Errorf("line %d: mark the block as sh or console", first-1)
		}
		name = ""
	}
	return steps, nil
}

// commands divides a block into steps like a template, whose line is that of the block.
func commands(ctx context.Context, body []string, template step) (steps []step) {
	for n := 0; n < len(body); n++ {
		text, prompt := strings.CutPrefix(body[n], "$ ")
		if template.compare && !prompt && len(steps) > 0 {
			steps[len(steps)-1].output = append(steps[len(steps)-1].output, text)
			continue
		}
		if text == "" || text[0] == '#' {
			continue
		}
		s := template
		for s.line, s.command = s.line+n, text; n+1 < len(body) && !complete(ctx, s.command); {
			n++
			s.command += "\n" + body[n]
		}
		if status := exits.FindStringSubmatch(s.command); status != nil {
			s.status, _ = strconv.Atoi(status[1])
		}
		steps = append(steps, s)
	}
	return steps
}

// complete reports whether bash would run a text without asking for another line.
func complete(ctx context.Context, text string) bool {
	complaint, err := exec.CommandContext(ctx, "bash", "-nc", text).CombinedOutput()
	return err == nil && len(complaint) == 0 && !strings.HasSuffix(text, `\`)
}

func TestParse(t *testing.T) {
	t.Parallel()
	page := strings.ReplaceAll(`<!-- test: run node -->
~sh
a \
  b

false # exits with 1
cat <<E
x
E
~
<!-- test: skip needs a cloud -->
~sh
c
~
  <!-- test: eventually -->
  ~console
  $ d
  e
  ~
~yaml
f: g
~`, "~", "```")
	steps, err := parse(t.Context(), page)
	require.NoError(t, err)
	require.Equal(t, []step{
		{line: 1, command: "node"},
		{line: 3, command: "a \\\n  b"},
		{line: 6, command: "false # exits with 1", status: 1},
		{line: 7, command: "cat <<E\nx\nE"},
		{line: 17, command: "d", compare: true, output: []string{"e"}, mode: "eventually"},
	}, steps)
	for _, bad := range []string{"<!-- test: skip -->", "<!-- test: later -->", "```bash\na\n```", "a <!-- test: run b -->"} {
		_, err := parse(t.Context(), bad)
		require.Error(t, err, bad)
	}
}
