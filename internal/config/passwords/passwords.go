// Package passwords finds the values of a configuration that look like credentials, and masks them. Every diff, search
// and comparison uses it.
//
// It judges by the name of a key, and by the form of a value. It reads lines and not a syntax, because a content may
// be invalid or in any format, and a diff needs its lines. In doubt it masks. It cannot find a password with a harmless
// name; that belongs into a secret configuration.
package passwords

import (
	"regexp"
	"slices"
	"strings"
)

// Mask stands for a hidden value.
const Mask = "******"

// words are the parts of a name that suggest a credential.
const words = `auth|cookie|token|key|secret|pass|pwd|credential|session|sig|jwt|bearer|密码|密钥`

var (
	suggestive = strings.Split(words, "|") //nolint:gochecknoglobals // it is constant
	// lookalikes removes the common words that only contain one of those.
	lookalikes = strings.NewReplacer( //nolint:gochecknoglobals // it is constant
		"authoriz", "auth", "author", "", "design", "", "assign", "", "signal", "", "keyword", "", "bypass", "",
	)

	// noValue matches a switch, an empty collection, and a placeholder without a default.
	noValue = regexp.MustCompile(`^(?:|true|false|null|~|\[\]|\{\}|\$\{[\w.\[\]-]+:?\})$`)
	// quantityName and quantity match a setting such as session.timeout=30m.
	quantityName = regexp.MustCompile(`(?i)(?:timeout|ttl|size|count|length|interval|expir[a-z-]*|seconds|ms|age)$`)
	quantity     = regexp.MustCompile(`^\d+ ?[a-zA-Z]{0,2}$`)

	// userInfo matches user:password@ also without a scheme, or with a slash in the password.
	userInfo = regexp.MustCompile(`:\S+@`)
	// inner matches what precedes a credential within a value: a parameter, a member, an element, an attribute, the
	// default of a placeholder, or the scheme of a header.
	inner = regexp.MustCompile(`(?i)(?:` + words + `)[\w.-]*\\?["']?(?:\s+value)?\s*[:=>]\s*|` +
		`\b(?:basic|bearer|digest)\s+|PRIVATE KEY-*`)
)

// IsSecret reports whether a value looks like a credential, by its text or by its key, which is the whole path.
func IsSecret(key, value string) bool { return maskValue(isSuggestive(key), key, value) != value }

func isSuggestive(text string) bool {
	text = strings.ToLower(text)
	isIn := func(word string) bool { return strings.Contains(text, word) }
	if !slices.ContainsFunc(suggestive, isIn) {
		return false
	}
	text = lookalikes.Replace(text)
	return slices.ContainsFunc(suggestive, isIn)
}

// maskValue hides the whole value of a suggestive key. Of another value it keeps what precedes the credential.
func maskValue(suggestiveKey bool, key, value string) string {
	bare := bareOf(value)
	switch {
	case noValue.MatchString(bare):
		return value
	case suggestiveKey && quantity.MatchString(bare) && quantityName.MatchString(key):
		return value
	case suggestiveKey:
		return Mask
	}
	if strings.Contains(value, "@") {
		value = userInfo.ReplaceAllLiteralString(value, ":"+Mask+"@")
	}
	lower := strings.ToLower(value)
	if !isSuggestive(lower) && !strings.Contains(lower, "basic") && !strings.Contains(lower, "digest") {
		return value
	}
	for _, match := range inner.FindAllStringIndex(value, -1) {
		// The rest is hidden too, because a password can contain any sign that would end it.
		if rest := value[match[1]:]; !noValue.MatchString(bareOf(closingTag.ReplaceAllString(rest, ""))) {
			return value[:match[1]] + Mask
		}
	}
	return value
}

var closingTag = regexp.MustCompile(`(?:</[\w.:-]+|/)>\s*$`)

// bareOf returns a value without the signs around it.
func bareOf(value string) string {
	value = strings.TrimSuffix(strings.TrimSpace(value), ",")
	if last := len(value) - 1; last > 0 && value[0] == value[last] && strings.ContainsAny(value[:1], `"'`) {
		return value[1:last]
	}
	return value
}
