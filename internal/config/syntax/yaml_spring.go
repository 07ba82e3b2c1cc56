package syntax

import (
	"cmp"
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

const questionMarkMessage = "a value inside [ ] or { } cannot contain a question mark; put it in quotes"

// The forms in which SnakeYAML reads a number or a date.
var (
	springInteger = regexp.MustCompile(`^[-+]?(?:0b_*[01][01_]*|0_*[0-7][0-7_]*|0x_*[\da-fA-F][\da-fA-F_]*|` +
		`0|[1-9][\d_]*(?::[0-5]?\d)*)$`)
	springFloat = regexp.MustCompile(`^(?:[-+]?(?:(?:\d[\d_]*\.[\d_]*|\.[\d_]+)(?:[eE][-+]?\d+)?|` +
		`\d[\d_]*(?:[eE][-+]?\d+|(?::[0-5]?\d)+\.[\d_]*)|\.(?:inf|Inf|INF))|\.(?:nan|NaN|NAN))$`)
	springDate = regexp.MustCompile(`^\d{4}-\d\d?-\d\d?` +
		`(?:(?:[Tt]|[ \t]+)\d\d?:\d\d:\d\d(?:\.\d*)?(?:[ \t]*(?:Z|[-+]\d\d?(?::\d\d)?))?)?$`)
	// noDigits matches what SnakeYAML takes for a number and then fails to convert.
	noDigits = regexp.MustCompile(`^[-+]?\._+(?:[eE][-+]?\d+)?$`)
)

// springWarning returns the first node that Spring Boot cannot turn into
// properties. parents are the collections around node, below the document.
func springWarning(node *yaml.Node, parents []*yaml.Node) *Error {
	inFlow := len(parents) > 0 && parents[len(parents)-1].Style&yaml.FlowStyle != 0
	plainInFlow := inFlow && node.Kind == yaml.ScalarNode && node.Style&^yaml.TaggedStyle == 0
	switch {
	case plainInFlow && strings.HasPrefix(node.Value, ":"):
		return warningAt(node, "a value inside [ ] or { } cannot start with a colon; put it in quotes")
	case plainInFlow && strings.LastIndexByte(node.Value, '?') > 0:
		return warningAt(node, questionMarkMessage)
	case looksNumeric(node) && noDigits.MatchString(node.Value):
		return warningAt(node, "the value is taken for a number, but has no digits; put it in quotes")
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
			if node.Content[i+1].Kind == yaml.MappingNode && slices.ContainsFunc(parents, isList) {
				return warningAt(child, "inside a list, << takes only an alias; write the keys in its place")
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
	case "!!str", "!!null", "!!bool":
	case "!!timestamp":
		valid = springDate.MatchString(node.Value)
	case "!!int":
		valid = springInteger.MatchString(node.Value)
	case "!!float":
		_, err := strconv.ParseUint(strings.TrimLeft(node.Value, "+-"), 10, 64)
		valid = err == nil || springFloat.MatchString(node.Value)
	case "!!binary":
		_, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(node.Value), ""))
		valid = err == nil
	case "!!map", "!!set":
		kind = yaml.MappingNode
	case "!!seq":
		kind = yaml.SequenceNode
	case "!!omap", "!!pairs":
		kind = yaml.SequenceNode
		valid = !slices.ContainsFunc(node.Content, func(n *yaml.Node) bool { return !isPair(cmp.Or(n.Alias, n)) })
	default:
		return fmt.Sprintf("%s is an unknown tag; put the value in quotes, unless the file is for a program that knows the tag", node.Tag)
	}
	if node.Kind != kind || !valid {
		return fmt.Sprintf("the value does not fit the tag %s; remove the tag", node.Tag)
	}
	return ""
}

func isPair(node *yaml.Node) bool { return node.Kind == yaml.MappingNode && len(node.Content) == 2 }

func isList(node *yaml.Node) bool { return node.Kind == yaml.SequenceNode }

// springKey adds a key to the lines of its mapping's keys.
func springKey(key *yaml.Node, lines map[scalar]int, parents []*yaml.Node) *Error {
	named := cmp.Or(key.Alias, key)
	isScalar := named.Kind == yaml.ScalarNode
	switch {
	case len(named.Value) > maxKeyLength && named != key: // any number of aliases could repeat the work
		return nil
	case named.Tag == "!!null":
		return warningAt(key, "a key cannot be null; put it in quotes")
	case (!isScalar || !isSpringString(named)) && slices.ContainsFunc(parents, isList):
		return warningAt(key, "a key inside a list must be a string, not a number or a boolean such as no; put it in quotes")
	case !isScalar:
		return nil
	}
	value := springValue(named)
	if looksNumeric(named) && springFloat.MatchString(named.Value) {
		if number, err := strconv.ParseFloat(strings.ReplaceAll(named.Value, "_", ""), 64); err == nil {
			value = scalar{text: strconv.FormatFloat(number, 'e', -1, 64)}
		}
	}
	if line, ok := lines[value]; ok {
		return warningAt(key, fmt.Sprintf("the key means the same as the one in line %d; rename it, or put both in quotes", line))
	}
	lines[value] = key.Line
	return nil
}

// scalar is a string, or the usual spelling of a boolean or a number.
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
	if node.Tag == "!!int" && springInteger.MatchString(node.Value) {
		if number, err := strconv.ParseInt(node.Value, 0, 64); err == nil {
			return scalar{text: strconv.FormatInt(number, 10)}
		}
	}
	return scalar{node.Value, true}
}

// isSpringString reports whether a scalar is neither a boolean nor a number of YAML 1.1, such as 1.5 or 12:30.
func isSpringString(node *yaml.Node) bool {
	if !springValue(node).isString {
		return false
	}
	if !looksNumeric(node) {
		return true
	}
	return !springInteger.MatchString(node.Value) && !springFloat.MatchString(node.Value)
}

// looksNumeric reports whether a node has no quotes or tag, and starts as a number does.
func looksNumeric(node *yaml.Node) bool {
	return node.Style == 0 && node.Value != "" && strings.IndexByte("+-.0123456789", node.Value[0]) >= 0
}

// springCharacter returns a warning for a control character that only the parser accepts.
func springCharacter(text string) *Error {
	if strings.IndexByte(text, 0x7F) < 0 && strings.IndexByte(text, 0xC2) < 0 {
		return nil // all of them begin with one of these bytes
	}
	if i := strings.IndexFunc(text, func(r rune) bool { return r >= 0x7F && r <= 0x9F && r != 0x85 }); i >= 0 {
		return warningAtOffset(text, i, "the text has an invisible control character; remove it")
	}
	return nil
}

// mergeable reports whether node can be the value of the key <<. It reads only the start of a list behind an alias,
// which any number of merges could repeat.
func mergeable(node *yaml.Node) bool {
	const maxRepeated = 16
	isOther := func(n *yaml.Node) bool { return cmp.Or(n.Alias, n).Kind != yaml.MappingNode }
	named := cmp.Or(node.Alias, node)
	if !isList(named) {
		return !isOther(named)
	}
	items := named.Content
	if named != node {
		items = items[:min(len(items), maxRepeated)]
	}
	return !slices.ContainsFunc(items, isOther)
}
