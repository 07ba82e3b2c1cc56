package appconfig

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/hint"
	"rollcall/naming"
)

func newConfigGray(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:   "gray",
		Short: "Give a content to some clients first, then promote or stop it",
		Long: `A gray release is a content for the clients at some addresses, with a tag, or with labels. All other
clients keep the main content.

  rollcall appconfig gray set shop.yaml ./shop.yaml --label zone=a --wait
  rollcall appconfig gray list shop.yaml
  rollcall appconfig gray promote shop.yaml --wait`,
	}
	c.AddCommand(
		newReleaseSet(t), newReleaseList(t), newReleaseGet(t),
		newReleaseEnd(t, "promote", "promoted", "Make a gray release the main content, and end it", (*client.Admin).PromoteRelease),
		newReleaseEnd(t, "stop", "stopped", "End a gray release, so that its clients get the main content", (*client.Admin).StopRelease),
	)
	return c
}

// namedRelease returns the key and the release that the arguments DATAID [NAME] name.
func namedRelease(t *cli.Tool, args []string) (k naming.ServiceKey, name string, err error) {
	if len(args) > 1 {
		if name = args[1]; name == "" { // an unset variable must not select the only release
			err = cli.Usagef("NAME is empty: name a gray release, or leave the argument out")
		}
	}
	return naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: args[0]}, name, err
}

func newReleaseSet(t *cli.Tool) *cobra.Command {
	var change api.ConfigReleaseChange
	var addresses, tags, labels []string
	c := &cobra.Command{
		Use:     "set DATAID [FILE]",
		Short:   "Publish the content of a file, or of standard input, for some clients",
		Example: "  rollcall appconfig gray set shop.yaml ./shop.yaml --address 10.0.0.7,10.0.1.0/24\n  rollcall appconfig gray set shop.yaml --label zone=a --wait < shop.yaml",
		Args:    cobra.RangeArgs(1, 2),
	}
	f := c.Flags()
	f.StringArrayVar(&addresses, "address", nil, "for the clients at these addresses and networks, separated by commas; can be repeated")
	f.StringArrayVar(&tags, "tag", nil, "for the clients with this tag")
	f.StringArrayVar(&labels, "label", nil, "for the clients with the label KEY=VALUE; can be repeated, and all must match")
	f.StringVar(&change.Note, "note", "", "the reason for the change, for the history")
	f.BoolVar(&change.Force, "force", false, "publish the content even if it has a syntax error")
	dataKey := f.String("data-key", "", "encryptedDataKey of a content that is encrypted for clients; empty: it is plain text")
	wait := configWaitFlag(t, c)
	t.ReadFlags(c)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		switch all := slices.Concat(addresses, tags, labels); {
		case len(all) == 0 || len(all) != max(len(addresses), len(labels), min(len(tags), 1)):
			return cli.Usagef("select the clients by exactly one of --address, --tag and --label; a release has one tag")
		case slices.Contains(all, ""):
			return cli.Usagef("the value of --address, --tag or --label is empty")
		}
		change.Rule = api.ConfigRule{Addresses: strings.Join(addresses, ","), Tag: strings.Join(tags, ""), Labels: strings.Join(labels, ",")}
		if f.Changed("data-key") {
			change.DataKey = dataKey
		}
		if change.Content, err = configContent(c, args[1:]); err != nil {
			return err
		}
		k := naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: args[0]}
		return changeRelease(t, c, k, "published", wait, func(cl *client.Admin) (api.ConfigReleaseChanged, error) {
			result, err := cl.SetRelease(c.Context(), k, change)
			if err == nil {
				noteMissingMain(c, cl, k)
			}
			return result, err
		})
	}
	return c
}

// noteMissingMain warns of a possibly mistyped data id. It prints nothing without the right to read.
func noteMissingMain(c *cobra.Command, cl *client.Admin, k naming.ServiceKey) {
	if config, err := cl.ReadConfig(c.Context(), k); err == nil && config.Number == 0 {
		cli.Printf(c.ErrOrStderr(), "note: %s has no main content, so all other clients get none. If the name is wrong, use %s\n",
			configText(k), hint.Config("gray stop", k))
	}
}

func newReleaseEnd(t *cli.Tool, verb, done, short string, end func(*client.Admin, context.Context, naming.ServiceKey, string, api.ConfigWrite) (api.ConfigReleaseChanged, error)) *cobra.Command {
	c := &cobra.Command{
		Use:               verb + " DATAID [NAME]",
		Short:             short,
		Long:              short + ". NAME may be left out if the configuration has one release.",
		Example:           "  rollcall appconfig gray " + verb + " shop.yaml\n  rollcall appconfig gray " + verb + " shop.yaml tag_blue --wait",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: completeReleases(t),
	}
	var w api.ConfigWrite
	c.Flags().StringVar(&w.Note, "note", "", "the reason for the change, for the history")
	wait := configWaitFlag(t, c)
	t.ReadFlags(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		k, name, err := namedRelease(t, args)
		if err != nil {
			return err
		}
		return changeRelease(t, c, k, done, wait, func(cl *client.Admin) (api.ConfigReleaseChanged, error) { return end(cl, c.Context(), k, name, w) })
	}
	return c
}

// changeRelease makes a change, prints its result, and waits for it.
func changeRelease(t *cli.Tool, c *cobra.Command, k naming.ServiceKey, done string, wait *configWait, change func(*client.Admin) (api.ConfigReleaseChanged, error)) error {
	cl, err := t.Client()
	if err != nil {
		return err
	}
	if err := wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := change(cl)
	if err != nil {
		return listenersError(err)
	}
	if result.Warning != nil {
		cli.Printf(c.ErrOrStderr(), "warning: %s\n", result.Warning.Text)
	}
	if !result.Changed {
		done = "unchanged:"
	}
	err = t.Print(c.OutOrStdout(), result, func(w io.Writer) {
		cli.Printf(w, "%s %s of %s, version %d\n", done, strings.TrimSpace("gray release "+result.Release), configText(k), result.Number)
	})
	if err != nil {
		return err
	}
	return wait.end(c, cl, result.ConfigChanged)
}

func newReleaseGet(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:               "get DATAID [NAME]",
		Short:             "Print the content of a gray release; with -o json or -o yaml also its attributes",
		Example:           "  rollcall appconfig gray get shop.yaml\n  rollcall appconfig gray get shop.yaml beta -o json",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: completeReleases(t),
		RunE: func(c *cobra.Command, args []string) error {
			k, name, err := namedRelease(t, args)
			if err != nil {
				return err
			}
			cl, err := t.Client()
			if err != nil {
				return err
			}
			release, err := cl.ReadRelease(c.Context(), k, name)
			switch {
			case err != nil:
				return listenersError(err)
			case t.Structured():
				return t.Encode(c.OutOrStdout(), release)
			case t.Output == "name":
				return cli.PrintNames(c.OutOrStdout(), []string{release.Release})
			}
			_, err = io.WriteString(c.OutOrStdout(), release.Content)
			return err
		},
	}
	t.ReadFlags(c)
	return c
}

func newReleaseList(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:               "list [DATAID]",
		Aliases:           []string{"ls"},
		Short:             "List the gray releases of a configuration by precedence, or all of a namespace",
		Example:           "  rollcall appconfig gray list\n  rollcall appconfig gray list shop.yaml --watch",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: cli.FirstArgument(completeReleases(t)),
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.Client()
			if err != nil {
				return err
			}
			q := api.ConfigReleasesQuery{Namespace: t.Namespace, DataID: strings.Join(args, "")}
			if q.DataID != "" || c.Flags().Changed("group") {
				q.Group = t.Group
			}
			list, err := cl.ConfigReleases(c.Context(), q)
			if err != nil {
				return listenersError(err)
			}
			if len(list.Items) == 0 && !t.Structured() {
				what := cli.ScopeText(q.Namespace, q.Group)
				if q.DataID != "" {
					what = q.DataID + " in " + what
				}
				cli.Printf(c.ErrOrStderr(), "note: %s has no gray release\n", what)
			}
			names := cli.NamesOf(list.Items, func(r api.ConfigRelease) string { return r.Release })
			if q.DataID == "" {
				names = slices.Compact(cli.NamesOf(list.Items, func(r api.ConfigRelease) string { return r.DataID }))
			}
			err = t.PrintList(c, list, names, func(w io.Writer) { releaseTable(w, list.Items) })
			return cmp.Or(err, listenersUnknown(list.Missing, nil, nil))
		},
	}
	t.ReadFlags(c)
	t.Watchable(c)
	return c
}

func releaseTable(w io.Writer, all []api.ConfigRelease) {
	cli.Printf(w, "DATAID\tGROUP\tNAME\tCLIENTS\tVERSION\tLISTENERS\tCURRENT\tCHANGED\tBY\tNOTE\n")
	for _, r := range all {
		cli.Printf(w, "%s\t%s\t%s\t%s\t%d\t%d\t%d\t%s\t%s\t%s\n", r.DataID, r.Group, r.Release, cmp.Or(r.Rule.Addresses, r.Rule.Labels, "tag:"+r.Rule.Tag),
			r.Number, r.Listeners, r.Current, changedAt(r.ConfigState), changedBy(r.ConfigState), cmp.Or(r.Note, "-"))
	}
}

// completeReleases is the ValidArgsFunction of a command with the arguments DATAID [NAME].
func completeReleases(t *cli.Tool) cobra.CompletionFunc {
	return func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return t.Complete(c, prefix, func(ctx context.Context, cl *client.Admin) ([]string, error) {
			switch len(args) {
			case 0:
				all, err := cl.FindConfigs(ctx, api.ConfigsQuery{Namespace: t.Namespace, Group: t.Group, Gray: true})
				return cli.NamesOf(all, func(s api.ConfigState) string { return s.DataID }), err
			case 1:
				config, err := cl.ReadConfig(ctx, naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: args[0]})
				return cli.NamesOf(config.Releases, func(s api.ConfigState) string { return s.Release }), err
			}
			return nil, nil
		})
	}
}
