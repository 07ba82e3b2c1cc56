package web

import (
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// Params are the parameters of a request by name. Values are UTF-8 and not trimmed.
type Params map[string]string

// Uncapitalize renames each parameter that begins with a capital letter, such as NamespaceId, unless the
// name with a small letter is there too.
func (p Params) Uncapitalize() {
	for name, value := range p {
		if name != "" && 'A' <= name[0] && name[0] <= 'Z' {
			delete(p, name)
			p.set(strings.ToLower(name[:1])+name[1:], value)
		}
	}
}

// Text returns a value as it was sent, or def where it is missing or blank.
func (p Params) Text(name, def string) string {
	if v := p[name]; strings.TrimSpace(v) != "" {
		return v
	}
	return def
}

// Word returns a trimmed value, empty where it is missing.
func (p Params) Word(name string) string { return strings.TrimSpace(p[name]) }

// Boolean reads a boolean; other texts are an error.
func (p Params) Boolean(name string, def bool) (bool, error) {
	switch v := p.Word(name); strings.ToLower(v) {
	case "":
		return def, nil
	case "true", "t", "on", "yes", "y", "1":
		return true, nil
	case "false", "f", "off", "no", "n", "0":
		return false, nil
	default:
		return false, BadValue(name, v, "true or false")
	}
}

// Choice reads one of some words in any letter case. It returns "" where the value is missing.
func (p Params) Choice(name string, words ...string) (string, error) {
	v := strings.ToLower(p.Word(name))
	if v != "" && !slices.Contains(words, v) {
		return "", BadValue(name, p.Word(name), strings.Join(words, " or "))
	}
	return v, nil
}

// BadValue returns the error for a value that breaks a rule.
func BadValue(name, value, rule string) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: name, Text: "Param '" + name + "' is illegal, '" + naming.Clip(value) + "' should be " + rule + "."}
}

// Number reads a number.
func (p Params) Number(name string, def float64) (float64, error) {
	v := p.Word(name)
	if v == "" {
		return def, nil
	}
	f, ok := wire.ParseNumber(v)
	if !ok {
		return 0, BadValue(name, v, "a number")
	}
	return f, nil
}

// Integer reads an integer.
func (p Params) Integer(name string, def int64) (int64, error) {
	v := p.Word(name)
	if v == "" {
		return def, nil
	}
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil {
		return 0, BadValue(name, v, "an integer")
	}
	return n, nil
}

// Flag reads a boolean that Nacos does not have; without it, it is false.
func (p Params) Flag(name string) (bool, error) {
	value, err := p.Boolean(name, false)
	if err != nil {
		return false, &naming.InvalidError{Fault: naming.FaultValue, Field: name, Text: name + " is " + strconv.Quote(naming.Clip(p[name])) + ": it must be true or false"}
	}
	return value, nil
}

// Audited returns the given parameters for the audit log, without passwords, contents and their checksums.
func (p Params) Audited(parameters []Parameter) map[string]string {
	out := make(map[string]string)
	for _, parameter := range parameters {
		value, given := p[parameter.Name]
		switch lower := strings.ToLower(parameter.Name); {
		case !given:
		case strings.Contains(lower, "password"), lower == "hash", lower == "healthchecker", lower == "content", lower == "encrypteddatakey",
			lower == "config_detail", lower == "configdetail", strings.Contains(lower, "md5"), lower == "listening-configs",
			strings.HasSuffix(lower, "specification"), lower == "agentcard",
			(lower == "metadata" || lower == "instances" || lower == "beat") && naming.LooksSecret("", value):
			out[parameter.Name] = "***"
		default:
			out[parameter.Name] = naming.Clip(naming.MaskURLs(value))
		}
	}
	return out
}
