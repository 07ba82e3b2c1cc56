package main

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/pflag"
)

// kind decides how the text of a flag or a setting is read. It follows from the type, except for a string:
// a setting declares it in a tag of server.Config, and a flag in [stringFlagKind].
type kind string

const (
	kindBool     kind = "bool"
	kindInt      kind = "int"
	kindFloat    kind = "float"
	kindDuration kind = "duration"
	kindText     kind = "text"     // a name or free text, as written
	kindWord     kind = "word"     // in any letter case
	kindPath     kind = "path"     // see resolvePath
	kindListen   kind = "listen"   // host:port; the server completes :port with bind
	kindList     kind = "list"     // items between commas or spaces
	kindTags     kind = "tags"     // items between commas, which may have spaces and full-width commas
	kindPaths    kind = "paths"    // PATH or NAME=PATH between commas
	kindRepeated kind = "repeated" // texts, one in each use of the flag
)

// stringFlagKind returns the kind of a flag of the type string; empty: it has none. A name has one kind in all commands.
func stringFlagKind(name string) kind {
	for k, names := range map[kind]string{
		kindPath: "ca config data-dir file password-file secret-file token-file",
		kindWord: "kind output protect-threshold sort state type",
		kindList: "clusters",
		kindTags: "tags",
		// A second --server must replace the first, which may be that of an alias for another cluster.
		kindText: "actor address app client cluster command context data-id data-key description group grpc-service holding ip jq " +
			"name namespace node note path reason search server server-name since tag to-namespace until user username",
	} {
		if slices.Contains(strings.Fields(names), name) {
			return k
		}
	}
	return ""
}

// typeKind returns the kind that a type of pflag implies; empty: none.
func typeKind(name string) kind {
	return map[string]kind{
		"bool": kindBool, "int": kindInt, "int32": kindInt, "int64": kindInt, "float64": kindFloat, "duration": kindDuration,
		"stringSlice": kindList, "intSlice": kindList, "stringArray": kindRepeated,
	}[name]
}

// flagKind returns the kind of any flag; empty: it has none.
func flagKind(f *pflag.Flag) kind {
	if s, ok := f.Value.(*settingFlag); ok {
		return s.kind()
	}
	if f.Value.Type() == "string" {
		return stringFlagKind(f.Name)
	}
	return typeKind(f.Value.Type())
}

func (k kind) isList() bool { return k == kindList || k == kindTags || k == kindPaths }

// repeat returns what a flag means that is given again: a list grows unless text is empty, and any other value is replaced.
func (k kind) repeat(before, text string) string {
	if k.isList() && text != "" {
		return before + "," + text
	}
	return text
}

var errNotUTF8 = errors.New("it is not UTF-8: convert it with iconv, or set the terminal to UTF-8")

// parse reads a value, whatever its source is. The error states the rule; the caller adds the name and the text.
func (k kind) parse(text string) (any, error) {
	switch word := strings.ToLower(strings.TrimSpace(text)); {
	case k == kindPath && strings.ContainsFunc(text, unicode.IsControl) && !pathExists(text):
		return nil, errors.New("a path must not have a line end or another control character")
	case k != kindPath && !utf8.ValidString(text):
		return nil, errNotUTF8
	case k == kindBool:
		return parseSettingBool(word)
	case k == kindInt:
		return parseSettingNumber(word)
	case k == kindFloat:
		return parseFloat(word)
	case k == kindDuration:
		return parseSettingDuration(word)
	case k == kindWord:
		return word, nil
	case k.isList():
		return k.parseList(text)
	}
	return text, nil
}

// parseList returns the items with only commas between them.
func (k kind) parseList(text string) (string, error) {
	if k == kindList && strings.Contains(text, "\uff0c") {
		return "", errors.New("it has a full-width comma (U+FF0C): separate the items with an ASCII comma")
	}
	items := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == '\n' || k == kindList && unicode.IsSpace(r) })
	return strings.Join(slices.DeleteFunc(namesOf(items, strings.TrimSpace), func(item string) bool { return item == "" }), ","), nil
}

func parseFloat(word string) (float64, error) {
	f, err := strconv.ParseFloat(word, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, errSettingRange
	case err != nil:
		return 0, errors.New("it must be a number, such as 2 or 0.5")
	}
	return f, nil
}
