package syntax

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// placeholders returns the end of each ${...} and @name@ in text by its start.
// A placeholder ends on its line and may hold braces in pairs.
func placeholders(text string) map[int]int {
	ends := map[int]int{}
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
				ends[start] = i + 1
			}
		}
		switch {
		case r == '@' && at >= 0 && i > at+1:
			ends[at], at = i+1, -1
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
// its argument begins, or 0.
func quotePlaceholders(text string, skip func(rest string) int) string {
	ends := placeholders(text)
	if len(ends) == 0 {
		return text
	}
	var out strings.Builder
	out.Grow(len(text))
	for i := 0; i < len(text); {
		end, found := i+skip(text[i:]), false
		if end == i {
			end, found = wordEnd(text, i, ends)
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
func wordEnd(text string, start int, ends map[int]int) (end int, found bool) {
	for end = start; end < len(text); {
		if next, ok := ends[end]; ok {
			end, found = next, true
		} else if strings.IndexByte(" \t\n,:=[]{}\"'#", text[end]) < 0 {
			end++
		} else {
			break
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
