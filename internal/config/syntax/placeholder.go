package syntax

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// placeholders returns, for each byte of text, the end of the ${...} or @name@
// that starts there, or 0. A placeholder ends on its line and may hold braces in
// pairs.
func placeholders(text string) []int32 {
	ends := make([]int32, len(text))
	var open []int32 // the braces since the outermost unclosed ${
	at := -1         // the last @, if only a name follows it so far
	for i, r := range text {
		switch {
		case r == '\n':
			open = open[:0]
		case r == '{' && (len(open) > 0 || i > 0 && text[i-1] == '$'):
			open = append(open, int32(i))
		case r == '}' && len(open) > 0:
			start := int(open[len(open)-1]) - 1
			open = open[:len(open)-1]
			if text[start] == '$' {
				ends[start] = int32(i + 1)
			}
		}
		switch {
		case r == '@' && at >= 0 && i > at+1:
			ends[at], at = int32(i+1), -1
		case r == '@':
			at = i
		case !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-:/", r):
			at = -1
		}
	}
	return ends
}

// quotePlaceholders replaces each unquoted word of JSON or TOML that holds a
// placeholder with a string of as many characters. The strings differ, because
// they may be keys. skip returns the length of the string or comment with which
// its argument begins, or 0. A word ends at those, and at one of delimiters.
func quotePlaceholders(text, delimiters string, skip func(rest string) int) string {
	if !strings.ContainsAny(text, "$@") {
		return text
	}
	ends := placeholders(text)
	var out strings.Builder
	out.Grow(len(text))
	for i := 0; i < len(text); {
		end, found := i+skip(text[i:]), false
		if end == i {
			end, found = wordEnd(text, delimiters, i, ends, skip)
		}
		if found {
			// Words are at least 4 bytes apart, and 2^20 characters follow the first plane.
			unique := rune(0x10000 + i/4%(1<<20))
			out.WriteString(`"` + string(unique) + strings.Repeat(" ", utf8.RuneCountInString(text[i:end])-3) + `"`)
		} else {
			end = max(end, i+1)
			out.WriteString(text[i:end])
		}
		i = end
	}
	return out.String()
}

// wordEnd returns the end of the unquoted word at start, and whether the word
// holds a placeholder.
func wordEnd(text, delimiters string, start int, ends []int32, skip func(rest string) int) (end int, found bool) {
	for end = start; end < len(text); {
		switch {
		case ends[end] > 0:
			end, found = int(ends[end]), true
		case strings.IndexByte(delimiters, text[end]) < 0 && skip(text[end:]) == 0:
			end++
		default:
			return end, found
		}
	}
	return end, found
}

// quotedLength returns the length of the string that quote opens at the start
// of rest, or of all of rest if it is not closed. A backslash escapes between
// double quotes.
func quotedLength(rest, quote string) int {
	for i := len(quote); i < len(rest); i++ {
		if rest[i] == '\\' && quote[0] == '"' {
			i++
		} else if strings.HasPrefix(rest[i:], quote) {
			return i + len(quote)
		}
	}
	return len(rest)
}
