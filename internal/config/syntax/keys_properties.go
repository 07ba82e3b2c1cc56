package syntax

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const propertyBlanks = " \t\f"

// readProperties follows java.util.Properties, and Spring Boot for the line #--- between documents.
func (f *flattener) readProperties(text string) error {
	if checkProperties(text) != nil {
		return ErrUnparsable
	}
	var logical strings.Builder
	for raw := range strings.Lines(text) {
		raw = strings.TrimSuffix(raw, "\n")
		line := strings.TrimLeft(raw, propertyBlanks)
		var err error
		switch {
		case logical.Len() == 0 && (raw == "#---" || raw == "!---"):
			err = f.endDocument()
		case logical.Len() == 0 && (line == "" || line[0] == '#' || line[0] == '!'):
		case (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1:
			logical.WriteString(line[:len(line)-1])
		default:
			err = f.add(splitProperty(logical.String() + line))
			logical.Reset()
		}
		if err != nil {
			return err
		}
	}
	if logical.Len() > 0 {
		if err := f.add(splitProperty(logical.String())); err != nil {
			return err
		}
	}
	return f.endDocument()
}

func splitProperty(line string) (key, value string) {
	end := 0
	for ; end < len(line) && strings.IndexByte("=:"+propertyBlanks, line[end]) < 0; end++ {
		if line[end] == '\\' && end+1 < len(line) {
			end++
		}
	}
	value = strings.TrimLeft(line[end:], propertyBlanks)
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], propertyBlanks)
	}
	return unescapeProperty(line[:end]), unescapeProperty(value)
}

func unescapeProperty(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}
	out := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		if r, ok := unicodeEscape(text[i:]); ok {
			low, _ := unicodeEscape(text[i+len(`\u0000`):])
			if pair := utf16.DecodeRune(r, low); pair != utf8.RuneError {
				r, i = pair, i+len(`\u0000`)
			}
			out, i = utf8.AppendRune(out, r), i+len(`u0000`)
			continue
		}
		c := text[i]
		if c == '\\' && i+1 < len(text) {
			i++
			c = text[i]
			if n := strings.IndexByte("tnrf", c); n >= 0 {
				c = "\t\n\r\f"[n]
			}
		}
		out = append(out, c)
	}
	return string(out)
}

// unicodeEscape returns the UTF-16 code unit of the \u escape at the start of text.
func unicodeEscape(text string) (rune, bool) {
	if len(text) < len(`\u0000`) || !strings.HasPrefix(text, `\u`) {
		return 0, false
	}
	unit, err := strconv.ParseUint(text[2:6], 16, 16)
	return rune(unit), err == nil
}
