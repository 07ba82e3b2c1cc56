package input

import (
	"slices"
	"strings"

	"rollcall/internal/text/nearest"
)

// DidYouMean returns the end of a sentence with the names that begin with typed, or else with the one that it misspells.
// It is empty if there is none.
func DidYouMean(typed string, names []string) string {
	meant := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasPrefix(name, strings.ToLower(typed)) })
	if len(meant) == 0 {
		meant = strings.Fields(nearest.Typo(typed, names, 2))
	}
	if len(meant) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(meant, " or ") + "?"
}
