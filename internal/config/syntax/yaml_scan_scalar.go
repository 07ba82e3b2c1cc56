package syntax

import (
	"regexp"
	"strings"
)

// The messages about a placeholder that breaks the text.
const (
	atSignMessage = "a value cannot start with @; put it in quotes. Maven replaces @name@ only in the files of a build"
	dollarMessage = "${...} cannot stand inside [ ] or { }; put the value in quotes"
)

var surrogateEscape = regexp.MustCompile(`^\\(?:u|U0000)[dD]`)

// scanPlain passes a scalar without quotes, and the spaces after it. It can contain tabs, except to indent a line.
func (s *yamlScanner) scanPlain() {
	if s.text[s.pos] == '-' && s.isFlowIndicator(s.pos+1) { // SnakeYAML reads it as text
		s.replace(s.pos, s.pos+1, "－")
	}
	if s.text[s.pos] == '@' {
		s.scanPlaceholder(s.pos, atSignMessage)
	}
	for {
		s.skipWord()
		end := s.pos
		s.pos = s.after(end, " \t")
		for s.atLineEnd() {
			s.nextLine()
		}
		isOutdented := !s.inFlow() && s.column() <= s.indent()
		if s.pos == end || s.at(s.pos) == '#' || isOutdented || s.atMarker() {
			return
		}
		if s.at(s.pos) == '\t' {
			if strings.IndexByte(",]}#:", s.at(s.after(s.pos, blanks))) < 0 {
				s.refuseTab(s.pos)
			}
			return
		}
	}
}

// skipWord moves to the next space, or to the end of the scalar.
func (s *yamlScanner) skipWord() {
	for !s.endsWord(s.pos) {
		c := s.text[s.pos]
		if c == ':' && s.endsWord(s.pos+1) {
			return
		}
		if c == '$' && s.inFlow() && s.scanPlaceholder(s.pos+1, dollarMessage) {
			continue
		}
		s.pos++
	}
}

// scanPlaceholder passes the placeholder at the position, if there is one, and reports that it breaks the text at
// an offset. Its indicators get their full-width forms, so that the parser finds the errors in the rest of the text.
func (s *yamlScanner) scanPlaceholder(offset int, message string) bool {
	if s.placeholderEnds == nil {
		s.placeholderEnds = placeholders(s.text)
	}
	end := int(s.placeholderEnds[s.pos])
	if end == 0 {
		return false
	}
	if s.template == nil {
		s.template = warningAtOffset(s.text, offset, message)
		s.template.Template = true
	}
	s.replace(s.pos, end, strings.Map(toFullWidth, s.text[s.pos:end]))
	s.pos = end
	return true
}

func toFullWidth(r rune) rune {
	if strings.ContainsRune(flowIndicators+"@?:", r) {
		return r + '！' - '!'
	}
	return r
}

func (s *yamlScanner) scanQuoted(quote byte) {
	for s.pos++; s.pos < len(s.text); s.pos++ {
		switch c := s.text[s.pos]; {
		case c == '\n' && s.inFlow():
			s.nextLine()
			s.pos-- // the loop passes one byte
		case c == '\n':
			s.lineStart = s.pos + 1
		case c == '\\' && quote == '"':
			s.scanEscape()
		case c == '\'' && quote == '\'' && s.at(s.pos+1) == '\'':
			s.pos++
		case c == quote:
			s.pos++
			return
		}
	}
}

// scanEscape moves from a backslash to the character that it escapes, unless that is a line end.
func (s *yamlScanner) scanEscape() {
	switch s.at(s.pos + 1) {
	case '\n':
		return
	case '\t':
		s.refuse(s.pos, `a tab cannot follow a backslash; write \t`)
	case '/':
		s.warn(s.pos, `\/ is an unknown escape; write / without a backslash`)
	case 'u', 'U':
		// The parser refuses surrogates, so they become private characters.
		if length := len(surrogateEscape.FindString(s.text[s.pos:])); length > 0 {
			s.replace(s.pos+length-1, s.pos+length, "E")
		}
	}
	s.pos++
}

// scanBlockScalar passes a scalar that starts with | or >.
func (s *yamlScanner) scanBlockScalar() {
	header := s.text[s.pos:s.after(s.pos+1, "+-123456789")]
	s.pos = s.after(s.pos+len(header), " ")
	if s.at(s.pos) == '\t' {
		s.refuseTab(s.pos)
	}
	s.pos = s.lineEnd()
	indent := max(s.indent()+1, 1)
	if digit := strings.IndexAny(header, "123456789"); digit >= 0 {
		indent += int(header[digit] - '1')
	} else {
		indent = s.detectIndent(indent)
	}
	for s.atLineEnd() {
		s.nextLine()
		if s.column() >= indent {
			s.pos = s.lineEnd()
		}
	}
}

// detectIndent returns the indentation of the block scalar that starts after the line end at the position: that of
// its first line with text, and at least minimum. No blank line before that one may be longer.
func (s *yamlScanner) detectIndent(minimum int) int {
	first := s.after(s.pos, " \n")
	var longest, longestStart, last int
	start := s.pos
	for spaces := range strings.SplitSeq(s.text[s.pos:first], "\n") {
		last = len(spaces)
		if last > longest {
			longest = last
			longestStart = start
		}
		start += last + 1
	}
	isText := first < len(s.text) && s.text[first] != '#'
	if isText && last >= minimum && last < longest {
		s.refuse(longestStart, "the blank line is indented deeper than the text after it; remove its spaces")
	}
	return max(minimum, longest)
}
