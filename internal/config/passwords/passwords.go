// Package passwords finds the values of a configuration that look like credentials, and masks them. Every diff, search
// and comparison uses it.
//
// It judges by the name of a key, and by the form of a value. It reads lines, and only JSON also by its syntax,
// because a content may be invalid or in any format, and a diff needs its lines. In doubt it masks.
// It cannot find a password with a harmless name; that belongs into a secret configuration.
package passwords

import (
	"regexp"
	"slices"
	"strings"
)

// Mask stands for a hidden value.
const Mask = "******"

// quoted matches a text in quotes, also as a string of JSON has it within another.
const quoted = `\\".*?\\"|"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'`

var (
	// noValue matches a switch, a log level, an empty collection, and a placeholder without a default.
	noValue = regexp.MustCompile(`^(?:|true|false|DEBUG|INFO|WARN|ERROR|null|~|\[\]|\{\}|\$\{[\w.\[\]-]+:?\})$`)
	// quantityName and quantity match a setting such as session.timeout=30m.
	quantityName = regexp.MustCompile(`(?i)(?:timeout|ttl|size|count|length|interval|expir[a-z-]*|seconds|ms|age)$`)
	quantity     = regexp.MustCompile(`^\d+ ?[a-zA-Z]{0,2}$`)

	// userInfo matches user:password@ also without a scheme, or with a slash in the password.
	userInfo = regexp.MustCompile(`:\S+@`)
	// inner matches what precedes a credential within a value: a parameter, a member, an element, an attribute, the
	// default of a placeholder, a flag in a command or a list, the scheme of a header, or the address of a webhook.
	inner = regexp.MustCompile(`(?i)[\w.-]*(?:` + words + `|\bsk\b)[\w.-]*(?:\\?["']\s*[:=]|\s*[:=>])\s*|` +
		`\B-[\w.\[\]-]*(?:` + words + `)[\w.-]*(?:\\?["'])?(?:[\s,]|\\[rn])+|` +
		`\b(?:basic|bearer|digest)\s+|PRIVATE KEY-*|hooks\.slack\.com/|/bot/v2/hook/`)
	// innerValue matches such a credential if its end is certain. Otherwise all that follows is hidden, because a
	// password can contain any sign.
	innerValue = regexp.MustCompile(`^(?:(` + quoted + `)(?:[\s,;}\]/>]|$)|([^"'\[{].*?)(?:[&;]\w+=|</))`)

	// These match the parts of an entry such as <property name="password" value="x"/>.
	nameField  = regexp.MustCompile(`\b(?:name|key|source)["']?\s*[:=>]\s*["']?([\w.-]+)`)
	secretFlag = regexp.MustCompile(`"isSecret"\s*:\s*true`) // of an input of an MCP server
	entryName  = regexp.MustCompile(`^"[\w.-]*"(?:\s+value=|\s*>)`)
	valueField = regexp.MustCompile(`((?:\bv|V)alue["']?\s*[:=]\s*|<value>|"\s*>)(` + quoted + `|[^<]+)`)
)

// IsSecret reports whether a value looks like a credential, by its text or by its key, which is the whole path.
func IsSecret(key, value string) bool {
	if maskValue(isSecretName(key), key, value) != value {
		return true
	}
	mayBeFile := strings.ContainsAny(value, "\n<") // as in a ConfigMap
	return mayBeFile && In(value)
}

// maskValue hides the whole value of a suggestive key, and the credentials within another value.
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
	isIn := func(word string) bool { return strings.Contains(lower, word) }
	if !isSuggestive(lower) && !slices.ContainsFunc([]string{"basic", "digest", "sk", "hook"}, isIn) { // saves time
		return value
	}
	if namesCredential(value) {
		value = valueField.ReplaceAllStringFunc(value, maskValueField)
	}
	return maskInner(value)
}

// namesCredential reports whether a text has a field such as name="password", or says that a value is secret.
func namesCredential(text string) bool {
	if secretFlag.MatchString(text) {
		return true
	}
	for _, m := range nameField.FindAllStringSubmatch(text, -1) {
		if isSecretName(m[1]) {
			return true
		}
	}
	return false
}

func maskValueField(field string) string {
	m := valueField.FindStringSubmatch(field)
	return m[1] + maskValue(true, "", m[2])
}

// maskInner hides each credential that follows its name within a value.
func maskInner(value string) string {
	var out strings.Builder
	for at := inner.FindStringIndex(value); at != nil; at = inner.FindStringIndex(value) {
		intro := value[at[0]:at[1]]
		isClosingTag := strings.HasSuffix(value[:at[0]], "</")
		out.WriteString(value[:at[1]])
		value = value[at[1]:]
		name := strings.TrimRight(intro, `\"':=>, `)
		isScheme := !strings.ContainsAny(intro, `:=>,"'`)
		isHarmless := isClosingTag || !isSecretName(name) || namesEntry(intro, value)
		if !isScheme && isHarmless {
			continue
		}
		end := len(value)
		if m := innerValue.FindStringSubmatchIndex(value); m != nil {
			end = max(m[3], m[5])
		}
		out.WriteString(maskValue(true, name, value[:end]))
		value = value[end:]
	}
	return out.String() + value
}

// namesEntry reports whether a field is the name of an entry, as in <entry key="pool" value="1"/>.
func namesEntry(intro, rest string) bool {
	return intro == "key=" && entryName.MatchString(rest)
}

// bareOf returns a value without the signs around it.
func bareOf(value string) string {
	value = strings.TrimSuffix(strings.TrimSpace(value), ",")
	if last := len(value) - 1; last > 0 && value[0] == value[last] && strings.ContainsAny(value[:1], `"'`) {
		return value[1:last]
	}
	return value
}
