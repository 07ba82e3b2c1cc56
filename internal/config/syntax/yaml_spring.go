package syntax

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// springDepth is the default nesting limit of SnakeYAML, which Spring Boot keeps.
const springDepth = 50

var sexagesimal = regexp.MustCompile(`^[-+]?[1-9][0-9_]*(:[0-5]?[0-9])+$`)

// springWarning returns the first node that Spring Boot cannot turn into
// properties. parents are the collections around node, below the document.
func springWarning(node *yaml.Node, parents []*yaml.Node) *Error {
	inFlow := len(parents) > 0 && parents[len(parents)-1].Style&yaml.FlowStyle != 0
	plainInFlow := inFlow && node.Kind == yaml.ScalarNode && node.Style&^yaml.TaggedStyle == 0
	switch {
	case plainInFlow && strings.HasPrefix(node.Value, ":"):
		return warningAt(node, "a value inside [ ] or { } cannot start with a colon; put it in quotes")
	case plainInFlow && strings.LastIndexByte(node.Value, '?') > 0:
		return warningAt(node, "a value inside [ ] or { } cannot contain a question mark; put it in quotes")
	case len(parents) > springDepth:
		return warningAt(node, fmt.Sprintf("it is nested more than %d levels deep; use keys with dots", springDepth))
	case strings.ContainsAny(node.Anchor, "/.*&"):
		return warningAt(node, "the name of an anchor cannot contain / . * or &; rename it, or put a value that starts with & in quotes")
	case slices.Contains(parents, node.Alias):
		return warningAt(node, "the alias refers to a collection that contains it; remove it")
	}
	if message := springTag(node); message != "" {
		return warningAt(node, message)
	}
	if len(node.Content) == 0 {
		return nil
	}
	keys, parents := map[scalar]int{}, append(parents, node)
	for i, child := range node.Content {
		var warning *Error
		switch isKey := node.Kind == yaml.MappingNode && i%2 == 0; {
		case isKey && child.Tag == "!!merge":
			if !mergeable(node.Content[i+1]) {
				return warningAt(child, "<< takes a mapping or a list of mappings; put it in quotes if it is an ordinary key")
			}
			continue
		case isKey:
			warning = springKey(child, keys, parents)
		}
		if warning = cmp.Or(warning, springWarning(child, parents)); warning != nil {
			return warning
		}
	}
	return nil
}

func warningAt(node *yaml.Node, message string) *Error {
	return &Error{Line: node.Line, Column: node.Column, Message: message, Warning: true}
}

func warningAtOffset(text string, offset int, message string) *Error {
	warning := errorAt(text, offset, message)
	warning.Warning = true
	return warning
}

// springTag returns a message if Spring Boot has no value for the tag of node.
func springTag(node *yaml.Node) string {
	if node.Style&yaml.TaggedStyle == 0 {
		if node.Tag == "!!merge" {
			return "<< is a key, not a value; put it in quotes"
		}
		return ""
	}
	kind, valid := yaml.ScalarNode, true
	switch node.Tag {
	case "!!str", "!!null", "!!bool", "!!timestamp":
	case "!!int", "!!float":
		valid = strings.ContainsAny(node.Value, "0123456789.")
	case "!!binary":
		_, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(node.Value), ""))
		valid = err == nil
	case "!!map", "!!set":
		kind = yaml.MappingNode
	case "!!seq", "!!omap", "!!pairs":
		kind = yaml.SequenceNode
	default:
		return fmt.Sprintf("%s is an unknown tag; put the value in quotes, unless the file is for a program that knows the tag", node.Tag)
	}
	if node.Kind != kind || !valid {
		return fmt.Sprintf("the value does not fit the tag %s; remove the tag", node.Tag)
	}
	return ""
}

// springKey adds a key to the lines of its mapping's keys.
func springKey(key *yaml.Node, lines map[scalar]int, parents []*yaml.Node) *Error {
	isScalar, isList := key.Kind == yaml.ScalarNode, func(n *yaml.Node) bool { return n.Kind == yaml.SequenceNode }
	switch {
	case key.Kind == yaml.AliasNode:
		return nil
	case key.Tag == "!!null":
		return warningAt(key, "a key cannot be null; put it in quotes")
	case (!isScalar || !isSpringString(key)) && slices.ContainsFunc(parents, isList):
		return warningAt(key, "a key inside a list must be a string, not a number or a boolean such as no; put it in quotes")
	case !isScalar:
		return nil
	}
	value := springValue(key)
	if line, ok := lines[value]; ok {
		return warningAt(key, fmt.Sprintf("the key means the same as the one in line %d; rename it, or put both in quotes", line))
	}
	lines[value] = key.Line
	return nil
}

// scalar is a string, or the usual spelling of a boolean or an integer.
type scalar struct {
	text     string
	isString bool
}

// springValue returns a scalar as a boolean or an integer of YAML 1.1, or else as a string.
func springValue(node *yaml.Node) scalar {
	if node.Style != 0 {
		return scalar{node.Value, true}
	}
	switch node.Value {
	case "true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON":
		return scalar{text: "true"}
	case "false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF":
		return scalar{text: "false"}
	}
	if node.Tag == "!!int" {
		if number, err := strconv.ParseInt(node.Value, 0, 64); err == nil {
			return scalar{text: strconv.FormatInt(number, 10)}
		}
	}
	return scalar{node.Value, true}
}

// isSpringString reports whether a scalar is neither a boolean nor a number of YAML 1.1, such as 1.5 or 12:30.
func isSpringString(node *yaml.Node) bool {
	if ok := springValue(node).isString; !ok || node.Style != 0 {
		return ok
	}
	isFloat := node.Tag == "!!float" && strings.Contains(node.Value, ".")
	return !isFloat && (!strings.Contains(node.Value, ":") || !sexagesimal.MatchString(node.Value))
}

// springCharacter returns a warning for an invisible character that YAML 1.1 treats differently.
func springCharacter(ctx context.Context, text string) *Error {
	if !slices.ContainsFunc([]byte{0x7F, 0xC2, 0xE2}, func(first byte) bool { return strings.IndexByte(text, first) >= 0 }) {
		return nil // all of them begin with one of these bytes
	}
	if i := strings.IndexFunc(text, func(r rune) bool { return r >= 0x7F && r <= 0x9F && r != 0x85 }); i >= 0 {
		return warningAtOffset(text, i, "the text has an invisible control character; remove it")
	}
	if i := strings.IndexAny(text, "\u0085\u2028\u2029"); i >= 0 {
		if err, _ := parseYAML(ctx, text, text); err != nil {
			return warningAtOffset(text, i, "an invisible character ends the line in YAML 1.1; remove it")
		}
	}
	return nil
}

// mergeable reports whether node can be the value of the key <<. It does not
// read a list behind an alias, which any number of merges could repeat.
func mergeable(node *yaml.Node) bool {
	isScalar := func(n *yaml.Node) bool { return cmp.Or(n.Alias, n).Kind == yaml.ScalarNode }
	return !isScalar(node) && (node.Kind != yaml.SequenceNode || !slices.ContainsFunc(node.Content, isScalar))
}
