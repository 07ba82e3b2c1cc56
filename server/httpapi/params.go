package httpapi

import (
	"slices"
	"strconv"
	"strings"

	"rollcall/naming"
	"rollcall/server/wire"
)

// params are the parameters of a request by name. Values are UTF-8 and not trimmed.
type params map[string]string

// text returns a value as it was sent, or def where it is missing or blank.
func (p params) text(name, def string) string {
	if v := p[name]; strings.TrimSpace(v) != "" {
		return v
	}
	return def
}

// word returns a trimmed value, empty where it is missing.
func (p params) word(name string) string { return strings.TrimSpace(p[name]) }

// boolean reads a boolean; other texts are an error.
func (p params) boolean(name string, def bool) (bool, error) {
	switch v := p.word(name); strings.ToLower(v) {
	case "":
		return def, nil
	case "true", "t", "on", "yes", "y", "1":
		return true, nil
	case "false", "f", "off", "no", "n", "0":
		return false, nil
	default:
		return false, badValue(name, v, "true or false")
	}
}

// choice reads one of some words in any letter case. It returns "" where the value is missing.
func (p params) choice(name string, words ...string) (string, error) {
	v := strings.ToLower(p.word(name))
	if v != "" && !slices.Contains(words, v) {
		return "", badValue(name, p.word(name), strings.Join(words, " or "))
	}
	return v, nil
}

func badValue(name, value, rule string) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: name, Text: "Param '" + name + "' is illegal, '" + clipText(value) + "' should be " + rule + "."}
}

// clipText shortens a client's text for an error.
func clipText(s string) string {
	const limit = 64
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "..."
}

// number reads a number.
func (p params) number(name string, def float64) (float64, error) {
	v := p.word(name)
	if v == "" {
		return def, nil
	}
	f, ok := wire.ParseNumber(v)
	if !ok {
		return 0, badValue(name, v, "a number")
	}
	return f, nil
}

// integer reads an integer.
func (p params) integer(name string, def int64) (int64, error) {
	v := p.word(name)
	if v == "" {
		return def, nil
	}
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil {
		return 0, badValue(name, v, "an integer")
	}
	return n, nil
}
