package yamlfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"rollcall/internal/text/textfile"
)

// Read returns the top-level values of a file in their order; none for an empty file.
func Read(path string) ([]Value, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	return Parse(path, text)
}

// Parse is [Read] for the text of a file.
func Parse(file, text string) ([]Value, error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	var root *Value
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("%s is not YAML: %s; %s", file, causes(err), placedAdvice(text))
		}
		switch v := (Value{file: file, Line: document.Line, node: document.Content[0]}); {
		case v.IsNull():
		case root != nil:
			return nil, v.Errorf("a second YAML document begins; remove the line --- and give each key once")
		case v.node.Kind != yaml.MappingNode:
			return nil, fmt.Errorf("%s is not YAML with keys and values; %s", file, placedAdvice(text))
		default:
			root = &v
		}
	}
	if root == nil {
		return nil, nil
	}
	return root.Members()
}

// goType matches the end of an error in which the YAML library names the type that it decodes into.
var goType = regexp.MustCompile(` (in type|into) \S+$`)

// causes returns the errors of the YAML library with their lines, and without the names of Go types.
func causes(err error) string {
	several, ok := errors.AsType[*yaml.TypeError](err)
	if !ok {
		return strings.TrimPrefix(err.Error(), "yaml: ")
	}
	texts := make([]string, len(several.Errors))
	for n, text := range several.Errors {
		texts[n] = goType.ReplaceAllString(text, "")
	}
	return strings.Join(texts, "; ")
}

const (
	noBreakAdvice = "it has no-break spaces (U+00A0), as text from a web page does: replace them with spaces"
	spaceAdvice   = "write one `key: value` in each line, with a space after the colon"
)

// advice describes the likely mistake in a text that should be keys and values. The line is 0 if it is unknown.
func advice(text string) (fix string, line int) {
	for _, mistake := range []struct{ pattern, fix string }{
		{"^```", "remove the lines with ```, which belong to Markdown"},
		{`(^|:)\x{a0}`, noBreakAdvice},
		{`^ *[\w.-]+\x{ff1a}`, "a key ends with a full-width colon (U+FF1A): write : and a space"},
		{`^ *[\w.-]+ *= *[^\s=]`, "write `key: value` in place of `key=value`. " +
			"The Nacos application.properties is not read: `rollcall settings defaults` lists all settings of a node"},
		{`^([\w-]+(\.[\w-]+)+|localhost|\[[\w:]+\])(:\d+)? *$`, "the nodes of a cluster.conf belong into the key join, " +
			"with their gossip ports: `join: [host1:7847, host2:7847]`"},
		{`^ *\t`, "indent with spaces, not with tabs"},
		{`^ *[a-z-]+:\S`, spaceAdvice},
	} {
		if at := regexp.MustCompile("(?m)" + mistake.pattern).FindStringIndex(text); at != nil {
			return mistake.fix, strings.Count(text[:at[0]], "\n") + 1
		}
	}
	return spaceAdvice, 0
}

// placedAdvice adds the line, because the parser often reports the one before or after the mistake.
func placedAdvice(text string) string {
	fix, line := advice(text)
	if line == 0 {
		return fix
	}
	return fmt.Sprintf("%s (see line %d)", fix, line)
}
