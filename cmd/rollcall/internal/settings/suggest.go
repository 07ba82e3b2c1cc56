package settings

import (
	"slices"
	"strings"

	"rollcall/internal/text/nearest"
)

// suggestSetting returns the advice for an unknown key or variable: the nearest setting as spell
// writes it, if one is near.
func suggestSetting(unknown string, spell func(Setting) string) string {
	if removal := Removal(unknown); removal != "" {
		return removal
	}
	const advice = "`rollcall settings defaults` lists all settings"
	letters := strings.NewReplacer("-", "", "_", "", ".", "", " ", "").Replace
	all := All()
	var names []string
	for _, s := range all {
		names = append(names, letters(s.Key))
	}
	n := slices.Index(names, strings.ToLower(letters(unknown)))
	if n < 0 { // a key may lack its group, or stand in one that does not exist, such as server.port
		n = slices.IndexFunc(all, func(s Setting) bool {
			return strings.HasSuffix(s.Key, "."+unknown) || strings.HasSuffix(unknown, "."+s.Key)
		})
	}
	if n < 0 {
		n = slices.Index(names, nearest.Typo(letters(unknown), names, 2))
	}
	if n < 0 {
		return advice
	}
	return "did you mean " + spell(all[n]) + "? " + advice
}
