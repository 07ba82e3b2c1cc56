package syntax

import (
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	flowIndicators = ",[]{}"
	maxKeyLength   = 1024 // in characters, for a key without ?
	none           = -1
)

const directiveMessage = "--- must follow a directive; put a key or value that starts with % in quotes"

// The directives that SnakeYAML accepts.
var (
	directiveName    = regexp.MustCompile(`^%[\w-]+$`)
	versionDirective = regexp.MustCompile(`^%YAML +1\.\d{1,3}(?: *$| +#)`)
)

// yamlScanner passes once over the tokens of a text as SnakeYAML does. It reports what the parsed nodes do not show,
// such as a tab between tokens, and respells what SnakeYAML reads and the parser does not. The structure is left to
// the parser: the scanner only follows it far enough to know where a scalar ends.
type yamlScanner struct {
	respelling
	findings

	asSnakeYAML bool // the reading that applies where YAML 1.2 has other tokens; see readsAsSnakeYAML

	pos, lineStart int
	indents        []int // the columns of the open block collections
	outerKeys      []int // for each open flow collection, the key around it
	key            int   // the offset of the node that a colon would make a key, or none
	keyAllowed     bool  // such a node can start here
	afterNode      bool  // the last token ends a node

	directive   int  // the offset of a directive that still needs its ---, or none
	hasVersion  bool // those directives include %YAML
	afterEnd    bool // the last token is ...
	hasDocument bool

	placeholderEnds []int32 // see [placeholders]; computed on first use
}

// findings has the first finding of each kind.
type findings struct {
	fault     *Error
	template  *Error // a placeholder that breaks the text
	warning   *Error
	ambiguity *Error // the warning that applies if only the reading of SnakeYAML is invalid
}

func scanYAML(text string, asSnakeYAML bool) *yamlScanner {
	s := &yamlScanner{asSnakeYAML: asSnakeYAML, key: none, keyAllowed: true, directive: none}
	s.text = text
	for s.skipSeparation(); s.pos < len(text); s.skipSeparation() {
		s.scanToken()
	}
	if s.directive != none { // Spring Boot ignores it
		s.warn(s.directive, directiveMessage)
	}
	return s
}

func (s *yamlScanner) refuse(offset int, message string) {
	if s.fault == nil {
		s.fault = errorAt(s.text, offset, message)
	}
}

func (s *yamlScanner) refuseTab(offset int) {
	if s.fault != nil {
		return
	}
	if strings.Trim(s.text[s.lineStart:offset], blanks) == "" {
		s.refuse(offset, "YAML is indented with spaces, not tabs")
	}
	s.refuse(offset, "a tab cannot stand here; use a space")
}

func (s *yamlScanner) warn(offset int, message string) {
	if s.warning == nil {
		s.warning = warningAtOffset(s.text, offset, message)
	}
}

// readsAsSnakeYAML notes a character that is an indicator for SnakeYAML and text in YAML 1.2, and reports whether the
// former applies.
func (s *yamlScanner) readsAsSnakeYAML(message string) bool {
	if s.ambiguity == nil {
		s.ambiguity = warningAtOffset(s.text, s.pos, message)
	}
	return s.asSnakeYAML
}

// at returns the byte at an offset. The text seems to go on with line ends.
func (s *yamlScanner) at(offset int) byte {
	if offset >= len(s.text) {
		return '\n'
	}
	return s.text[offset]
}

func (s *yamlScanner) isBlank(offset int) bool {
	c := s.at(offset)
	return c == ' ' || c == '\n' || c == '\t'
}

// endsWord reports whether the byte at an offset makes an indicator of the colon before it.
func (s *yamlScanner) endsWord(offset int) bool {
	return s.isBlank(offset) || s.isFlowIndicator(offset)
}

func (s *yamlScanner) isFlowIndicator(offset int) bool {
	return s.inFlow() && strings.IndexByte(flowIndicators, s.at(offset)) >= 0
}

// after returns the first offset from start on whose byte is not one of skipped.
func (s *yamlScanner) after(start int, skipped string) int {
	return len(s.text) - len(strings.TrimLeft(s.text[start:], skipped))
}

// lineEnd returns the offset of the end of the current line.
func (s *yamlScanner) lineEnd() int { return s.pos + lengthBefore(s.text[s.pos:], "\n") }

func (s *yamlScanner) column() int { return s.pos - s.lineStart }

func (s *yamlScanner) inFlow() bool { return len(s.outerKeys) > 0 }

// indent returns the column of the innermost block collection, or none.
func (s *yamlScanner) indent() int {
	if len(s.indents) == 0 {
		return none
	}
	return s.indents[len(s.indents)-1]
}

func (s *yamlScanner) atMarker() bool {
	rest := s.text[s.pos:]
	isMarker := strings.HasPrefix(rest, "---") || strings.HasPrefix(rest, "...")
	return s.column() == 0 && isMarker && s.isBlank(s.pos+3)
}

func (s *yamlScanner) atLineEnd() bool { return s.pos < len(s.text) && s.text[s.pos] == '\n' }

// nextLine passes a line end and the spaces after it. SnakeYAML allows any indentation within brackets.
func (s *yamlScanner) nextLine() {
	s.lineStart = s.pos + 1
	s.pos = s.after(s.lineStart, " ")
	if !s.inFlow() {
		s.key = none
		s.keyAllowed = true
	} else if s.at(s.pos) != '\n' && !s.atMarker() {
		s.pad(s.pos, s.indent()+1-s.column())
	}
}

// skipSeparation moves to the next token.
func (s *yamlScanner) skipSeparation() {
	for s.pos < len(s.text) {
		switch s.text[s.pos] {
		case ' ':
			s.pos++
		case '\t':
			s.skipTabs()
		case '#':
			if s.pos > 0 && !s.isBlank(s.pos-1) {
				s.pad(s.pos, 1)
			}
			s.pos = s.lineEnd()
		case '\n':
			s.nextLine()
		default:
			return
		}
	}
}

// skipTabs passes tabs between tokens. Recent versions of SnakeYAML allow them within brackets, unless a space follows.
func (s *yamlScanner) skipTabs() {
	end := s.after(s.pos, "\t")
	if s.inFlow() && s.at(end) != ' ' {
		s.warn(s.pos, "older versions, such as 3.2, allow no tab inside [ ] or { }; use spaces")
	} else {
		s.refuseTab(s.pos)
	}
	s.replace(s.pos, end, strings.Repeat(" ", end-s.pos))
	s.pos = end
}

func (s *yamlScanner) scanToken() {
	for !s.inFlow() && s.indent() > s.column() {
		s.indents = s.indents[:len(s.indents)-1]
	}
	c := s.text[s.pos]
	if s.atMarker() {
		s.scanMarker()
		return
	}
	if c == '%' && s.column() == 0 {
		s.scanDirective()
		return
	}
	s.checkDirectivesEnd()
	if s.afterEnd {
		s.warn(s.pos, "a document after ... must start with ---")
	}
	s.afterEnd = false
	s.hasDocument = true
	afterNode := s.afterNode
	s.afterNode = false
	switch {
	case c == ':' && s.endsWord(s.pos+1), c == ':' && s.inFlow() && afterNode:
		s.scanColon()
	case c == '-' && s.isBlank(s.pos+1), c == '?' && s.isBlank(s.pos+1):
		s.scanEntry()
	case c == '?' && s.inFlow() && s.readsAsSnakeYAML(questionMarkMessage):
		s.scanEntry()
	case c == ',':
		s.pos++
		s.key = none
		s.keyAllowed = true
	case c == ']' || c == '}':
		s.closeFlow()
	case c == '|' && !s.inFlow(), c == '>' && !s.inFlow():
		s.scanBlockScalar()
	default:
		s.scanNode(c)
	}
}

// scanNode passes the first token of a node, or its anchor or tag.
func (s *yamlScanner) scanNode(first byte) {
	if s.keyAllowed {
		s.key = s.pos
	}
	s.keyAllowed = false
	switch first {
	case '[', '{':
		s.pos++
		s.outerKeys = append(s.outerKeys, s.key)
		s.key = none
		s.keyAllowed = true
	case '!':
		s.scanTag()
	case '&':
		s.scanAnchor()
	case '*':
		s.scanAnchor()
		s.afterNode = true
	case '"', '\'':
		s.scanQuoted(first)
		s.afterNode = true
	default:
		s.scanPlain()
		s.afterNode = true
	}
}

func (s *yamlScanner) closeFlow() {
	s.pos++
	s.keyAllowed = false
	s.afterNode = true
	if last := len(s.outerKeys) - 1; last >= 0 {
		s.key = s.outerKeys[last]
		s.outerKeys = s.outerKeys[:last]
	}
}

// openBlock notes a block collection, unless the entry at column continues one.
func (s *yamlScanner) openBlock(column int) {
	if !s.inFlow() && column > s.indent() {
		s.indents = append(s.indents, column)
	}
}

// scanEntry passes the - of an item or the ? of a key.
func (s *yamlScanner) scanEntry() {
	s.openBlock(s.column())
	s.key = none
	s.keyAllowed = !s.inFlow()
	s.passIndicator()
}

func (s *yamlScanner) scanColon() {
	if s.key == none {
		s.openBlock(s.column())
		s.keyAllowed = !s.inFlow()
	} else {
		s.checkKey()
		s.openBlock(s.key - s.lineStart)
		s.keyAllowed = false
	}
	s.key = none
	s.passIndicator()
}

// passIndicator adds the space that only the parser needs within brackets, as in {a:[1]}.
func (s *yamlScanner) passIndicator() {
	s.pos++
	if !s.isBlank(s.pos) {
		s.pad(s.pos, 1)
	}
}

// checkKey applies the limits of a key without ?. YAML lifts them within braces, but SnakeYAML does not.
func (s *yamlScanner) checkKey() {
	if s.inFlow() && s.warning != nil {
		return // keys can contain each other, so counting all of them takes quadratic time
	}
	key := s.text[s.key:s.pos]
	isLong := len(key) > maxKeyLength && utf8.RuneCountInString(key) > maxKeyLength
	const message = "the key has more than 1024 characters; shorten it"
	switch {
	case s.key < s.lineStart:
		s.warn(s.key, "a key and its colon must be on one line")
	case isLong && s.inFlow():
		s.warn(s.key, message)
	case isLong:
		s.refuse(s.key, message)
	}
}

func (s *yamlScanner) scanTag() {
	for !s.endsWord(s.pos) {
		s.pos++
	}
	if s.at(s.pos) == '\t' {
		s.refuseTab(s.pos)
	}
	if !s.isBlank(s.pos) {
		s.warn(s.pos, "a space must follow a tag; put a value that starts with ! in quotes")
	}
}

// scanAnchor passes an anchor or an alias. The parser needs its name in ASCII.
func (s *yamlScanner) scanAnchor() {
	start := s.pos + 1
	s.pos = start
	for !s.isBlank(s.pos) && strings.IndexByte(flowIndicators, s.at(s.pos)) < 0 {
		if s.at(s.pos) == ':' && s.endsAnchor() {
			break
		}
		s.pos++
	}
	name := s.text[start:s.pos]
	if strings.ContainsFunc(name, func(r rune) bool { return r >= utf8.RuneSelf }) {
		s.replace(start, s.pos, strconv.QuoteToASCII(name))
	}
	if s.at(s.pos) == ':' {
		s.pad(s.pos, 1)
	}
}

// endsAnchor reports whether the colon at the position ends the name of an anchor.
func (s *yamlScanner) endsAnchor() bool {
	return s.endsWord(s.pos+1) || s.readsAsSnakeYAML("the name of an anchor cannot contain a colon; rename it")
}

func (s *yamlScanner) scanMarker() {
	s.afterEnd = s.text[s.pos] == '.'
	if s.afterEnd {
		s.checkDirectivesEnd()
	}
	if s.afterEnd && !s.hasDocument {
		s.warn(s.pos, "there is no document that ... could end; remove it")
	}
	s.pos += len("---")
	s.hasDocument = true
	s.indents = s.indents[:0]
	s.key = none
	s.keyAllowed = false
	s.directive = none
	s.hasVersion = false
}

// scanDirective turns a directive other than %TAG into a comment, because the parser knows fewer of them.
func (s *yamlScanner) scanDirective() {
	start := s.pos
	s.pos = s.lineEnd()
	line := s.text[start:s.pos]
	name := line[:lengthBefore(line, blanks)]
	strict := line[:min(len(name)+1, len(line))] // the part in which SnakeYAML allows no tab
	if name == "%YAML" || name == "%TAG" {
		strict, _, _ = strings.Cut(line, " #")
	}
	if tab := strings.IndexByte(strict, '\t'); tab >= 0 {
		s.refuseTab(start + tab)
	}
	s.directive = start
	if !directiveName.MatchString(name) {
		s.warn(start, "the name of a directive can have only ASCII letters, digits, - and _; remove the line")
	}
	if name == "%YAML" {
		if s.hasVersion || !versionDirective.MatchString(line) {
			s.refuse(start, "a document can have one %YAML directive, with the version 1.1 or 1.2")
		}
		s.hasVersion = true
	}
	if name != "%TAG" {
		s.replace(start, start+1, "#")
	}
}

func (s *yamlScanner) checkDirectivesEnd() {
	if s.directive != none {
		s.refuse(s.directive, directiveMessage)
	}
}

// lengthBefore returns the length of the start of text that has none of stops.
func lengthBefore(text, stops string) int {
	if i := strings.IndexAny(text, stops); i >= 0 {
		return i
	}
	return len(text)
}
