package bundle

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
)

type tokenKind int

const (
	endOfDump  tokenKind = iota
	word                 // a keyword, a name or a number
	quotedName           // in backticks
	literal              // a string or hexadecimal literal, decoded
	sign                 // one byte
)

type token struct {
	kind tokenKind
	text string
	raw  string // of a quoted token, with its quotes
	line int
}

// scanner splits MySQL's dialect into tokens, and passes over comments, also conditional ones such as
// /*!40101 ... */. After a failure it yields only endOfDump. Its errors quote no value, which may be a secret.
type scanner struct {
	token        // the current one
	rest  string // after the token
	lines int    // line ends before rest
	err   error

	skim        bool // strings get no text
	conditional bool // a conditional comment was passed
}

// fail records the first error.
func (s *scanner) fail(kind error, line int, format string, args ...any) {
	if s.err == nil {
		s.err = faultf(kind, "line %d: %s", line, fmt.Sprintf(format, args...))
	}
	s.kind, s.text, s.raw, s.rest = endOfDump, "", "", ""
}

func (s *scanner) truncated(line int, what string) {
	s.fail(ErrUnreadable, line, "the dump ends within the %s that begins here, so it is probably truncated. Copy or dump it again", what)
}

func (s *scanner) hiddenChange(line int) {
	s.fail(ErrUnreadable, line, "config_info is changed within another statement or a comment; a semicolon may be missing. %s", dumpAgain)
}

var (
	changesConfigTable = regexp.MustCompile(`(?is)\b(insert|replace|update|delete|truncate|drop)\b.*\bconfig_info\b`)
	otherEscapes       = regexp.MustCompile(`(?i)NO_BACKSLASH_ESCAPES`)
	setsNames          = regexp.MustCompile(`(?i)\b(?:names|set\s+character\s+set|set\s+charset)\s+['"]?(\w{1,32})`)
	readableNames      = regexp.MustCompile(`(?i)^(utf8|binary|ascii|default)`)
)

// checkSettings fails if the text of a SET statement changes what strings mean.
func (s *scanner) checkSettings(line int, text string) {
	if mode := otherEscapes.FindString(text); mode != "" {
		s.fail(ErrUnreadable, line, "the mode %s is not supported. %s", mode, dumpAgain)
	}
	if m := setsNames.FindStringSubmatch(text); m != nil && !readableNames.MatchString(m[1]) {
		s.fail(ErrEncoding, line, "the dump has the character set %s. Dump it again with --default-character-set=utf8mb4", m[1])
	}
}

// is reports whether the current token is a keyword or sign.
func (s *scanner) is(text string) bool {
	return (s.kind == word || s.kind == sign) && strings.EqualFold(s.text, text)
}

// take consumes n bytes.
func (s *scanner) take(n int) string {
	text := s.rest[:n]
	s.rest, s.lines = s.rest[n:], s.lines+strings.Count(text, "\n")
	return text
}

func (s *scanner) skipSpace() {
	for s.rest != "" {
		switch r := s.rest; {
		case r[0] <= ' ':
			s.take(1)
		case strings.HasPrefix(r, byteOrderMark): // each of several joined files may have one
			s.take(len(byteOrderMark))
		case r[0] == '#', strings.HasPrefix(r, "--"):
			line, _, _ := strings.Cut(r, "\n")
			s.take(len(line))
		case strings.HasPrefix(r, "/*"):
			comment, _, closed := strings.Cut(r[2:], "*/")
			if !closed {
				s.truncated(s.lines+1, "comment")
				return
			}
			line := s.lines + 1
			s.take(len(comment) + len("/**/"))
			if strings.HasPrefix(comment, "!") || strings.HasPrefix(comment, "M!") { // MySQL runs it
				s.conditional = true
				s.checkSettings(line, comment)
				if changesConfigTable.MatchString(comment) {
					s.hiddenChange(line)
				}
			}
		default:
			return
		}
	}
}

const byteOrderMark = "\ufeff"

func (s *scanner) next() {
	s.skipSpace()
	s.token = token{line: s.lines + 1}
	n := strings.IndexFunc(s.rest, func(r rune) bool { return !wordRune(r) })
	if n < 0 {
		n = len(s.rest)
	}
	switch name := s.rest[:n]; {
	case s.rest == "":
	case s.rest[0] == '`':
		s.quoted(quotedName)
	case s.rest[0] == '\'', s.rest[0] == '"':
		s.quoted(literal)
	case n == 0:
		s.kind, s.text = sign, s.take(1)
	case strings.EqualFold(name, "x") && strings.HasPrefix(s.rest[n:], "'"):
		s.take(n)
		s.quoted(literal)
		s.decodeHex(s.text)
	case strings.HasPrefix(name, "0x") && strings.Trim(name[2:], "0123456789abcdefABCDEF") == "":
		s.kind = literal
		s.decodeHex(strings.Repeat("0", n%2) + s.take(n)[2:])
	default:
		s.kind, s.text = word, s.take(n)
	}
}

func wordRune(r rune) bool {
	return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '_' || r == '$' || r >= 0x80
}

func (s *scanner) decodeHex(digits string) {
	raw, err := hex.DecodeString(digits)
	s.text = string(raw)
	if err != nil {
		s.fail(ErrUnreadable, s.line, "a hexadecimal literal must have pairs of the digits 0 to 9 and A to F. Correct it")
	}
}

// quoted reads a string or a name. Within it, a doubled quote stands for one.
func (s *scanner) quoted(kind tokenKind) {
	r := s.rest
	for i := 1; i < len(r); i++ {
		switch {
		case r[i] == '\\' && kind == literal, r[i] == r[0] && i+1 < len(r) && r[i+1] == r[0]:
			i++
		case r[i] == r[0]:
			s.kind, s.raw = kind, s.take(i+1)
			if !s.skim || kind != literal {
				s.text = unquote(s.raw)
			}
			return
		}
	}
	s.truncated(s.line, "quoted text")
}

func unquote(raw string) string {
	var out strings.Builder
	out.Grow(len(raw) - 2)
	for i := 1; i < len(raw)-1; i++ {
		switch {
		case raw[i] == '\\' && raw[0] != '`':
			i++
			out.WriteString(unescape(raw[i : i+1]))
		case raw[i] == raw[0]:
			i++
			fallthrough
		default:
			out.WriteByte(raw[i])
		}
	}
	return out.String()
}

// unescape returns what a byte stands for after a backslash.
func unescape(c string) string {
	if i := strings.Index("0bnrtZ", c); i >= 0 {
		return "\x00\b\n\r\t\x1a"[i : i+1]
	}
	if c == "%" || c == "_" { // they are escapes only in patterns
		return `\` + c
	}
	return c
}
