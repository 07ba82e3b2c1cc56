package syntax

import (
	"encoding/json"
	"errors"
	"strings"
)

func checkJSON(text string) *Error {
	text = quotePlaceholders(text, func(rest string) int {
		if rest[0] == '"' {
			return quotedLength(rest, `"`)
		}
		return 0
	})
	var syntaxErr *json.SyntaxError
	if !errors.As(json.Unmarshal([]byte(text), new(json.RawMessage)), &syntaxErr) {
		return nil
	}
	offset := int(syntaxErr.Offset) - 1
	if strings.HasPrefix(syntaxErr.Error(), "unexpected end") {
		offset = len(strings.TrimRight(text, " \t\n"))
	}
	return errorAt(text, offset, syntaxErr.Error())
}
