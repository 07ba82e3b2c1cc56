package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	"github.com/spf13/cobra"

	"rollcall/internal/text/nearest"
)

// readsAnnotation marks the cobra command of a [Spec] that only reads, and groupAnnotation one that only has subcommands.
const readsAnnotation, groupAnnotation = "reads", "group"

func reads(c *cobra.Command) bool { return c.Annotations[readsAnnotation] != "" }

func mayWrite(c *cobra.Command) bool { return !reads(c) && c.Annotations[groupAnnotation] == "" }

func unknownCommand(c *cobra.Command, name string) error {
	return Usagef("unknown command %q for %q%s\ncommands: %s",
		name, c.CommandPath(), didYouMean(meantCommands(c, name)), strings.Join(commandNames(c), ", "))
}

func didYouMean(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(lines, " or ") + "?"
}

// meantCommands returns the commands below c that an unknown word may stand for. They include a command that
// writes only if the word is its name, a keyword, an abbreviation, or a slip as defined by [slipOf].
func meantCommands(c *cobra.Command, typed string) []string {
	word := strings.ToLower(typed)
	if !isVerb(word) { // "gte" is as near to set as to get
		word = cmp.Or(slipOf(word, "get", "list", "show"), word)
	}
	var named []string
	for _, sub := range subcommands(c) {
		if sub.Name() == word || sub.HasAlias(word) {
			return []string{word}
		}
		if answersTo(sub, word) {
			named = append(named, sub.Name())
		}
		for _, below := range subcommands(sub) {
			if answersTo(below, word) {
				named = append(named, sub.Name()+" "+below.Name())
			}
		}
	}
	switch {
	case isReadingVerb(word) && named == nil:
		return readingCommands(c)
	case isVerb(word):
		return named
	}
	for _, spellings := range []func(*cobra.Command) []string{
		func(sub *cobra.Command) []string { return []string{sub.Name()} },
		func(sub *cobra.Command) []string { return sub.Aliases },
	} {
		abbreviated, misspelled := similarCommands(c, word, spellings)
		if meant := append(abbreviated, named...); len(meant) > 0 {
			return meant
		}
		if misspelled != "" {
			return []string{misspelled}
		}
	}
	return nil
}

func answersTo(c *cobra.Command, word string) bool {
	return c.Name() == word || c.HasAlias(word) || slices.Contains(c.SuggestFor, word)
}

// readingCommands returns the subcommands that only read: those named after a verb, such as list, if there are any.
func readingCommands(c *cobra.Command) []string {
	if reads(c) {
		return []string{c.CommandPath()}
	}
	all := NamesOf(slices.DeleteFunc(subcommands(c), func(sub *cobra.Command) bool { return !reads(sub) }), (*cobra.Command).Name)
	if !slices.ContainsFunc(all, isReadingVerb) {
		return all
	}
	return slices.DeleteFunc(all, func(name string) bool { return !isReadingVerb(name) })
}

// similarCommands returns the spellings of subcommands that begin with a word, and the one that it misspells.
func similarCommands(c *cobra.Command, word string, spellings func(*cobra.Command) []string) (abbreviated []string, misspelled string) {
	var candidates []string
	for _, sub := range subcommands(c) {
		for _, name := range spellings(sub) {
			if strings.HasPrefix(name, word) {
				abbreviated = append(abbreviated, name)
			}
			if !mayWrite(sub) && name == sub.Name() || slipOf(word, name) != "" {
				candidates = append(candidates, name)
			}
		}
	}
	return abbreviated, nearest.Typo(word, candidates, 2)
}

// slipOf returns the name from which a word differs by one letter or by the order of its letters; empty: none.
// A past tense, such as disabled, asks for a state and is no slip.
func slipOf(word string, names ...string) string {
	if name := anagramOf(word, names); name != "" {
		return name
	}
	if name := nearest.Name(word, names); levenshtein.ComputeDistance(word, name) == 1 && word != name+"d" {
		return name
	}
	return ""
}

// anagramOf returns the name that has the same letters as a word; empty: none.
func anagramOf(word string, names []string) string {
	letters := func(text string) []byte { return slices.Sorted(slices.Values([]byte(text))) }
	for _, name := range names {
		if slices.Equal(letters(name), letters(word)) {
			return name
		}
	}
	return ""
}

// subcommands returns those that the help lists.
func subcommands(c *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(c.Commands()), func(sub *cobra.Command) bool { return !sub.IsAvailableCommand() })
}

func commandNames(c *cobra.Command) []string { return NamesOf(subcommands(c), (*cobra.Command).Name) }
