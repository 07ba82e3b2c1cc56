package syntax

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// separators end a line in YAML 1.1 and for SnakeYAML, but not in YAML 1.2 or in an editor.
const separators = "\u0085\u2028\u2029"

// checkYAML parses a text once. It needs a second pass only if YAML 1.2 and SnakeYAML divide the text into different
// tokens. Such a text is an error if it is invalid in both readings.
func checkYAML(ctx context.Context, text string) *Error {
	visible := text
	var ambiguity *Error
	if i := indexOfSeparator(text); i >= 0 {
		// The parser would end the line there too, so they become private characters.
		visible = strings.NewReplacer("\u0085", "\uE085", "\u2028", "\uE028", "\u2029", "\uE029").Replace(text)
		ambiguity = warningAtOffset(text, i, "an invisible character ends the line in YAML 1.1; remove it")
	}
	scanned := scanYAML(visible, false)
	fault := judgeYAML(ctx, scanned)
	ambiguity = cmp.Or(ambiguity, scanned.ambiguity)
	if ambiguity == nil {
		return fault
	}
	broken := strings.NewReplacer("\u0085", "\n", "\u2028", "\n", "\u2029", "\n").Replace(text)
	spring := judgeYAML(ctx, scanYAML(broken, true))
	switch {
	case spring == nil:
		return nil
	case fault == nil:
		return ambiguity
	case spring.Warning && !fault.Warning:
		return ambiguity
	}
	return fault
}

// indexOfSeparator returns the offset of the first of [separators], or -1.
func indexOfSeparator(text string) int {
	if strings.IndexByte(text, 0xC2) < 0 && strings.IndexByte(text, 0xE2) < 0 { // their first bytes; it saves time
		return -1
	}
	return strings.IndexAny(text, separators)
}

// judgeYAML parses a scanned text, and returns the first error of either step, or else a warning.
func judgeYAML(ctx context.Context, s *yamlScanner) *Error {
	respelled := s.result()
	fault := parseYAML(ctx, respelled)
	if fault != nil && respelled != s.text {
		offset, _ := offsetOf(respelled, fault.Line, fault.Column)
		original := s.original(offset)
		fault.Column = errorAt(s.text, original, "").Column
		fault.Message = strings.Replace(fault.Message, quotedAlias(respelled[offset:]), quotedAlias(s.text[original:]), 1)
	}
	if fault != nil && !fault.Warning {
		return earliest(s.fault, fault)
	}
	return cmp.Or(s.fault, s.template, earliest(s.warning, fault), springCharacter(s.text))
}

// earliest returns the one with the first position. Either may be nil.
func earliest(a, b *Error) *Error {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	if cmp.Or(b.Line-a.Line, b.Column-a.Column) < 0 {
		return b
	}
	return a
}

// parseYAML returns the first error of text, or else its first warning.
func parseYAML(ctx context.Context, text string) (warning *Error) {
	var input io.Reader = strings.NewReader(text)
	if length, _ := affordableYAML(text); length < len(text) {
		input = io.MultiReader(io.LimitReader(input, int64(length)), limitReached{})
	}
	loader, err := yaml.NewLoader(interruptible{ctx, input})
	for err == nil {
		var document yaml.Node
		if err = loader.Load(&document); err != nil {
			break
		}
		if duplicate := duplicateYAMLKey(&document, false); duplicate != nil {
			return duplicate
		}
		if warning == nil {
			warning = springWarning(document.Content[0], nil)
		}
	}
	if loadErr, ok := errors.AsType[*yaml.LoadError](err); ok && !errors.Is(err, errLimit) {
		return yamlError(text, loadErr)
	}
	return warning
}

// quotedAlias returns the name of the alias at the start of rest, as the parser quotes it in an error.
func quotedAlias(rest string) string {
	return "'" + strings.TrimPrefix(rest[:lengthBefore(rest, blanks+flowIndicators)], "*") + "'"
}

var errLimit = errors.New("the rest is not checked")

// limitReached stops the parser without telling it that the text has ended.
type limitReached struct{}

func (limitReached) Read([]byte) (int, error) { return 0, errLimit }

// interruptible stops the parser when a context ends.
type interruptible struct {
	ctx   context.Context
	input io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, errLimit
	}
	return r.input.Read(p)
}

// duplicateYAMLKey finds a key that its mapping has already. Like Spring, it
// allows several merge keys, keys that replace merged ones, and repetitions in
// a node that is merged.
func duplicateYAMLKey(node *yaml.Node, merged bool) *Error {
	if len(node.Content) == 0 {
		return nil
	}
	type key struct{ tag, value string }
	lines, isMapping := map[key]int{}, node.Kind == yaml.MappingNode
	for i, child := range node.Content {
		if isMapping && !merged && i%2 == 0 && child.Kind == yaml.ScalarNode && child.Tag != "!!merge" {
			k := key{child.Tag, child.Value}
			if k.tag == "!!str" && !isSpringString(child) {
				k.tag = "" // on is not "on" in YAML 1.1
			}
			if line, ok := lines[k]; ok {
				return &Error{Line: child.Line, Column: child.Column, Message: duplicateKey(line)}
			}
			lines[k] = child.Line
		}
		if err := duplicateYAMLKey(child, merged && !isMapping || isMapping && i%2 == 1 && node.Content[i-1].Tag == "!!merge"); err != nil {
			return err
		}
	}
	return nil
}

// yamlError points at the place to repair, which for something unfinished is
// its start and not the place where the parser gave up.
func yamlError(text string, err *yaml.LoadError) *Error {
	if err.Stage == yaml.ReaderStage {
		return errorAt(text, err.Mark.Index, err.Message+"; remove the character")
	}
	mark, message := err.Mark, err.Message
	switch {
	case strings.Contains(err.ContextMsg, "quoted scalar") && strings.HasPrefix(message, "found unexpected"):
		mark, message = err.ContextMark, "the quote is not closed"
	case strings.Contains(err.ContextMsg, "simple key"):
		mark = err.ContextMark
	case err.ContextMark.Line > 0 && err.ContextMark.Line != mark.Line:
		message += fmt.Sprintf(" %s that starts in line %d", err.ContextMsg, err.ContextMark.Line)
	}
	offset, ok := offsetOf(text, mark.Line, mark.Column)
	if !ok {
		offset = endOf(text)
	}
	return errorAt(text, offset, withFix(message, text[:offset], text[offset:], err))
}

// withFix adds the usual fix to the message of an error between before and rest.
func withFix(message, before, rest string, err *yaml.LoadError) string {
	const quotes = "put the value in quotes"
	switch context := err.ContextMsg; {
	case strings.HasPrefix(rest, "@") && err.Stage == yaml.ScannerStage && err.Mark == err.ContextMark:
		return atSignMessage
	case strings.HasSuffix(before, "$") && strings.HasPrefix(rest, "{"):
		return dollarMessage
	case err.Stage == yaml.ComposerStage:
		return message + "; define it earlier in the document, or " + quotes
	case strings.Contains(context, "quoted scalar") && strings.HasPrefix(rest, `\`), strings.Contains(message, "hexadecimal"):
		return message + `; write \\ for a backslash, or use single quotes`
	case strings.Contains(context, "simple key"):
		return message + "; write key: value, with a space after the colon"
	case context == "", strings.Contains(context, "block"):
		return message + "; correct the indentation, or put the whole value in quotes"
	case strings.Contains(context, "flow"):
		return message + "; check the commas and brackets, or " + quotes
	case strings.Contains(context, "next token"), strings.HasSuffix(context, "alias"), strings.HasSuffix(context, "anchor"),
		strings.HasSuffix(context, "tag"), strings.HasSuffix(context, "node"):
		return message + "; " + quotes
	}
	return message
}

// offsetOf returns the byte offset of a position, or false at the end of text.
func offsetOf(text string, line, column int) (int, bool) {
	rest := text
	for range line - 1 {
		_, rest, _ = strings.Cut(rest, "\n")
	}
	for range column - 1 {
		_, size := utf8.DecodeRuneInString(rest)
		rest = rest[size:]
	}
	return len(text) - len(rest), rest != ""
}
