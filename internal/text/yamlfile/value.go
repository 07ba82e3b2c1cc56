package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"rollcall/internal/text/nearest"
	"rollcall/internal/text/printable"
)

// Value is the value of a key, with its place in the file.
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
func (v Value) IsNull() bool { return v.node.Kind == yaml.ScalarNode && v.node.ShortTag() == "!!null" }

// IsGroup reports whether the value is keys and values.
func (v Value) IsGroup() bool { return v.node.Kind == yaml.MappingNode }

// Members returns the values of a group in their order; none for null.
func (v Value) Members() ([]Value, error) {
	if !v.IsGroup() && !v.IsNull() {
		fix, _ := advice(" " + v.node.Value)
		return nil, v.Errorf("%s must be a group of keys, indented below the name; %s", v.Path, fix)
	}
	var nodes map[string]yaml.Node
	if err := v.node.Decode(&nodes); err != nil { // it applies merge keys and refuses repeated ones
		return nil, fmt.Errorf("%s: %s; keys must be names, without duplicates", v.file, causes(err))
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
	for _, m := range members {
		switch {
		case strings.HasPrefix(m.Key, "\u00a0"):
			return nil, m.Errorf(noBreakAdvice)
		case isBareTagOrAnchor(m.node):
			return nil, m.Errorf("%s begins with ! or &, so YAML reads it as empty: put the value in quotes", m.Path)
		}
	}
	return members, nil
}

// isBareTagOrAnchor reports whether YAML has read a whole value as a tag or an anchor, as with !secret or &secret.
func isBareTagOrAnchor(n *yaml.Node) bool {
	if n.Kind != yaml.ScalarNode || n.Value != "" {
		return false
	}
	anchored := n.Style == 0 && n.Anchor != ""
	return n.Style == yaml.TaggedStyle || anchored
}

// Text returns a single value as it is written; empty for null.
func (v Value) Text() (text string, _ error) {
	if v.node.Kind != yaml.ScalarNode || v.node.Decode(&text) != nil {
		return "", v.Errorf("%s must be a single value, not a list or a group of keys; "+
			"put a value with brackets in quotes", v.Path)
	}
	return text, nil
}

// List returns the items of a list. It passes a single value to split.
func (v Value) List(split func(string) []string) (items []string, _ error) {
	if v.node.Kind == yaml.ScalarNode {
		text, err := v.Text()
		return split(text), err
	}
	if v.node.Decode(&items) != nil {
		return nil, v.Errorf("%s must be a list of single values, such as [a, b]; "+
			"put a value with brackets or a space after a colon in quotes", v.Path)
	}
	return items, nil
}

// Field is a key that a group may have.
type Field struct {
	Key string
	// Into is a *string, *bool, *time.Duration or *[]string, or a *[]Value for a group. A list may be written as one
	// value with commas or spaces.
	Into any
}

// Decode stores values in the fields with their keys, and skips null. Its error has all unknown keys and invalid values.
func Decode(values []Value, fields ...Field) error {
	var keys []string
	for _, f := range fields {
		keys = append(keys, f.Key)
	}
	var errs []error
	for _, v := range values {
		if n := slices.Index(keys, v.Key); n < 0 {
			errs = append(errs, v.unknown(keys))
		} else if !v.IsNull() {
			errs = append(errs, v.decode(fields[n].Into))
		}
	}
	return errors.Join(errs...)
}

func (v Value) unknown(keys []string) error {
	if key := nearest.Typo(v.Key, keys, 2); key != "" {
		return v.Errorf("unknown key %q; did you mean %s?", v.Path, key)
	}
	return v.Errorf("unknown key %q; the keys here are %s", v.Path, strings.Join(keys, ", "))
}

func (v Value) decode(into any) error {
	text, err := v.Text()
	switch into := into.(type) {
	case *[]Value:
		*into, err = v.Members()
	case *[]string:
		*into, err = v.List(func(s string) []string { return strings.Fields(strings.ReplaceAll(s, ",", " ")) })
	case *string:
		*into = text
	case *bool:
		word := strings.ToLower(text)
		*into = slices.Contains([]string{"true", "yes", "y", "on", "1"}, word)
		if err == nil && !*into && !slices.Contains([]string{"false", "no", "n", "off", "0"}, word) {
			err = v.Errorf("%s is %q: it must be true or false", v.Path, text)
		}
	case *time.Duration:
		if err == nil && v.node.Decode(into) != nil {
			err = v.Errorf("%s is %q: it must be a duration with a unit, such as 3s", v.Path, text)
		}
	default:
		err = v.Errorf("%s cannot be read into a %T", v.Path, into)
	}
	return err
}
