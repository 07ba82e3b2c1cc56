// Package account has the rules for names, passwords and roles that the nodes enforce, and that commands apply before
// they call a node.
package account

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"rollcall/naming"
)

// OperatorName is the name of the caller that can read the data directory of a node. No user can have it,
// because it has a space.
const OperatorName = "local admin"

// maxName is the length of the name of a user or role in bytes.
const maxName = 128

// CheckName returns an error for a name that no user or role may have.
func CheckName(field, name string) error {
	bad := func(r rune) bool { return r == ':' || r == '/' || unicode.IsSpace(r) || !unicode.IsPrint(r) }
	if name == "" || len(name) > maxName || !utf8.ValidString(name) || strings.ContainsFunc(name, bad) {
		return invalid(field, field+" is '"+naming.Clip(name)+"': it must have 1 to 128 characters, without spaces, colons and slashes")
	}
	if name == "." || name == ".." {
		return invalid(field, field+" is '"+name+"', which cannot be part of a URL: choose another name")
	}
	return nil
}

// CheckPassword returns an error for a password that is easy to guess.
func CheckPassword(name, password string) error {
	different := make(map[rune]bool)
	for _, r := range password {
		different[r] = true
	}
	easy := func(rule string) error { return invalid("password", "password is easy to guess: "+rule) }
	lower := strings.ToLower(password)
	switch {
	case len([]rune(password)) < 10:
		return easy("it must have 10 characters or more")
	case len(different) < 6:
		return easy("it must have 6 different characters or more")
	case name != "" && strings.Contains(lower, strings.ToLower(name)):
		return easy("it must not contain the name of the user")
	}
	common := []string{"password", "12345", "54321", "qwert", "asdfg", "abcde", "letmein", "iloveyou", "admin", "nacos", "rollcall"}
	if slices.ContainsFunc(common, func(word string) bool { return strings.Contains(lower, word) }) {
		return easy("it must contain none of " + strings.Join(common, ", ")) // naming the one would reveal a part
	}
	return nil
}

func invalid(field, text string) error {
	return &naming.InvalidError{Fault: naming.FaultAccount, Field: field, Text: text}
}
