// Package printable escapes the characters with which a text of a client could forge a line of a table or
// a log, or control a terminal. It also shortens such texts.
package printable

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Text escapes control characters, line separators, marks of direction, and bytes that are not UTF-8.
func Text(s string) string {
	if isPlain(s, false) {
		return s
	}
	return escape(s, "")
}

// Clip returns a text of at most limit bytes. A longer one is cut between two characters and ends in "...".
func Clip(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit-len("...")], "") + "..."
}

// ClipJSON shortens a text until its encoding in JSON, with all escapes, has at most limit bytes.
func ClipJSON(s string, limit int) string {
	for {
		if encoded, _ := json.Marshal(s); len(encoded) <= limit || len(s) <= len("...") { //nolint:errchkjson // a string
			return s
		}
		s = Clip(s, len(s)*3/4)
	}
}

// IsInvisible reports whether a character has no width or looks like a space.
func IsInvisible(r rune) bool {
	const blankBraille = '\u2800'
	return r == blankBraille ||
		unicode.In(r, unicode.Cf, unicode.Zs, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}

// Writer returns a writer that escapes what [Text] does, except tabs and line feeds. JSON keeps its
// meaning. Each write must hold whole characters.
func Writer(w io.Writer) io.Writer { return writer{w} }

type writer struct{ to io.Writer }

func (w writer) Write(p []byte) (int, error) {
	if isPlain(p, true) {
		return w.to.Write(p)
	}
	if _, err := io.WriteString(w.to, escape(string(p), "\t\n")); err != nil {
		return 0, err
	}
	return len(p), nil
}

// isPlain reports whether a text has only printable ASCII characters, and with layout also tabs and line feeds.
func isPlain[T string | []byte](text T, layout bool) bool {
	for n := range len(text) {
		if c := text[n]; (c < ' ' || c > '~') && (!layout || c != '\t' && c != '\n') {
			return false
		}
	}
	return true
}

func escape(s, keep string) string {
	var out strings.Builder
	out.Grow(len(s))
	for len(s) > 0 {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && size == 1:
			_, _ = fmt.Fprintf(&out, `\x%02x`, s[0])
		case r >= ' ' && r <= '~', !unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control), strings.ContainsRune(keep, r):
			out.WriteString(s[:size])
		case r == '\n':
			out.WriteString(`\n`)
		case r == '\t':
			out.WriteString(`\t`)
		case r == '\r':
			out.WriteString(`\r`)
		default:
			_, _ = fmt.Fprintf(&out, `\u%04x`, r)
		}
		s = s[size:]
	}
	return out.String()
}
