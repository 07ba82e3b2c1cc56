// Package jsoncomment finds the comments of a JSON text as Jackson does, with which Spring Cloud Alibaba loads it:
// from // to the end of the line, and from /* to */. The text need not be valid.
package jsoncomment

import (
	"strings"
	"unicode/utf8"
)

// Length returns the length of the comment at the start of text, or 0. A comment that is not closed ends with text.
func Length(text string) int {
	switch {
	case strings.HasPrefix(text, "//"):
		if end := strings.IndexAny(text, "\r\n"); end >= 0 {
			return end
		}
	case strings.HasPrefix(text, "/*"):
		if end := strings.Index(text[2:], "*/"); end >= 0 {
			return end + len("/**/")
		}
	default:
		return 0
	}
	return len(text)
}

// Blank replaces comments with spaces, so that every other character keeps its line and column. It leaves what
// Jackson refuses: control characters, and a comment that is not closed.
func Blank(text string) string {
	var out strings.Builder
	copied := 0
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			inString = !inString
		case c == '\\' && inString:
			i++
		case c == '/' && !inString:
			comment := text[i : i+Length(text[i:])]
			if comment == "" {
				continue
			}
			if isClosed(comment) {
				out.WriteString(text[copied:i])
				out.WriteString(strings.Map(toSpace, comment))
				copied = i + len(comment)
			}
			i += len(comment) - 1
		}
	}
	return out.String() + text[copied:]
}

// BlankBytes is [Blank] with the offsets of text. For that, it replaces each byte that is not ASCII with an x.
func BlankBytes(text string) string {
	ascii := []byte(text)
	for n, c := range ascii {
		if c >= utf8.RuneSelf {
			ascii[n] = 'x'
		}
	}
	return Blank(string(ascii))
}

func isClosed(comment string) bool {
	return comment[1] == '/' || strings.HasSuffix(comment[2:], "*/")
}

func toSpace(r rune) rune { return min(r, ' ') }
