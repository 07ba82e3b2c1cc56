package syntax

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

func checkJSON(text string) *Error {
	text = quotePlaceholders(text, blanks+`,:[]{}"'`, skipJSON)
	syntaxErr, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage)))
	if !ok {
		return nil
	}
	message, offset := syntaxErr.Error(), max(0, int(syntaxErr.Offset)-1)
	found, _ := utf8.DecodeRuneInString(text[offset:])
	previous := endOf(text[:offset]) - 1
	switch {
	case strings.HasPrefix(message, "unexpected end"):
		return errorAt(text, endOf(text), message)
	case strings.HasSuffix(message, "max depth"):
		message = "nested too deeply"
	case found == '\n' && strings.HasSuffix(message, "in string literal"):
		message = "the string is not closed on its line"
	case (found == '}' || found == ']') && previous >= 0 && text[previous] == ',':
		return errorAt(text, previous, "a comma cannot follow the last entry")
	case strings.HasPrefix(text[offset:], "//"), strings.HasPrefix(text[offset:], "/*"):
		message = "JSON has no comments"
	case found >= utf8.RuneSelf:
		// The parser names the first byte as if it were a character.
		message = strings.Replace(message, fmt.Sprintf("%q", rune(text[offset])), fmt.Sprintf("%q", found), 1)
	}
	return errorAt(text, offset, message)
}

// skipJSON returns the length of the string at the start of rest.
func skipJSON(rest string) int {
	if rest[0] == '"' {
		return quotedLength(rest, `"`)
	}
	return 0
}
