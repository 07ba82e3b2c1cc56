package keydiff

import (
	"regexp"
	"slices"
)

// secretName matches a part of the name of a header or parameter that holds a credential.
const secretName = `auth|cookie|token|key|secret|pass|pwd|credential|session|sig|jwt|bearer`

var secretPatterns = []*regexp.Regexp{ //nolint:gochecknoglobals // it is constant
	regexp.MustCompile(`(?i)(?:^|\|)[^|:=]*(?:` + secretName + `)[^|:=]*[:=]\s*[^|]`),
	regexp.MustCompile(`(?i)[?&;][^?&;=|]*(?:` + secretName + `)[^?&;=|]*=[^&|]`),
	regexp.MustCompile(`//[^/?#|]+@`),
	regexp.MustCompile(`(?i)(?:[,;]|[^:|\s]\s)\s*[\w-]*(?:` + secretName + `)[\w-]*\s*:\s*[^|]`),
	regexp.MustCompile(`(?i)[:,\s][\w-]*(?:` + secretName + `)[\w-]*=[^|]`),
	regexp.MustCompile(`(?i)\b(?:basic|bearer|digest)\s+[^|]`),
}

// namesSecret reports whether a text of the form "name: value" has a name or a scheme that suggests a credential.
func namesSecret(text string) bool {
	return slices.ContainsFunc(secretPatterns, func(p *regexp.Regexp) bool { return p.MatchString(text) })
}
