package appconfig

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/config/bundle"
	"rollcall/internal/config/contents"
	"rollcall/internal/text/textfile"
	"rollcall/naming"
)

// openFiles reads a directory, a zip or a dump, narrowed to --group and to a namespace of the dump, and warns of
// skipped entries and guesses. Only entries that exist stay in Unrecognized. The caller closes the bundle.
func openFiles(t *cli.Tool, c *cobra.Command, cl *admin.Client, source, ofDump string, skipInvalid bool) (*bundle.Bundle, error) {
	if export := bundle.ExportAround(source); export != "" {
		return nil, fmt.Errorf("%s is one group of an export: name %s instead, and select the group with --group",
			source, export)
	}
	isGroup := func(group string) bool { return hasGroup(t, c, cl, group) }
	b, err := bundle.Open(source, bundle.Options{DefaultGroup: cmp.Or(t.Group, naming.DefaultGroup), IsGroup: isGroup, SkipInvalid: skipInvalid})
	if errors.Is(err, bundle.ErrUnreadable) && !isZipName(source) && bundle.TypeOf(source) != "text" {
		return nil, fmt.Errorf("%s: %w\nFor a single file, use rollcall appconfig set DATAID FILE, or diff DATAID FILE", source, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	namespace := t.Namespace
	if b.Dump {
		namespace = ofDump
	}
	if err := b.Narrow(namespace, namedGroup(t)); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", source, err), b.Close())
	}
	for _, text := range slices.Concat(b.Warnings, b.Guesses) {
		cli.Printf(c.ErrOrStderr(), "warning: %s\n", text)
	}
	if b.LoneFolder != "" {
		cli.Printf(c.ErrOrStderr(), "warning: %s. Name the group of its files: --group %s, or --group %q\n",
			b.Doubt(), naming.DefaultGroup, b.LoneFolder)
	}
	for _, u := range b.Unrecognized {
		if u.Missing && len(b.Deleted) > 0 { // the item says which version may be pruned
			u.Reason += ". Delete the item once --prune has removed the configuration"
		}
		cli.Printf(c.ErrOrStderr(), "warning: %s is left out: %s\n", u.Path, u.Reason)
	}
	b.Unrecognized = slices.DeleteFunc(b.Unrecognized, func(u bundle.Unrecognized) bool { return u.Missing })
	return b, nil
}

// hasGroup reports whether the namespace has a group. Without an answer it has none, and the calls that follow
// report the cause.
func hasGroup(t *cli.Tool, c *cobra.Command, cl *admin.Client, group string) bool {
	return slices.ContainsFunc([]bool{false, true}, func(gray bool) bool {
		q := api.ConfigsQuery{Namespace: t.Namespace, Group: group, Gray: gray}
		found, _ := cl.Consistent().FindConfigs(c.Context(), q)
		return len(found) > 0
	})
}

func errUnrecognized(source string) error {
	return fmt.Errorf("%s has entries that are no configurations; see the warnings. Move each to GROUP/DATAID, or out of it", source)
}

func isZipName(name string) bool { return strings.EqualFold(filepath.Ext(name), ".zip") }

// readContent reads the file that args name, or standard input.
func readContent(c *cobra.Command, args []string) (content string, err error) {
	source := "standard input"
	if len(args) == 1 && args[0] != "-" {
		source = args[0]
		content, err = textfile.Verbatim(source)
	} else {
		content, err = textfile.VerbatimFrom(source, c.InOrStdin())
	}
	if err != nil {
		return "", err
	}
	if isBlank(content) {
		return "", fmt.Errorf("%s is empty, and clients take an empty content for none: "+
			"write a comment into it, or use rollcall appconfig remove", source)
	}
	if err := contents.CheckSize(content); err != nil {
		return "", fmt.Errorf("%s: %w", source, err)
	}
	return content, nil
}

func isBlank(content string) bool {
	return strings.TrimSpace(strings.TrimPrefix(content, "\uFEFF")) == ""
}
