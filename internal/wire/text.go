package wire

import (
	"encoding/json"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"rollcall/internal/text/entries"
	"rollcall/naming"

	"github.com/tidwall/gjson"
)

// TextError reports JSON with bytes that are not UTF-8, or with half of an escaped surrogate pair.
type TextError struct {
	Field string // of the outermost object; empty if it is not known
}

// Error names the field.
func (e *TextError) Error() string {
	if e.Field == "" {
		return "the text is not valid UTF-8"
	}
	return "the field '" + e.Field + "' is not valid UTF-8"
}

// UnmarshalRequest is [json.Unmarshal] for a server. It returns a [*TextError] where Unmarshal would
// replace characters, and refuses JSON with more entries than its size justifies.
func UnmarshalRequest(data []byte, v any) error {
	if err := entries.Check(data); err != nil {
		return err
	}
	if err := checkText(data); err != nil {
		return err
	}
	return json.Unmarshal(data, v)
}

// checkText returns a [*TextError] for JSON that is not Unicode. Errors of syntax are left to the parser.
func checkText(data []byte) error {
	if isUnicode(data) || !json.Valid(data) {
		return nil
	}
	err := new(TextError)
	gjson.ParseBytes(data).ForEach(func(k, v gjson.Result) bool {
		if isUnicode([]byte(v.Raw)) {
			return true
		}
		if utf8.ValidString(k.Str) {
			err.Field = naming.Clip(k.Str)
		}
		return false
	})
	return err
}

// isUnicode reports whether JSON is UTF-8 and has escaped surrogates only in pairs.
func isUnicode(data []byte) bool {
	const size = len(`\ud800`)
	unit := func(at int) rune {
		if at+size > len(data) || data[at] != '\\' || data[at+1] != 'u' {
			return 0
		}
		n, _ := strconv.ParseUint(string(data[at+2:at+size]), 16, 16)
		return rune(n) //nolint:gosec // 16 bits
	}
	for n := 0; n < len(data); n++ {
		if data[n] != '\\' {
			continue
		}
		if r := unit(n); utf16.IsSurrogate(r) {
			if utf16.DecodeRune(r, unit(n+size)) == utf8.RuneError {
				return false
			}
			n += size
		}
		n++
	}
	return utf8.Valid(data)
}
