package keydiff

import (
	"regexp"
	"strings"
)

var (
	// otherSecret matches user:password@host also without a scheme or with a slash in the password, and a PEM key.
	otherSecret = regexp.MustCompile(`:\S+@|PRIVATE KEY`)
	// asPairs turns embedded JSON, and placeholders with a default, into name: value pairs.
	asPairs = strings.NewReplacer(`"`, "", `'`, "", "{", ", ") //nolint:gochecknoglobals // it is constant
)

// isSecret reports whether the part of a value that an answer shows looks like a credential, by its key or by its text.
func isSecret(key, value string) bool {
	if value == "" || value == "true" || value == "false" {
		return false
	}
	if len(value) > maxTextBytes {
		value = value[:maxTextBytes] + "@" // the limit may fall within user:password@host
	}
	key = key[max(0, len(key)-maxTextBytes):]
	name := strings.Map(headerRune, key)
	return otherSecret.MatchString(value) || namesSecret("x"+name+": , "+asPairs.Replace(value))
}

// headerRune replaces what the name of a header cannot contain.
func headerRune(r rune) rune {
	if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' {
		return r
	}
	return '-'
}
