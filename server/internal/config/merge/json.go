package merge

import (
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"strings"

	"rollcall/internal/config/jsoncomment"
)

// jsonSource divides a valid JSON text.
type jsonSource struct {
	text    string
	code    string // the text without comments, at the same offsets
	decoder *jsontext.Decoder
	err     error
}

func outlineJSON(_ context.Context, text string) *entry {
	s := &jsonSource{text: text, code: jsoncomment.BlankBytes(text)}
	s.decoder = jsontext.NewDecoder(strings.NewReader(s.code), jsontext.AllowDuplicateNames(true))
	root := new(entry)
	if strings.TrimSpace(s.code) == "" {
		root.body = text
		return root
	}
	start := s.next()
	s.readValue(root, start)
	if s.err != nil {
		return nil
	}
	root.before = text[:start]
	root.after = text[s.offset():]
	return root
}

// offset returns the end of the last token.
func (s *jsonSource) offset() int { return int(s.decoder.InputOffset()) }

// next returns the start of the next token.
func (s *jsonSource) next() int {
	return len(s.code) - len(strings.TrimLeft(s.code[s.offset():], " \t\r\n,:"))
}

func (s *jsonSource) readToken() jsontext.Kind {
	token, err := s.decoder.ReadToken()
	if err != nil {
		s.err = err
	}
	return token.Kind()
}

// readValue reads the value of an entry whose body begins at an offset.
func (s *jsonSource) readValue(e *entry, start int) {
	switch s.readToken() {
	case '{':
		e.kind = mapping
	case '[':
		e.kind = list
	default:
		e.body = s.text[start:s.offset()]
		return
	}
	e.separator = ","
	e.head = s.text[start:s.offset()]
	gap := s.text[s.offset():s.next()]
	for s.err == nil && !strings.HasPrefix(s.code[s.next():], "}") && !strings.HasPrefix(s.code[s.next():], "]") {
		child := &entry{before: gap}
		childStart := s.next()
		if e.kind == mapping {
			s.readToken()
			_ = json.Unmarshal([]byte(s.text[childStart:max(childStart, s.offset())]), &child.name) // readToken fails too
		}
		s.readValue(child, childStart)
		child.after, gap = s.splitGap()
		e.children = append(e.children, child)
	}
	closing := s.next()
	s.readToken()
	if s.err == nil {
		e.tail = gap + s.text[closing:s.offset()]
		e.body = s.text[start:s.offset()]
	}
}

// splitGap returns the comment on the line of the last value, and the other text before the next token. Neither has
// the comma.
func (s *jsonSource) splitGap() (comment, rest string) {
	gap := s.text[s.offset():s.next()]
	if comma := strings.IndexByte(s.code[s.offset():s.next()], ','); comma >= 0 {
		gap = gap[:comma] + gap[comma+1:]
	}
	line, _, endsLine := strings.Cut(gap, "\n")
	isOpen := strings.LastIndex(line, "/*") > strings.LastIndex(line, "*/")
	if !endsLine || isOpen || strings.TrimSpace(line) == "" {
		return "", gap
	}
	return line, gap[len(line):]
}
