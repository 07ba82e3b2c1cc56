// Package nearest finds the names that a user may have meant, for the hints of errors. It compares by
// Levenshtein distance and ignores letter case. Names at the same distance keep their order.
package nearest

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/agnivade/levenshtein"
)

// maxTyped bounds the cost of a comparison: only the first bytes of a longer input count.
const maxTyped = 512

// Name returns the nearest name, however far it is; empty if there are no names.
func Name(typed string, names []string) string { return within(fold(typed), names, math.MaxInt-1) }

// Typo returns the nearest name if typed may be a misspelling of it, and otherwise an empty string. A misspelling
// needs no more than the given number of edits, or one for every three bytes if that is more.
func Typo(typed string, names []string, edits int) string {
	typed = fold(typed)
	return within(typed, names, max(edits, len(typed)/3))
}

// Sort sorts names, the nearest first.
func Sort(typed string, names []string) {
	typed = fold(typed)
	distances := make(map[string]int, len(names))
	for _, name := range names {
		distances[name] = levenshtein.ComputeDistance(typed, strings.ToLower(name))
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(distances[a], distances[b]) })
}

func fold(typed string) string { return strings.ToLower(typed[:min(len(typed), maxTyped)]) }

func within(typed string, names []string, edits int) string {
	best, least, length := "", edits+1, utf8.RuneCountInString(typed)
	for _, name := range names {
		if longer := utf8.RuneCountInString(name) - length; max(longer, -longer) >= least {
			continue // the distance is at least the difference in length
		}
		if distance := levenshtein.ComputeDistance(typed, strings.ToLower(name)); distance < least {
			best, least = name, distance
		}
	}
	return best
}
