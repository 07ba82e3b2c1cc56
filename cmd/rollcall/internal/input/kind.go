package input

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Kind decides how the text of a flag or a setting is read. It follows from the type, except for a string:
// a setting declares it in a tag of server.Config, and a flag with cli.StringFlag.
type Kind string

// The kinds.
const (
	Bool     Kind = "bool"
	Int      Kind = "int"
	Float    Kind = "float"
	Duration Kind = "duration"
	Text     Kind = "text"     // a name or free text, as written
	Word     Kind = "word"     // in any letter case
	Path     Kind = "path"     // see resolvePath
	Listen   Kind = "listen"   // host:port; the server completes :port with bind
	List     Kind = "list"     // items between commas or spaces
	Tags     Kind = "tags"     // items between commas, which may have spaces and full-width commas
	Paths    Kind = "paths"    // PATH or NAME=PATH between commas
	Repeated Kind = "repeated" // texts, one in each use of the flag
)

// TypeKind returns the kind that a type of pflag implies; empty: none.
func TypeKind(name string) Kind {
	return map[string]Kind{
		"string": Text, "bool": Bool, "int": Int, "int32": Int, "int64": Int, "float64": Float, "duration": Duration,
		"stringSlice": List, "intSlice": List, "stringArray": Repeated,
	}[name]
}

// IsList reports whether a value has several items.
func (k Kind) IsList() bool { return k == List || k == Tags || k == Paths }

// Repeat returns what a flag means that is given again: a list grows unless text is empty, and any other value is replaced.
func (k Kind) Repeat(before, text string) string {
	if k.IsList() && text != "" {
		return before + "," + text
	}
	return text
}

var errNotUTF8 = errors.New("it is not UTF-8: convert it with iconv, or set the terminal to UTF-8")

// Parse reads a value, whatever its source is. The error states the rule; the caller adds the name and the text.
func (k Kind) Parse(text string) (any, error) {
	switch word := strings.ToLower(strings.TrimSpace(text)); {
	case k == Path && strings.ContainsFunc(text, unicode.IsControl) && !PathExists(text):
		return nil, errors.New("a path must not have a line end or another control character")
	case k != Path && !utf8.ValidString(text):
		return nil, errNotUTF8
	case k == Bool:
		return ParseBool(word)
	case k == Int:
		return parseSettingNumber(word)
	case k == Float:
		return parseFloat(word)
	case k == Duration:
		return ParseDuration(word)
	case k == Word:
		return word, nil
	case k.IsList():
		return k.parseList(text)
	}
	return text, nil
}

// parseList returns the items with only commas between them.
func (k Kind) parseList(text string) (string, error) {
	if k == List && strings.Contains(text, "\uff0c") {
		return "", errors.New("it has a full-width comma (U+FF0C): separate the items with an ASCII comma")
	}
	items := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == '\n' || k == List && unicode.IsSpace(r) })
	for n := range items {
		items[n] = strings.TrimSpace(items[n])
	}
	return strings.Join(slices.DeleteFunc(items, func(item string) bool { return item == "" }), ","), nil
}

func parseFloat(word string) (float64, error) {
	f, err := strconv.ParseFloat(word, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, ErrRange
	case err != nil:
		return 0, errors.New("it must be a number, such as 2 or 0.5")
	}
	return f, nil
}
