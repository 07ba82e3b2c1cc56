package naming

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// The names of the credentials of a checker, besides those of its headers.
const (
	credentialUser    = "the user of the URL"
	credentialQuery   = "the query"
	credentialUnnamed = "a header without a name"
)

var (
	headerName = regexp.MustCompile("^\\s*([\\w!#$%&'*+.^`~-]+)\\s*:\\s*")
	urlUser    = regexp.MustCompile(`^[^?#;&]*?//([^/?#]+)@`)
)

// replacer returns the text that takes the place of a credential, which is never empty.
type replacer func(name, value string) string

// replaceCredentials replaces the credentials in the path and the headers, from left to right. Their position decides
// what is one, because any name can stand for a secret.
func (c Checker) replaceCredentials(with replacer) Checker {
	c.Path = replaceInPath(c.Path, with)
	entries := strings.Split(c.Headers, "|")
	for n, entry := range entries {
		entries[n] = replaceInHeader(entry, with)
	}
	c.Headers = strings.Join(entries, "|")
	return c
}

// replaceInPath treats parameters of the path, such as ;jsessionid=1, as the beginning of the query.
func replaceInPath(path string, with replacer) string {
	var start string
	if m := urlUser.FindStringSubmatchIndex(path); m != nil {
		start = path[:m[2]] + with(credentialUser, path[m[2]:m[3]])
		path = path[m[3]:]
	}
	query := strings.IndexAny(path, "?;&") + 1
	if query == 0 || query == len(path) {
		return start + path
	}
	return start + path[:query] + with(credentialQuery, path[query:])
}

// replaceInHeader replaces all of an entry that is not name:value.
func replaceInHeader(entry string, with replacer) string {
	name := credentialUnnamed
	value := strings.TrimSpace(entry)
	start := strings.Index(entry, value)
	if m := headerName.FindStringSubmatch(entry); m != nil {
		name = "the header " + strings.ToLower(m[1])
		start = len(m[0])
	}
	if value == "" || start == len(entry) {
		return entry
	}
	return entry[:start] + with(name, entry[start:])
}

// Masked returns the checker with [HiddenPassword] in place of each credential: the password, the value of every
// header, the whole query, and the user of a URL. It has no ciphertext.
func (c Checker) Masked() Checker {
	c.Encrypted = ""
	if c.Password != "" {
		c.Password = HiddenPassword
	}
	return c.replaceCredentials(func(string, string) string { return HiddenPassword })
}

// HasCredentials reports whether the checker sends anything that [Checker.Masked] hides.
func (c Checker) HasCredentials() bool { return c.Masked() != c }

// HasMasks reports whether [HiddenPassword] stands in place of any credential, or of a part of one.
func (c Checker) HasMasks() bool {
	found := c.Password == HiddenPassword
	c.replaceCredentials(func(_, value string) string {
		found = found || strings.Contains(value, HiddenPassword)
		return value
	})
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
	values := make(map[string][]string)
	stored.replaceCredentials(func(name, value string) string {
		values[name] = append(values[name], value)
		return value
	})
	var missing string
	c = c.replaceCredentials(func(name, value string) string {
		var old string
		if len(values[name]) > 0 {
			old = values[name][0]
			values[name] = values[name][1:]
		}
		switch {
		case !strings.Contains(value, HiddenPassword):
			return value
		case old == "":
		case name == credentialQuery:
			if query, ok := unmaskParameters(value, old); ok {
				return query
			}
		case MatchesMasked(old, strings.TrimSpace(value)):
			return old
		}
		missing = name
		return value
	})
	if missing != "" {
		text := "the check has " + HiddenPassword + " for " + Clip(missing) +
			", but this cluster has no such value to keep; send the real value"
		return Checker{}, &InvalidError{Fault: FaultValue, Field: "healthChecker", Rule: RuleRequired, Text: text}
	}
	return c, nil
}

// unmaskParameters takes each parameter of the form name=****** from the stored query. A mask without a name stands for
// all of that query.
func unmaskParameters(query, stored string) (_ string, ok bool) {
	parameters := strings.Split(query, "&")
	unused := strings.Split(stored, "&")
	for n, p := range parameters {
		switch {
		case p == HiddenPassword:
			parameters[n] = stored
		case strings.Contains(p, HiddenPassword):
			at := slices.IndexFunc(unused, func(old string) bool { return MatchesMasked(old, p) })
			if at < 0 {
				return "", false
			}
			parameters[n] = unused[at]
			unused = slices.Delete(unused, at, at+1)
		}
	}
	return strings.Join(parameters, "&"), true
}

// MatchesMasked reports whether a text equals another, in which each [HiddenPassword] stands for any text.
func MatchesMasked(text, masked string) bool {
	parts := strings.Split(masked, HiddenPassword)
	last := len(parts) - 1
	if last == 0 {
		return text == masked
	}
	text, ok := strings.CutPrefix(text, parts[0])
	for n := 1; ok && n < last; n++ {
		_, text, ok = strings.Cut(text, parts[n])
	}
	return ok && strings.HasSuffix(text, parts[last])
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
