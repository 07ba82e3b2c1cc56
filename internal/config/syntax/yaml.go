package syntax

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// checkYAML only warns of a text that is valid once its placeholders are replaced and its blank lines trimmed, as a
// tool of the user may do. Release 0.3.0 accepts such texts, so its exports have them.
func checkYAML(ctx context.Context, text string) *Error {
	err := checkLiteralYAML(ctx, text)
	if err == nil || err.Warning {
		return err
	}
	masked := maskYAMLPlaceholders(regexp.MustCompile(`(?m)^ +$`).ReplaceAllString(text, ""))
	if masked == text {
		return err
	}
	switch other := checkLiteralYAML(ctx, masked); {
	case other == nil || other.Warning:
		err.Warning, err.Template = true, true
	case other.Line > err.Line || other.Line == err.Line && other.Column > err.Column:
		return other // it is the reason for the refusal
	}
	return err
}

func checkLiteralYAML(ctx context.Context, text string) *Error {
	masked := maskYAML(text)
	err, warning := parseYAML(ctx, masked, text)
	if err == nil {
		return cmp.Or(warning, springCharacter(ctx, text))
	}
	for _, comments := range []bool{false, true} {
		if comments && !strings.Contains(err.Message, "comment without preceding whitespace") {
			break
		}
		if spaced := spaceYAML(text, comments); spaced != text {
			next, warning := parseYAML(ctx, maskYAML(spaced), spaced)
			if next == nil {
				return cmp.Or(warning, springCharacter(ctx, text))
			}
			if next.Line > err.Line || next.Line == err.Line && next.Message != err.Message {
				err = next
				err.Column = unspacedColumn(text, spaced, err.Line, err.Column)
			}
		}
	}
	if masked != text {
		// A mask does not know whether it lies in a string, so it can break a text.
		if next, warning := parseYAML(ctx, text, text); next == nil {
			return cmp.Or(warning, springCharacter(ctx, text))
		}
	}
	return err
}

// parseYAML returns the first error of text, or else its first warning.
// unmasked is the same text as its author wrote it.
func parseYAML(ctx context.Context, text, unmasked string) (fault, warning *Error) {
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
			return duplicate, nil
		}
		if warning == nil {
			warning = springWarning(document.Content[0], nil)
		}
	}
	if loadErr, ok := errors.AsType[*yaml.LoadError](err); ok && !errors.Is(err, errLimit) {
		if loadErr.Stage == yaml.ComposerStage {
			loadErr.Message = strings.Replace(loadErr.Message, quotedAlias(text, loadErr.Mark), quotedAlias(unmasked, loadErr.Mark), 1)
		}
		return yamlError(text, loadErr), nil
	}
	return nil, warning
}

// quotedAlias returns the name of the alias at a position, as the parser quotes it in an error.
func quotedAlias(text string, at yaml.Mark) string {
	offset, _ := offsetOf(text, at.Line, at.Column)
	name := strings.TrimPrefix(text[offset:], "*")
	return "'" + name[:lengthBefore(name, anchorSeparators)] + "'"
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
	case strings.HasPrefix(rest, "\t"):
		return "YAML is indented with spaces, not tabs"
	case strings.HasPrefix(rest, "@") && err.Stage == yaml.ScannerStage && err.Mark == err.ContextMark:
		return "a value cannot start with @; put it in quotes. Maven replaces @name@ only in the files of a build"
	case strings.HasSuffix(before, "$") && strings.HasPrefix(rest, "{"):
		return "${...} cannot stand inside [ ] or { }; " + quotes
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
