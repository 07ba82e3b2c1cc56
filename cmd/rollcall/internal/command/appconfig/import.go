package appconfig

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// importCommand has the options of appconfig import.
type importCommand struct {
	tool           *cli.Tool
	source         nacosimport.Source
	dryRun, follow bool
}

func newImport(t *cli.Tool) *cobra.Command {
	o := &importCommand{tool: t}
	c := t.Command(cli.Spec{
		Name:  "import",
		Args:  []cli.Arg{{Name: "NACOS"}},
		Short: "Copy the configurations of a namespace from a Nacos server",
		Long: `Copy the configurations of a namespace from a running Nacos server, given as host:port or URL, with
their types, descriptions and tags; with --group only those of one group. What exists here already stays
as it is. Import before you move the clients that read them. For a zip, a directory or a MySQL dump, use
appconfig apply.

The command lists each configuration that is different here, is refused, or has a gray release, and then
exits with 1.

With --follow, the command then copies each change at the Nacos server until you stop it, so that clients
can move one by one. What was changed here stays as it is, and the command lists it. It is followed again
as soon as both servers have the same content. After a restart, --follow catches up.

The command ends with 1 at the first change that needs approval. Turn approval on after the move.`,
		Example: `  rollcall appconfig import nacos1:8848
  rollcall appconfig import nacos1:8848 -n test`,
		Options:    cli.Output,
		ReadsNacos: true,
		Check:      o.check,
		Call:       checkingNamespace(t, o.run),
	})
	c.Flags().BoolVar(&o.follow, "follow", false, "then copy each change, until you stop the command")
	c.Flags().StringVar(&o.source.User, "username", "", "user of the Nacos server; empty: it needs no credentials")
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "only say what would be copied")
	c.MarkFlagsMutuallyExclusive("dry-run", "follow")
	cli.PasswordFlag(c, &o.source.PasswordFile)
	return c
}

func (o *importCommand) check(_ *cobra.Command, args []string) error {
	if _, err := os.Stat(args[0]); nacosimport.NamesFile(args[0]) || err == nil && strings.Contains(args[0], "/") {
		return cli.Usagef("%q looks like a file, and files are not read: name a running Nacos server. "+
			"For a zip, a directory or a MySQL dump, use rollcall appconfig apply %[1]s%s", args[0], givenScope(o.tool))
	}
	return o.source.Check(args[0])
}

func (o *importCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	t := o.tool
	if err := cl.CheckRollcall(c.Context()); err != nil {
		return err
	}
	nacos, err := o.source.Open(t, c, args[0])
	if err != nil {
		return err
	}
	// The contents here decide what is copied, and the exit code.
	if err := cl.AwaitConsistent(c.Context()); err != nil {
		return err
	}
	i := nacosimport.NewImporter(nacos, args[0], cl, t.Namespace, func(format string, args ...any) { nacosimport.Note(c, format, args...) })
	i.DryRun, i.Follows, i.Mirrors = o.dryRun, o.follow, o.follow
	where := "the namespace " + t.Namespace
	if c.Flags().Changed("group") {
		i.Group, where = t.Group, "the group "+t.Group+" of "+where
	}
	keys, err := i.Outdated(c.Context())
	if err != nil {
		return o.source.Explain(err, "may read "+where)
	}
	if err := i.NameReleases(c.Context(), nacos, keys); err != nil {
		return o.source.Explain(err, "may read "+where)
	}
	if len(keys)+i.Releases == 0 {
		if !o.follow && i.Listed > 0 {
			return fmt.Errorf("%s has no configuration in %s, but %d in other groups: check --group", args[0], where, i.Listed)
		}
		if !o.follow {
			return fmt.Errorf("%s has no configuration in %s: --namespace takes the id of a namespace, not its name", args[0], where)
		}
		nacosimport.Note(c, "%s has no configuration in %s yet", args[0], where)
	}
	all := len(keys) - i.Gone
	failed := i.CopyAll(c.Context(), keys)
	result := i.Result(all)
	if err := errors.Join(failed, t.Print(c.OutOrStdout(), result, result.Write)); err != nil {
		return fmt.Errorf("the import is incomplete: %w", err)
	}
	warnOfReleasesHere(c, cl, t.Namespace, keys)
	if o.follow {
		if err := i.Follow(c.Context()); err != nil {
			return fmt.Errorf("changes are no longer copied: %w", err)
		}
	}
	return i.Result(all).Incomplete()
}

// warnOfReleasesHere mentions the gray releases that the imported configurations have at the target. It prints
// nothing if the target cannot list them.
func warnOfReleasesHere(c *cobra.Command, cl *admin.Client, namespace string, imported []naming.ServiceKey) {
	released, _ := cl.FindConfigs(c.Context(), api.ConfigsQuery{Namespace: namespace, Gray: true})
	for _, s := range released {
		if slices.ContainsFunc(imported, func(k naming.ServiceKey) bool { return k.Group == s.Group && k.Name == s.DataID }) {
			mentionReleases(c, naming.ServiceKey{Namespace: s.Namespace, Group: s.Group, Name: s.DataID}, &api.GrayReleases{Count: s.ReleaseCount})
		}
	}
}
