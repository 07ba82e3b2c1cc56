package wire

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"rollcall/internal/text/entries"
	"rollcall/naming"
)

// AppendString appends s as a JSON string. It escapes only the characters that JSON
// requires, and replaces bytes that are not UTF-8 by the replacement character.
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if c >= ' ' && c != '"' && c != '\\' {
				i++
				continue
			}
			b = append(b, s[start:i]...)
			switch c {
			case '"', '\\':
				b = append(b, '\\', c)
			case '\n':
				b = append(b, '\\', 'n')
			case '\r':
				b = append(b, '\\', 'r')
			case '\t':
				b = append(b, '\\', 't')
			default:
				const hex = "0123456789abcdef"
				b = append(b, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
			}
			i++
			start = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		if r == utf8.RuneError && size == 1 {
			b = append(b, s[start:i]...)
			b = append(b, "\ufffd"...)
			i++
			start = i
			continue
		}
		i += size
	}
	b = append(b, s[start:]...)
	return append(b, '"')
}

// AppendFloat appends a finite number with a decimal point, like Java. Clients compare
// the text.
func AppendFloat(b []byte, f float64) []byte {
	if f == math.Trunc(f) && math.Abs(f) < 1e15 {
		b = strconv.AppendInt(b, int64(f), 10)
		return append(b, '.', '0')
	}
	return strconv.AppendFloat(b, f, 'f', -1, 64)
}

// AppendMetadata appends a JSON object with sorted keys.
func AppendMetadata(b []byte, m naming.Metadata) []byte {
	b = append(b, '{')
	start := len(b)
	for key, value := range m.All() {
		if len(b) > start {
			b = append(b, ',')
		}
		b = AppendString(b, key)
		b = AppendString(append(b, ':'), value)
	}
	return append(b, '}')
}

// These types accept the variants of JSON that clients send.
type (
	// Str accepts strings, numbers and booleans; null is "".
	Str string
	// Int accepts integers, also as strings; null and "" are 0.
	Int int64
	// Float accepts numbers, also as strings.
	Float struct {
		Value float64
		Set   bool // false: null or missing
	}
	// Bool accepts true and false, also as strings.
	Bool struct {
		Value bool
		Set   bool // false: null or missing
	}
	// Metadata accepts an object of strings, numbers and booleans. It omits null values;
	// null itself is nil.
	Metadata map[string]string
)

type typeError struct{ want, got string }

func (e *typeError) Error() string { return "want " + e.want + ", got " + e.got }

// UnmarshalJSON reads a scalar as text.
func (s *Str) UnmarshalJSON(b []byte) error {
	text, err := scalar(b, "a text")
	*s = Str(text)
	return err
}

// UnmarshalJSON reads an integer, or a string with one.
func (i *Int) UnmarshalJSON(b []byte) error {
	text, err := scalar(b, "an integer")
	if err != nil {
		return err
	}
	if text == "" {
		*i = 0
		return nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		f, ok := ParseNumber(text)
		if !ok || f != math.Trunc(f) || math.Abs(f) > 1<<53 {
			return &typeError{"an integer", naming.Clip(text)}
		}
		n = int64(f)
	}
	*i = Int(n)
	return nil
}

// UnmarshalJSON reads a number, or a string with one.
func (f *Float) UnmarshalJSON(b []byte) error {
	text, err := scalar(b, "a number")
	if err != nil || text == "" {
		return err
	}
	n, ok := ParseNumber(text)
	if !ok {
		return &typeError{"a number", naming.Clip(text)}
	}
	*f = Float{n, true}
	return nil
}

// ParseNumber reads a decimal number, NaN or infinity. A number that is too large is
// infinite.
func ParseNumber(s string) (f float64, ok bool) {
	if strings.ContainsAny(s, "_xX") { // Go syntax
		return 0, false
	}
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil || math.IsInf(f, 0)
}

// UnmarshalJSON reads a boolean, or a string with one.
func (v *Bool) UnmarshalJSON(b []byte) error {
	text, err := scalar(b, "a boolean")
	if err != nil || text == "" {
		return err
	}
	switch strings.ToLower(text) {
	case "true", "1":
		*v = Bool{true, true}
	case "false", "0":
		*v = Bool{false, true}
	default:
		return &typeError{"a boolean", naming.Clip(text)}
	}
	return nil
}

// Or returns the value, or def if it is missing.
func (v Bool) Or(def bool) bool {
	if v.Set {
		return v.Value
	}
	return def
}

// Or returns the value, or def if it is missing.
func (f Float) Or(def float64) float64 {
	if f.Set {
		return f.Value
	}
	return def
}

// UnmarshalJSON reads a flat object.
func (m *Metadata) UnmarshalJSON(b []byte) error {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(b, &raw); err != nil {
		return &typeError{"a flat object of strings", naming.Clip(string(b))}
	}
	if raw == nil {
		return nil
	}
	out := make(map[string]string, len(raw))
	for k, v := range raw {
		if isNull(v) {
			continue
		}
		text, err := scalar(v, "a text")
		if wrong, ok := errors.AsType[*typeError](err); ok {
			wrong.want += " for the key '" + naming.Clip(k) + "'"
		}
		if err != nil {
			return err
		}
		out[k] = text
	}
	*m = out
	return nil
}

// ParseMetadata reads a metadata parameter: a flat JSON object, null, or pairs k=v
// separated by commas. White space around k and v is no part of them. A blank text is nil.
func ParseMetadata(s string) (map[string]string, error) {
	if strings.TrimSpace(s) == "" {
		return nil, nil
	}
	var m Metadata
	err := UnmarshalRequest([]byte(s), &m)
	if err == nil {
		return m, nil
	}
	if strings.ContainsRune(`{["`, rune(strings.TrimSpace(s)[0])) { // invalid JSON that contains =
		return nil, err
	}
	if n, limit := strings.Count(s, ","), entries.Limit(len(s)); n > limit {
		return nil, &entries.Error{Count: n, Limit: limit}
	}
	out := make(map[string]string)
	for pair := range strings.SplitSeq(s, ",") {
		k, v, ok := strings.Cut(pair, "=")
		k, v = strings.TrimSpace(k), strings.TrimSpace(v)
		if !ok || k == "" || strings.Contains(v, "=") {
			return nil, err
		}
		out[k] = v
	}
	return out, nil
}

// scalar returns a JSON scalar as text; null is "".
func scalar(b []byte, want string) (string, error) {
	if len(b) == 0 || isNull(b) {
		return "", nil
	}
	switch b[0] {
	case '"':
		if n := len(b) - 1; n > 0 && bytes.IndexByte(b[1:n], '\\') < 0 && utf8.Valid(b) {
			return string(b[1:n]), nil
		}
		var s string
		err := json.Unmarshal(b, &s)
		return s, err
	case '{':
		return "", &typeError{want, "an object"}
	case '[':
		return "", &typeError{want, "a list"}
	}
	return string(b), nil
}

func isNull(b []byte) bool { return string(b) == "null" }
