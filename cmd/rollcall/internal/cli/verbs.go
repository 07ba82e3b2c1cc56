package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/internal/admin"
)

// isReadingVerb reports whether users try a word when they want to see something.
func isReadingVerb(word string) bool {
	return slices.Contains(strings.Fields("list ls get show describe view info inspect status read cat log logs tail follow"), strings.ToLower(word))
}

// isVerb reports whether users try a word after any noun, because other programs have it.
func isVerb(word string) bool {
	return isReadingVerb(word) ||
		slices.Contains(strings.Fields("add create remove delete rm set put update edit reset help"), strings.ToLower(word))
}

// synonyms returns the aliases of a command that is named after a verb.
func synonyms(verb string) []string {
	return map[string][]string{"add": {"create"}, "list": {"ls"}, "remove": {"delete", "rm"}}[verb]
}

// NameInUse reports whether a name exists, such as that of a service. If it cannot find out, it returns true, so that
// the command runs and reports the error.
type NameInUse func(ctx context.Context, name string) bool

// NeverAVerb is the [Arg.InUse] of names that are no plain words, such as generated IDs.
func NeverAVerb(context.Context, string) bool { return false }

// InUse returns an [Arg.InUse] that reads the named thing from the server. One that the caller may not read is not in use.
func (t *Tool) InUse(read func(ctx context.Context, cl *admin.Client, name string) error) NameInUse {
	return func(ctx context.Context, name string) bool {
		cl, err := t.clientWithin(ctx)
		if err == nil {
			err = read(ctx, cl, name)
		}
		return !HasCode(err, api.CodeNotFound, api.CodeForbidden)
	}
}

// meantVerb returns the verb that an argument of c stands for, also with its letters in another order; empty: none.
// If c has subcommands, one missing letter counts too. Other typing errors do not, because a name such as shop is
// as near to show.
func meantVerb(c *cobra.Command, word string) string {
	if isVerb(word) {
		return word
	}
	verbs := append(commandNames(c), "list", "get", "show")
	if verb := slipOf(word, verbs...); c.HasSubCommands() && len(word) < len(verb) {
		return verb
	}
	return anagramOf(word, verbs)
}

// beginsWithVerb reports whether the first argument may be meant as a verb, as in "checks list". The argument
// is always a name after another verb, after "--", and for a subcommand that writes, which may be about to create it.
func (s *Spec) beginsWithVerb(c *cobra.Command, args []string) bool {
	topLevel := c.HasParent() && !c.Parent().HasParent()
	return len(args) > 0 && meantVerb(c, args[0]) != "" && c.ArgsLenAtDash() != 0 &&
		len(s.Args) > 0 && s.Args[0].InUse != nil && !isVerb(s.Name) && (s.Reads || topLevel)
}

// beginsWithList reports whether the command can run without the verb with which its arguments begin.
func (s *Spec) beginsWithList(args []string) bool {
	return s.Lists && (args[0] == "list" || args[0] == "ls") && s.checkCount(args[1:]) == nil
}

// mistakenVerb returns the error for arguments that begin with a verb. It suggests the command without it.
func (s *Spec) mistakenVerb(c *cobra.Command, args []string) error {
	text := fmt.Sprintf("unknown command %q for %q", args[0], c.CommandPath())
	switch verb, rest := meantVerb(c, args[0]), args[1:]; {
	case slices.Contains(commandNames(c), verb):
		text += didYouMean([]string{strings.Join(append([]string{c.CommandPath(), verb}, rest...), " ")})
	case s.Reads && isReadingVerb(verb):
		if len(rest) == 0 && !s.Args[0].optional {
			rest = []string{s.Args[0].Name}
		}
		text += didYouMean([]string{strings.Join(append([]string{c.CommandPath()}, rest...), " ")})
	}
	if s.checkCount(args) == nil {
		text += fmt.Sprintf("\nIf %s is meant as %s, write it after the flags and \"--\": %s -- %s",
			args[0], s.Args[0].Name, c.CommandPath(), strings.Join(args, " "))
	}
	return WithUsage(c, errors.New(text))
}
