package merge

import (
	"context"
	"fmt"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"rollcall/internal/config/syntax"
)

// Each key repeats the names above it, so a small text can have many long ones.
const (
	maxTOMLKeyBytes = 8 << 20 // of all keys of a version
	comparedBytes   = 256     // of one key in a keySet; longer keys that begin alike touch each other
)

// setting is the state of a key in one version.
type setting struct {
	isSet bool
	value string
}

type settings map[string]setting

// settingsOf returns false if a text is invalid, too large, or has no keys.
func settingsOf(ctx context.Context, format, text string) (settings, bool) {
	all := make(settings)
	if format == "toml" {
		var document map[string]any
		// The decoder compares each key with all earlier ones.
		if len(text) > syntax.LargeText || toml.Unmarshal([]byte(text), &document) != nil {
			return nil, false
		}
		budget := maxTOMLKeyBytes
		all.addTOML("", document, &budget)
		return all, budget >= 0
	}
	properties, err := syntax.Flatten(ctx, format, parsable(format, text))
	for _, p := range properties {
		all[p.Key] = setting{true, p.Value}
	}
	return all, err == nil
}

// parsable lets a parser of YAML read placeholders such as @project.version@. It moves no key to another line or
// column.
func parsable(format, text string) string {
	if format != "yaml" {
		return text
	}
	return strings.ReplaceAll(text, "@", "＠")
}

// addTOML stops when the keys have used up a budget of bytes.
func (s settings) addTOML(key string, value any, budget *int) {
	*budget -= len(key)
	if *budget < 0 {
		return
	}
	switch v := value.(type) {
	case map[string]any:
		for name, member := range v {
			s.addTOML(strings.TrimPrefix(key+"."+name, "."), member, budget)
		}
	case []any:
		for n, item := range v {
			s.addTOML(fmt.Sprintf("%s[%d]", key, n), item, budget)
		}
	default:
		s[key] = setting{true, fmt.Sprint(v)}
	}
}

// expectation is the merge by key.
type expectation struct {
	settings  settings
	contested []string // the sides have changed these keys differently
	reshaped  []string // a side has added or removed these
}

func expectationOf(ctx context.Context, format string, v Versions) (e expectation, isReadable bool) {
	var versions []settings
	for _, text := range []string{v.Base, v.Mine, v.Theirs} {
		s, ok := settingsOf(ctx, format, text)
		if !ok {
			return e, false
		}
		versions = append(versions, s)
	}
	e.settings = make(settings)
	for _, version := range versions {
		for key := range version {
			merged, ok := oneSided(versions[0][key], versions[1][key], versions[2][key])
			e.settings[key] = merged
			if !ok {
				e.contested = append(e.contested, key)
			}
			if merged.isSet != versions[0][key].isSet {
				e.reshaped = append(e.reshaped, key)
			}
		}
	}
	return e, true
}

// check returns the contested keys, and those in which a valid text differs from the expectation.
func (e expectation) check(ctx context.Context, format, text string) (wrong []string, isValid bool) {
	wrong = append(wrong, e.contested...)
	got, ok := settingsOf(ctx, format, text)
	if !ok {
		return wrong, false
	}
	for _, version := range []settings{got, e.settings} {
		for key := range version {
			if got[key] != e.settings[key] {
				wrong = append(wrong, key)
			}
		}
	}
	return wrong, true
}

// keySet compares the keys of entries with those of a parser, which differ in their brackets and profiles.
type keySet struct{ keys, ancestors map[string]bool }

func keySetOf(keys []string) keySet {
	s := keySet{make(map[string]bool), make(map[string]bool)}
	for _, key := range keys {
		path := pathOf(key)
		s.keys[path[len(path)-1]] = true
		for _, ancestor := range path {
			s.ancestors[ancestor] = true
		}
	}
	return s
}

// touches reports whether the set has a key, or one above or below it.
func (s keySet) touches(key string) bool {
	if len(s.keys) == 0 {
		return false
	}
	path := pathOf(key)
	for _, ancestor := range path {
		if s.keys[ancestor] {
			return true
		}
	}
	return s.ancestors[path[len(path)-1]]
}

// pathOf returns the ancestors of a key, from the empty one of the root down to the key itself.
func pathOf(key string) []string {
	key = strings.TrimPrefix(key, profilesOf(key))
	key = key[:min(len(key), comparedBytes)]
	key = strings.ReplaceAll(strings.ReplaceAll(key, "[", "."), "]", "")
	key = strings.TrimPrefix(strings.ReplaceAll(key, "..", "."), ".")
	path := []string{""}
	for n := range len(key) {
		if key[n] == '.' {
			path = append(path, key[:n])
		}
	}
	if key == "" {
		return path
	}
	return append(path, key)
}

// profilesOf returns the prefix that [syntax.Flatten] gives the keys of a document for some profiles.
func profilesOf(key string) string {
	if profiles, _, ok := strings.Cut(key, ") "); ok && strings.HasPrefix(key, "(") {
		return profiles + ") "
	}
	return ""
}
