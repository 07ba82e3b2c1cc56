package selector

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rollcall/cmd/rollcall/internal/cli"
)

// nextPair matches a comma with which another key=value begins. Other commas are part of a value.
var nextPair = regexp.MustCompile(`,\s*([\pL\pN_./-]+\s*=)`)

// jsonObject matches the beginning of a JSON object. Other keys may begin with a brace.
var jsonObject = regexp.MustCompile(`^\s*\{\s*["}]`)

// mixedRemoval matches a key- after or before a pair, outside JSON.
var mixedRemoval = regexp.MustCompile(`^\s*[^{\s].*,[^,=]+-(,|$)|^[^{=]+-\s*,`)

// Package json would replace half of a surrogate pair by U+FFFD.
var (
	wholeEscape   = regexp.MustCompile(`(?i)\\\\|\\ud[89ab]..\\ud[c-f]..`)
	halfCharacter = regexp.MustCompile(`(?i)\\ud[89a-f]`)
)

// Pairs reads the values of --metadata: key=value, several with commas, or a JSON object. An ambiguous text is one pair.
func Pairs(list []string) (map[string]string, error) {
	if len(list) == 0 {
		return nil, nil
	}
	out := make(map[string]string, len(list))
	for _, text := range list {
		if jsonObject.MatchString(text) {
			if err := json.Unmarshal([]byte(text), &out); err != nil {
				return nil, cli.Usagef("metadata is %q: it must be a JSON object of strings: %w", text, err)
			}
			if halfCharacter.MatchString(wholeEscape.ReplaceAllString(text, "")) {
				return nil, cli.Usagef(`metadata is %q: an escape from \ud800 to \udfff is half a character, and needs its other half`, text)
			}
			continue
		}
		if several, ok := splitPairs(text); ok {
			maps.Copy(out, several)
			continue
		}
		k, v, ok := strings.Cut(text, "=")
		if !ok || k == "" {
			return nil, cli.Usagef("metadata is %q: it must be key=value", text)
		}
		out[k] = v
	}
	return out, nil
}

// splitPairs reads key=value,key=value. It reports false if the text has another reading, as dsn=host=db1,port=5432 has.
func splitPairs(text string) (map[string]string, bool) {
	out := make(map[string]string)
	parts := strings.Split(nextPair.ReplaceAllString(text, "\x00$1"), "\x00") // no argument can hold a NUL
	for _, p := range parts {
		k, v, ok := strings.Cut(p, "=")
		k = strings.TrimSpace(k)
		if !ok || k == "" || strings.Contains(k, ",") || len(parts) > 1 && strings.Contains(v, "=") {
			return nil, false
		}
		out[k] = v
	}
	return out, true
}

// MetadataChangesUsage is the help of a flag that [MetadataChanges] reads.
const MetadataChangesUsage = "key=value sets a key, key- removes it, and others stay; can be repeated"

// MetadataChanges is [Pairs] with key- for a key to remove, whose value is nil. The last mention of a key applies.
func MetadataChanges(list []string) (map[string]*string, error) {
	out := make(map[string]*string)
	for _, text := range list {
		if !strings.ContainsAny(text, "={") {
			for part := range strings.SplitSeq(text, ",") {
				key, removal := strings.CutSuffix(strings.TrimSpace(part), "-")
				if !removal || key == "" {
					return nil, cli.Usagef("metadata is %q: it must be key=value, or key- to remove a key", text)
				}
				out[key] = nil
			}
			continue
		}
		if mixedRemoval.MatchString(text) {
			return nil, cli.Usagef(`metadata is %q, which may be one pair or a pair and a removal: `+
				`repeat --metadata, or write {"key":"value"}`, text)
		}
		set, err := Pairs([]string{text})
		if err != nil {
			return nil, err
		}
		for key, value := range set {
			out[key] = &value
		}
	}
	return out, nil
}

// MetadataText returns the pairs for a table, with quotes around ambiguous keys and values.
func MetadataText(metadata map[string]string) string {
	quoted := func(s string) string {
		if strings.ContainsAny(s, ` ="`) {
			return strconv.Quote(s)
		}
		return s
	}
	keys, out := make([]string, 0, 16), make([]byte, 0, 256) // on the stack: a list has thousands of rows
	for k := range metadata {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	for n, k := range keys {
		if n > 0 {
			out = append(out, ' ')
		}
		out = append(append(append(out, quoted(k)...), '='), quoted(metadata[k])...)
	}
	return string(out)
}
