package input

import (
	"strings"

	"github.com/spf13/cobra"
)

// DidYouMean returns the end of a sentence with the nearest names; empty if none is near.
func DidYouMean(typed string, names []string) string {
	var all cobra.Command // cobra measures distances only for commands
	for _, name := range names {
		all.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}
	for all.SuggestionsMinimumDistance = 1; all.SuggestionsMinimumDistance <= 2; all.SuggestionsMinimumDistance++ {
		if near := all.SuggestionsFor(typed); len(near) > 0 {
			return "; did you mean " + strings.Join(near, " or ") + "?"
		}
	}
	return ""
}
