package naming

import "strings"

// maxPatternLen bounds a pattern, because a search compares it with every name.
const maxPatternLen = 4 << 10

// CheckPattern validates a pattern of a request: at most 4,096 characters.
func CheckPattern(field, pattern string) error {
	if length := textLen(pattern); length > maxPatternLen {
		return tooLong(field, length, maxPatternLen)
	}
	return nil
}

// Matches reports whether a text matches a pattern, in which * stands for any text.
func Matches(pattern, s string) bool {
	first, rest, wildcard := strings.Cut(pattern, "*")
	if !wildcard {
		return pattern == s
	}
	s, ok := strings.CutPrefix(s, first)
	for ok {
		part, next, more := strings.Cut(rest, "*")
		if !more {
			return strings.HasSuffix(s, rest)
		}
		_, s, ok = strings.Cut(s, part)
		rest = next
	}
	return false
}
