package syntax

import (
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

const tabWarning = "a tab can stand only inside a value or a comment; replace it with a space"

// yamlSource reads a text along the nodes that were parsed from it, to find the
// spellings that SnakeYAML's scanner refuses. It only moves forward.
type yamlSource struct {
	text    string
	done    int  // the offset up to which the text is checked
	started bool // a document has started

	offset, line, column int // of the last node; line and column count from 0
}

// start checks the start of a document.
func (s *yamlSource) start(document *yaml.Node) *Error {
	first := !s.started
	s.started = true
	if rest := s.text[s.seek(document):]; !first && !strings.HasPrefix(rest, "---") && !strings.HasPrefix(rest, "%") {
		return warningAt(document, "a document after ... must start with ---; add that line, or remove the dots")
	}
	return nil
}

// read checks the text before node, and node itself if it is a scalar.
func (s *yamlSource) read(node *yaml.Node, inFlow bool) *Error {
	if node.Kind != yaml.ScalarNode || node.Value == "" && node.Style&^yaml.TaggedStyle == 0 {
		return nil
	}
	if warning := s.between(s.seek(node)); warning != nil {
		return warning
	}
	// The position of a node is that of its anchor or tag.
	for s.done < len(s.text) && strings.IndexByte("&!#"+blanks, s.text[s.done]) >= 0 {
		if warning := s.between(s.done + max(1, lengthBefore(s.text[s.done:], blanks))); warning != nil {
			return warning
		}
	}
	switch {
	case s.done == len(s.text):
		return nil
	case node.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0:
		return s.quoted()
	case node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		return s.block(node.Value)
	}
	return s.plain(node.Value, inFlow)
}

// seek returns the offset of node.
func (s *yamlSource) seek(node *yaml.Node) int {
	for s.offset < len(s.text) && (s.line+1 < node.Line || s.line+1 == node.Line && s.column+1 < node.Column) {
		r, size := utf8.DecodeRuneInString(s.text[s.offset:])
		s.offset += size
		s.column++
		if r == '\n' {
			s.line, s.column = s.line+1, 0
		}
	}
	return s.offset
}

// between checks the text up to end, which has no scalar.
func (s *yamlSource) between(end int) *Error {
	for s.done < end {
		switch s.text[s.done] {
		case '\t':
			return s.warning(tabWarning)
		case '#':
			s.done += lengthBefore(s.text[s.done:], "\n")
		default:
			s.done++
		}
	}
	return nil
}

func (s *yamlSource) quoted() *Error {
	quote := s.text[s.done]
	for s.done++; s.done < len(s.text); s.done++ {
		switch rest := s.text[s.done:]; {
		case quote == '"' && (strings.HasPrefix(rest, `\/`) || strings.HasPrefix(rest, "\\\t")):
			return s.warning("the escape is unknown in YAML 1.1; remove the backslash")
		case quote == '"' && rest[0] == '\\' && len(rest) > 1, quote == '\'' && strings.HasPrefix(rest, "''"):
			s.done++
		case rest[0] == quote:
			s.done++
			return nil
		}
	}
	return nil
}

// block passes the header and the lines of a scalar that starts with | or >.
func (s *yamlSource) block(value string) *Error {
	if warning := s.between(s.done + lengthBefore(s.text[s.done:], "\n")); warning != nil || strings.Trim(value, blanks) == "" {
		return warning
	}
	indent := strings.Repeat(" ", max(1, firstIndent(s.text[s.done:])-firstIndent(value)))
	for line := range strings.Lines(s.text[s.done:]) {
		if !strings.HasPrefix(line, indent) && strings.Trim(line, " \n") != "" {
			break
		}
		s.done += len(line)
	}
	return nil
}

// plain passes a scalar without quotes, which has the visible characters of its value.
func (s *yamlSource) plain(value string, inFlow bool) *Error {
	if inFlow && s.text[s.done] == ':' {
		return s.warning("a value inside [ ] or { } cannot start with a colon; put it in quotes")
	}
	left, indenting := 0, false
	for _, r := range value {
		if r != ' ' && r != '\t' && r != '\n' {
			left++
		}
	}
	for first := s.done; s.done < len(s.text); {
		r, size := utf8.DecodeRuneInString(s.text[s.done:])
		switch {
		case r == '\t' && indenting:
			return s.warning(tabWarning)
		case r == '\t', r == ' ':
		case left == 0:
			return nil
		case r == '\n':
			indenting = true
		case r == '?' && inFlow && s.done > first:
			return s.warning("a value inside [ ] or { } cannot contain a question mark; put it in quotes")
		default:
			left, indenting = left-1, false
		}
		s.done += size
	}
	return nil
}

func (s *yamlSource) warning(message string) *Error {
	return warningAtOffset(s.text, s.done, message)
}

// lengthBefore returns the length of the start of text that has none of stops.
func lengthBefore(text, stops string) int {
	if i := strings.IndexAny(text, stops); i >= 0 {
		return i
	}
	return len(text)
}

// firstIndent counts the spaces that start the first line with visible text.
func firstIndent(text string) int {
	text = text[strings.LastIndexByte(text[:len(text)-len(strings.TrimLeft(text, blanks))], '\n')+1:]
	return len(text) - len(strings.TrimLeft(text, " "))
}
