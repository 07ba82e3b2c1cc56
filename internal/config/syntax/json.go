package syntax

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"rollcall/internal/config/jsoncomment"
)

// checkJSON allows comments, as the loader of Spring Cloud Alibaba does. Unlike that loader, it refuses text after
// the first value, which would be lost.
func checkJSON(text string) *Error {
	text = jsoncomment.Blank(quotePlaceholders(text, blanks+`,:[]{}"'`, skipJSON))
	err := json.Unmarshal([]byte(text), new(jsontext.Value), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	syntaxErr, ok := errors.AsType[*jsontext.SyntacticError](err)
	if !ok {
		return nil
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errorAt(text, endOf(text), "unexpected end of JSON input")
	}
	message, offset := syntaxErr.Err.Error(), int(syntaxErr.ByteOffset)
	found, rest, previous := text[offset], text[offset:], endOf(text[:offset])-1
	switch {
	case strings.HasSuffix(message, "max depth"):
		message = "nested too deeply"
	case found == '\n' && strings.Contains(message, "in string"):
		message = "the string is not closed on its line"
	case (found == '}' || found == ']') && previous >= 0 && text[previous] == ',':
		return errorAt(text, previous, "a comma cannot follow the last entry")
	case strings.HasPrefix(rest, "/*") && !strings.Contains(message, "after top-level value"):
		message = "the comment is not closed"
	case strings.HasPrefix(rest, `\u`):
		message = `\u must be followed by four hexadecimal digits`
	case found == '\\' && len(rest) > 1 && rest[1] >= utf8.RuneSelf: // the parser quotes only the first byte
		escaped, _ := utf8.DecodeRuneInString(rest[1:])
		message = fmt.Sprintf("invalid escape sequence in string: a backslash before %#U", escaped)
	}
	return errorAt(text, offset, message)
}

// skipJSON returns the length of the string or comment at the start of rest.
func skipJSON(rest string) int {
	if rest[0] == '"' {
		return quotedLength(rest, `"`)
	}
	return jsoncomment.Length(rest)
}
