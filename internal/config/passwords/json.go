package passwords

import (
	"encoding/json/jsontext"
	"strings"

	"rollcall/internal/config/jsoncomment"
)

// maskJSON masks the values below the suggestive keys of a JSON text, up to its first syntax error. The lines of JSON
// do not show its structure: a value can stand on the line after its key, and any indentation is valid.
func maskJSON(content string) string {
	text := strings.TrimPrefix(content, "\uFEFF")
	code := jsoncomment.BlankBytes(text)
	decoder := jsontext.NewDecoder(strings.NewReader(code), jsontext.AllowDuplicateNames(true))
	var out strings.Builder
	out.WriteString(content[:len(content)-len(text)])
	copied := 0
	keys := []jsonKey{{}} // the present one at each depth
	for {
		start := len(code) - len(strings.TrimLeft(code[decoder.InputOffset():], " \t\r\n,:"))
		token, err := decoder.ReadToken()
		if err != nil {
			return out.String() + text[copied:]
		}
		depth := decoder.StackDepth()
		raw := text[start:decoder.InputOffset()]
		parent, tokens := decoder.StackIndex(depth)
		switch kind := token.Kind(); {
		case kind == '{' || kind == '[':
			keys = append(keys[:depth], keys[depth-1])
		case kind == '}' || kind == ']':
		case parent == '{' && tokens%2 == 1:
			name := strings.Trim(raw, `"`)
			keys[depth] = jsonKey{name, (keys[depth-1].isSecret || isSuggestive(name)) && !describing.MatchString(name)}
		case keys[depth].isSecret && maskValue(true, keys[depth].name, raw) != raw:
			out.WriteString(text[copied:start] + `"` + Mask + `"`)
			copied = start + len(raw)
		}
	}
}

type jsonKey struct {
	name     string
	isSecret bool
}
