package yamlfile

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"rollcall/internal/text/printable"
	"rollcall/internal/text/textfile"
)

// Read returns the document of a file, which is null if the file is empty.
func Read(path string) (Value, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return Value{}, err
	}
	return Parse(path, text)
}

// ReadMembers returns the top-level values of a file in their order.
func ReadMembers(path string) ([]Value, error) {
	root, err := Read(path)
	if err != nil {
		return nil, err
	}
	return root.Members()
}

// Parse is [Read] for the text of a file.
func Parse(file, text string) (Value, error) {
	root := Value{file: file, node: new(yaml.Node)}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return root, root.checkEmptied(root.node)
		} else if err != nil {
			return Value{}, root.explain(err)
		}
		switch v := (Value{file: file, Line: document.Line, node: document.Content[0]}); {
		case v.IsNull():
		case !root.IsNull():
			return Value{}, v.Errorf("a second YAML document begins; remove the line --- and give each key once")
		default:
			root = v
		}
	}
}

// checkEmptied refuses a value that YAML has read as a tag or an anchor, such as !secret or &(uid=a). The library
// decodes it as an empty text, so the default would apply.
func (v Value) checkEmptied(n *yaml.Node) error {
	anchored := n.Style == 0 && n.Anchor != ""
	if n.Kind == yaml.ScalarNode && n.Value == "" && (anchored || n.Style == yaml.TaggedStyle) {
		v.Line = n.Line
		return v.Errorf("a value begins with ! or &, so YAML reads it as empty: put it in quotes")
	}
	for _, child := range n.Content {
		if err := v.checkEmptied(child); err != nil {
			return err
		}
	}
	return nil
}

// syntaxAdvice mentions earlier lines, because the parser often notices a mistake only at the next key.
const syntaxAdvice = "; check this line and those before it: indent them evenly, write `key: value` with a plain colon " +
	"and plain spaces (no full-width colon, tabs or no-break spaces), and put a value with special characters in quotes"

// explain returns the errors of the library with the file and their lines.
func (v Value) explain(err error) error {
	var faults []*yaml.LoadError
	if several, ok := errors.AsType[*yaml.LoadErrors](err); ok {
		faults = several.Errors
	} else if one, ok := errors.AsType[*yaml.LoadError](err); ok {
		faults = append(faults, one)
	} else {
		return fmt.Errorf("%s: %w", v.file, err)
	}
	errs := make([]error, len(faults))
	for n, fault := range faults {
		message := strings.ReplaceAll(printable.Text(withoutValues(fault.Message)), "\u00a0", `\u00a0`)
		if fault.ContextMsg != "" && fault.ContextMark.Line != fault.Mark.Line {
			message += fmt.Sprintf(" %s in line %d", fault.ContextMsg, fault.ContextMark.Line)
		}
		if fault.Stage == yaml.ScannerStage || fault.Stage == yaml.ParserStage {
			message += syntaxAdvice
		}
		if fault.Mark.Line == 0 { // a control character has only an offset
			errs[n] = fmt.Errorf("%s: %s", v.file, message)
			continue
		}
		errs[n] = fmt.Errorf("%s, line %d: %s", v.file, fault.Mark.Line, message)
	}
	return errors.Join(errs...)
}

// withoutValues rewords the messages of the library that quote a value or name a Go type. It has no codes for them.
func withoutValues(message string) string {
	for _, m := range [][2]string{
		{`^field (.*) not found in type .*`, `unknown key "$1"; correct its spelling or its indentation, or remove it`},
		{`^cannot construct .* into (\[\])?string$`, "expected a single value; put one with brackets in quotes"},
		{`^cannot construct .* into time.Duration$`, "expected a duration with a unit, such as 3s"},
		{`^cannot construct .* into .*`, "expected `key: value` lines, each with a space after the colon (no full-width colon or no-break space)"},
		{`^cannot construct .*`, "the value has the wrong type"},
		{`^unknown anchor .*`, "unknown anchor; put a value that begins with * in quotes"},
	} {
		message = regexp.MustCompile("(?s)"+m[0]).ReplaceAllString(message, m[1])
	}
	return message
}
