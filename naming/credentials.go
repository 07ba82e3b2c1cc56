package naming

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// secretName matches a part of the name of a header or parameter that holds a credential.
const secretName = `auth|cookie|token|key|secret|pass|pwd|credential|session|sig|jwt|bearer`

// Each pattern has two groups: the name of a credential, and its value.
var (
	secretHeader = regexp.MustCompile(`(?i)(?:^|\|)([^|:=]*(?:` + secretName + `)[^|:=]*)[:=]\s*([^|]+)`)
	secretScheme = regexp.MustCompile(`(?i)(?:^|\|)([^|:]*):\s*((?:basic|bearer|digest)\s[^|]+|\*{6})`)
	secretQuery  = regexp.MustCompile(`(?i)[?&;]([^?&;=|]*(?:` + secretName + `)[^?&;=|]*)=([^&|]+)`)
	secretUser   = regexp.MustCompile(`(//)([^/?#|]+)@`)

	// These find credentials within the value of another header.
	innerHeader = regexp.MustCompile(`(?i)(?:[,;]|[^:|\s]\s)\s*([\w-]*(?:` + secretName + `)[\w-]*)\s*:\s*([^|]+)`)
	innerPair   = regexp.MustCompile(`(?i)[:,\s]([\w-]*(?:` + secretName + `)[\w-]*)=([^|]+)`)
	innerScheme = regexp.MustCompile(`(?i)\b(basic|bearer|digest)\s+([^|]+)`)
)

var (
	headerEntry = regexp.MustCompile(`()([^|\s][^|]*)`)
	headerName  = regexp.MustCompile("^[\\w!#$%&'*+.^`~-]+\\s*:")
)

// malformedHeaders finds the entries that are not name:value. Any part of them may be a credential.
func malformedHeaders(text string) [][]int {
	return slices.DeleteFunc(headerEntry.FindAllStringSubmatchIndex(text, -1), func(m []int) bool {
		return headerName.MatchString(text[m[0]:m[1]])
	})
}

// matching returns a function that finds the matches of patterns.
func matching(patterns ...*regexp.Regexp) func(string) [][]int {
	return func(text string) (all [][]int) {
		for _, p := range patterns {
			all = append(all, p.FindAllStringSubmatchIndex(text, -1)...)
		}
		return all
	}
}

func headerSecrets(text string) [][]int {
	return append(malformedHeaders(text), matching(secretHeader, secretScheme, secretQuery, secretUser, innerHeader, innerPair, innerScheme)(text)...)
}

// secretField is a field of a checker that can hold credentials.
type secretField struct {
	name string
	text *string
	find func(string) [][]int // the positions of each match, its name and its value
}

func (c *Checker) secretFields() [2]secretField {
	return [...]secretField{
		{"headers", &c.Headers, headerSecrets},
		{"path", &c.Path, matching(secretQuery, secretUser)},
	}
}

// Masked returns the checker with [HiddenPassword] in place of each credential: the password, headers
// and query parameters with names such as Authorization, Cookie or token, the user of a URL, and headers
// that are not name:value. It has no ciphertext.
func (c Checker) Masked() Checker {
	c.Encrypted = ""
	if c.Password != "" {
		c.Password = HiddenPassword
	}
	for _, f := range c.secretFields() {
		*f.text = f.replace(func(string, string) string { return HiddenPassword })
	}
	return c
}

// HasCredentials reports whether the checker sends anything that [Checker.Masked] hides.
func (c Checker) HasCredentials() bool { return c.Masked() != c }

// HasMasks reports whether [HiddenPassword] stands in place of any credential.
func (c Checker) HasMasks() bool {
	found := c.Password == HiddenPassword
	for _, f := range c.secretFields() {
		f.replace(func(_, value string) string {
			found = found || strings.TrimSpace(value) == HiddenPassword
			return value
		})
	}
	return found
}

// Unverified reports whether the checker sends credentials over TLS without verifying the certificate.
func (c Checker) Unverified() bool { return c.TLS && !c.Verify && c.HasCredentials() }

// TLSChoice is what a request says about the transport of a check; nil: nothing.
type TLSChoice struct{ TLS, Verify *bool }

// WithTLS is [Checker.WithVerify] for a request that replaces all settings. Nacos tools do not know TLS, so a checker with
// credentials keeps that of the previous one, unless the request turns it off.
func (c Checker) WithTLS(choice TLSChoice, previous Checker) Checker {
	if choice.TLS == nil && previous.TLS && c.HasCredentials() {
		c.TLS, c.ServerName = true, cmp.Or(c.ServerName, previous.ServerName)
	}
	return c.WithVerify(choice.Verify, previous)
}

// WithVerify returns the checker with the verification that an operator has chosen. Without a choice, credentials go only
// to a verified server, unless the checker replaces one of its type that was unverified already.
func (c Checker) WithVerify(choice *bool, previous Checker) Checker {
	switch {
	case choice != nil:
		c.Verify = *choice
	case !c.TLS:
		c.Verify = false
	case c.Unverified():
		c.Verify = !previous.Unverified() || previous.Type != c.Type
	}
	return c
}

// Unmasked reverses [Checker.Masked]: it takes each hidden value from the stored checker, by its name.
// The error is an [*InvalidError] if a hidden value in the headers or the path is not stored.
func (c Checker) Unmasked(stored Checker) (Checker, error) {
	if c.Password == HiddenPassword {
		c.Password = stored.Password
	}
	for n, f := range c.secretFields() {
		values, missing := make(map[string][]string), ""
		stored.secretFields()[n].replace(func(name, value string) string {
			values[name] = append(values[name], value)
			return value
		})
		*f.text = f.replace(func(name, value string) string {
			old := ""
			if len(values[name]) > 0 {
				old, values[name] = values[name][0], values[name][1:]
			}
			if strings.TrimSpace(value) != HiddenPassword {
				return value
			}
			if old == "" {
				missing = cmp.Or(name, "a header without a name")
			}
			return old
		})
		if missing != "" {
			text := f.name + " has " + HiddenPassword + " for '" + Clip(missing) + "', but this cluster has no such value to keep; send the real value"
			return Checker{}, &InvalidError{Fault: FaultValue, Field: "healthChecker", Rule: RuleRequired, Text: text}
		}
	}
	return c, nil
}

// replace returns the text of the field with each credential replaced, from left to right. The names
// are in lower case.
func (f secretField) replace(with func(name, value string) string) string {
	text := *f.text
	all := f.find(text)
	slices.SortStableFunc(all, func(a, b []int) int { return cmp.Compare(a[4], b[4]) })
	var out strings.Builder
	done := 0
	for _, m := range all {
		if from, to := m[4], m[5]; from >= done { // otherwise it is part of another one
			out.WriteString(text[done:from] + with(strings.ToLower(strings.TrimSpace(text[m[2]:m[3]])), text[from:to]))
			done = to
		}
	}
	return out.String() + text[done:]
}

var urlPassword = regexp.MustCompile(`://[^/]*:[^/]*@`)

// MaskURLs returns a text with [HiddenPassword] in place of the user and the password of each URL.
func MaskURLs(text string) string {
	return urlPassword.ReplaceAllLiteralString(text, "://"+HiddenPassword+"@")
}

// LooksSecret reports whether a field, such as an entry of metadata, may hold a credential. Events and the audit hide
// its value.
func LooksSecret(name, value string) bool {
	field := strings.ToLower(name + "=" + value)
	words := []string{"passw", "pwd", "secret", "token", "credential", "auth", "cookie", "key"}
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(field, word) }) || urlPassword.MatchString(field)
}
