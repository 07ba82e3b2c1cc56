package passwords

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var (
	indexedKey = regexp.MustCompile(`^(.*\D|)(\d+)(\]?)$`)
	wholeFlag  = regexp.MustCompile(`^` + flagName + `$`)
)

// Arguments finds the credentials in lists whose items are keys with an index: args[1] is one if args[0] is
// --password. The keys can have any order, so add all of them first.
type Arguments map[string]bool

// Add notes a key with its value.
func (a Arguments) Add(key, value string) {
	flag := bareOf(value)
	if name, assigned, found := strings.Cut(flag, "="); found { // a list of variables has both in its values
		key = name
		flag = assigned
	}
	if !wholeFlag.MatchString(flag) || !isSecretName(flag) {
		return
	}
	m := indexedKey.FindStringSubmatch(key)
	if m == nil {
		return
	}
	if index, err := strconv.Atoi(m[2]); err == nil {
		a[fmt.Sprintf("%s%0*d%s", m[1], len(m[2]), index+1, m[3])] = true
	}
}

// IsSecret reports whether a value is the argument of a flag for a credential.
func (a Arguments) IsSecret(key, value string) bool {
	if name, assigned, found := strings.Cut(bareOf(value), "="); found && a[name] {
		key = name
		value = assigned
	}
	return a[key] && !nextFlag.MatchString(value) && !noValue.MatchString(bareOf(value))
}

// argumentsOf returns the indexed keys of a file whose values follow a credential flag.
func argumentsOf(content string) Arguments {
	a := Arguments{}
	for line := range strings.Lines(strings.TrimPrefix(content, "\uFEFF")) {
		if strings.Contains(line, "-") && isSuggestive(line) { // saves time
			key, value := split(strings.TrimRight(line, "\r\n"))
			a.Add(strings.Trim(key, `"'`), value)
		}
	}
	return a
}
