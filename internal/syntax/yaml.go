package syntax

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

func checkYAML(text string) *Error {
	masked := maskYAML(text)
	err := parseYAML(masked)
	if err != nil && strings.Contains(err.Message, "comment without preceding whitespace") {
		// SnakeYAML needs no space between a quote or bracket and a comment.
		err = parseYAML(regexp.MustCompile(`(["'\[\]{},])#`).ReplaceAllString(masked, "$1 #"))
	}
	// A mask does not know whether it lies in a string, so it can break a text.
	if err != nil && masked != text && parseYAML(text) == nil {
		return nil
	}
	return err
}

func parseYAML(text string) *Error {
	var input io.Reader = strings.NewReader(text)
	if length := affordableYAML(text); length < len(text) {
		input = io.MultiReader(io.LimitReader(input, int64(length)), limitReached{})
	}
	loader, err := yaml.NewLoader(input)
	for err == nil {
		var document yaml.Node
		if err = loader.Load(&document); err == nil {
			if duplicate := duplicateYAMLKey(&document); duplicate != nil {
				return duplicate
			}
		}
	}
	if loadErr, ok := errors.AsType[*yaml.LoadError](err); ok && !errors.Is(err, errLimit) {
		return yamlError(text, loadErr)
	}
	return nil
}

// affordableYAML returns the length of the start of text that the parser reads
// in about 100 MB. The parser builds a tree, and 2 MB can hold a million nodes.
// A unit of cost stands for about 350 bytes.
func affordableYAML(text string) int {
	const budget = 300_000
	var cost, tagPrefixes int
	for i := range len(text) {
		switch text[i] {
		case ',', '[', '{':
			cost += 3 // the parser also queues all tokens of a flow collection
		case '#':
			cost++
		case '-', ':', '?':
			if i+1 == len(text) || text[i+1] <= ' ' || text[i+1] == 0xC2 || text[i+1] == 0xE2 { // blanks and line ends
				cost++
			}
		case '%':
			if strings.HasPrefix(text[i:], "%TAG") {
				directive, _, _ := strings.Cut(text[i:], "\n")
				tagPrefixes += len(directive)
			}
			fallthrough
		case '!':
			cost += tagPrefixes / 350 // a tag is compared with all prefixes, and copies one
		}
		if cost > budget {
			return i
		}
	}
	return len(text)
}

var errLimit = errors.New("the rest is not checked")

// limitReached stops the parser without telling it that the text has ended.
type limitReached struct{}

func (limitReached) Read([]byte) (int, error) { return 0, errLimit }

// duplicateYAMLKey finds a key that its mapping has already. Like Spring, it
// allows several merge keys, and keys that replace merged ones.
func duplicateYAMLKey(node *yaml.Node) *Error {
	type key struct{ tag, value string }
	lines := map[key]int{}
	for i, child := range node.Content {
		if node.Kind == yaml.MappingNode && i%2 == 0 && child.Kind == yaml.ScalarNode && child.Tag != "!!merge" {
			if line, ok := lines[key{child.Tag, child.Value}]; ok {
				return &Error{Line: child.Line, Column: child.Column, Message: duplicateKey(line)}
			}
			lines[key{child.Tag, child.Value}] = child.Line
		}
		if err := duplicateYAMLKey(child); err != nil {
			return err
		}
	}
	return nil
}

// yamlError points at the place to repair, which for something unfinished is
// its start and not the place where the parser gave up.
func yamlError(text string, err *yaml.LoadError) *Error {
	if err.Stage == yaml.ReaderStage {
		return errorAt(text, err.Mark.Index, err.Message)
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
	if strings.HasPrefix(text[offset:], "\t") {
		message = "YAML is indented with spaces, not tabs"
	}
	return errorAt(text, offset, message)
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
