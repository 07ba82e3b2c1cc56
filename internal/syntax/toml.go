package syntax

import (
	"errors"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

func checkTOML(text string) *Error {
	text = quotePlaceholders(text, skipTOML)
	var decodeErr *toml.DecodeError
	if !errors.As(toml.Unmarshal([]byte(text), new(map[string]any)), &decodeErr) {
		return nil
	}
	line, column := decodeErr.Position()
	offset := column - 1
	for _, before := range strings.SplitAfterN(text, "\n", line)[:line-1] {
		offset += len(before)
	}
	return errorAt(text, offset, strings.TrimPrefix(decodeErr.Error(), "toml: "))
}

// skipTOML returns the length of the comment or string at the start of rest.
func skipTOML(rest string) int {
	switch {
	case rest[0] == '#':
		comment, _, _ := strings.Cut(rest, "\n")
		return len(comment)
	case strings.HasPrefix(rest, `"""`), strings.HasPrefix(rest, "'''"):
		// Further quotes at the end belong to the string.
		return len(rest) - len(strings.TrimLeft(rest[quotedLength(rest, rest[:3]):], rest[:1]))
	case rest[0] == '"', rest[0] == '\'':
		return quotedLength(rest, rest[:1])
	}
	return 0
}
