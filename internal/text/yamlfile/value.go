package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"rollcall/internal/text/printable"
)

// Value is a document or the value of a key, with its place in the file.
type Value struct {
	Key  string
	Path string // the keys from the top of the file, joined by dots
	Line int    // of the key

	file string
	node *yaml.Node
}

// Errorf returns an error that begins with the file and the line.
func (v Value) Errorf(format string, args ...any) error {
	return fmt.Errorf("%s, line %d: %w", v.file, v.Line, fmt.Errorf(format, args...))
}

// IsNull reports whether the key has no value.
func (v Value) IsNull() bool { return v.node.ShortTag() == "!!null" }

// IsGroup reports whether the value is keys and values.
func (v Value) IsGroup() bool { return v.node.Kind == yaml.MappingNode }

// IsList reports whether the value is a sequence.
func (v Value) IsList() bool { return v.node.Kind == yaml.SequenceNode }

// Decode stores the value through a pointer. A string gets the text as it is written, so the name 010 does not become
// 8. The error has all unknown keys and invalid values.
func (v Value) Decode(into any) error {
	if err := v.node.Load(into, yaml.WithKnownFields()); err != nil {
		return v.explain(err)
	}
	return nil
}

// Members returns the values of a group in their order; none for null.
func (v Value) Members() ([]Value, error) {
	var nodes map[string]yaml.Node
	if err := v.Decode(&nodes); err != nil {
		return nil, err
	}
	lines := make(map[string]int)
	for pair := range slices.Chunk(v.node.Content, 2) {
		lines[pair[0].Value] = pair[0].Line
	}
	var members []Value
	for key, node := range nodes {
		m := Value{key, printable.Text(key), cmp.Or(lines[key], node.Line), v.file, cmp.Or(node.Alias, &node)}
		if v.Path != "" {
			m.Path = v.Path + "." + m.Path
		}
		members = append(members, m)
	}
	slices.SortFunc(members, func(a, b Value) int { return cmp.Or(a.Line-b.Line, strings.Compare(a.Key, b.Key)) })
	return members, nil
}

// List is a sequence of texts, which may also be written as one value with commas or spaces.
type List []string

// UnmarshalYAML reads either form.
func (l *List) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.ScalarNode {
		return n.Load((*[]string)(l))
	}
	*l = strings.Fields(strings.ReplaceAll(n.Value, ",", " "))
	return nil
}

// Bool is a boolean with the words of flags and variables. The library alone refuses 1, 0 and a quoted "true".
type Bool bool

// UnmarshalYAML reads a word in any letter case.
func (b *Bool) UnmarshalYAML(n *yaml.Node) error {
	switch strings.ToLower(n.Value) {
	case "true", "yes", "y", "on", "1":
		*b = true
	case "false", "no", "n", "off", "0":
		*b = false
	default:
		return errors.New("expected true or false")
	}
	return nil
}
