package settings

import (
	"strings"

	"github.com/agnivade/levenshtein"
)

// suggestSetting returns the advice for an unknown key or variable: the nearest setting as spell
// writes it, if one is near.
func suggestSetting(unknown string, spell func(Setting) string) string {
	letters := strings.NewReplacer("-", "", "_", "", ".", "", " ", "").Replace
	typed := letters(strings.ToLower(unknown))
	advice := "`rollcall config defaults` lists all settings"
	nearest, least := "", max(2, len(typed)/3)+1
	for _, s := range All() {
		distance := levenshtein.ComputeDistance(typed, letters(s.Key))
		// A key may lack its group, or stand in one that does not exist, such as server.port.
		if strings.HasSuffix(s.Key, "."+unknown) || strings.HasSuffix(unknown, "."+s.Key) {
			distance = min(distance, 1)
		}
		if distance < least {
			nearest, least = spell(s), distance
		}
	}
	if nearest == "" {
		return advice
	}
	return "did you mean " + nearest + "? " + advice
}
