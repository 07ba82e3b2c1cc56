package appconfig

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

func newGray(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:     "gray",
		Short:    "Roll out a change to some clients first, then promote or stop it",
		Keywords: []string{"beta", "canary"},
		Long: `A gray release (canary) is content for the clients at some addresses, with a tag, or with labels. All other
clients keep the main content.

  rollcall appconfig gray set shop.yaml ./shop.yaml --label zone=a --wait
  rollcall appconfig gray list shop.yaml
  rollcall appconfig gray promote shop.yaml --wait`,
		Options: cli.Output,
		Commands: []*cobra.Command{
			newGraySet(t), newGrayList(t), newGrayGet(t),
			newGrayEnd(t, "promote", "promoted", "Make a gray release the main content, and end it", endpoint.PromoteRelease),
			newGrayEnd(t, "stop", "stopped", "End a gray release, so that its clients get the main content",
				endpoint.StopRelease),
		},
	})
}

// releaseArgs returns the arguments DATAID [NAME].
func releaseArgs(t *cli.Tool) []cli.Arg {
	name := func(ctx context.Context, cl *admin.Client, args []string, _ string) ([]string, error) {
		config, err := cl.ReadConfig(ctx, keyOf(t, args[0]))
		return cli.NamesOf(config.Releases, func(s api.ConfigState) string { return s.Release }), err
	}
	return []cli.Arg{grayDataIDArg(t), cli.Arg{Name: "NAME", Complete: t.Completion(name)}.Optional()}
}

// grayDataIDArg returns the argument DATAID, for a configuration that has gray releases.
func grayDataIDArg(t *cli.Tool) cli.Arg {
	complete := func(ctx context.Context, cl *admin.Client, _ []string, _ string) ([]string, error) {
		all, err := cl.FindConfigs(ctx, api.ConfigsQuery{Namespace: t.Namespace, Group: t.Group, Gray: true})
		return cli.NamesOf(all, dataIDOf), err
	}
	return cli.Arg{Name: "DATAID", Complete: t.Completion(complete)}
}

// namedRelease returns the key and the release that [releaseArgs] name. An empty name selects the only release.
func namedRelease(t *cli.Tool, args []string) (k naming.ServiceKey, name string) {
	return keyOf(t, args[0]), strings.Join(args[1:], "")
}

// endRelease is an endpoint that ends a gray release.
type endRelease = endpoint.Endpoint[api.ConfigReleaseEnd, endpoint.None, api.ConfigReleaseChanged]

func newGrayEnd(t *cli.Tool, verb, done, short string, end endRelease) *cobra.Command {
	w := writeOptions{tool: t}
	wait := newListenerWait(t)
	var force bool
	c := t.Command(cli.Spec{
		Name:  verb,
		Args:  releaseArgs(t),
		Short: short,
		Long: short + ". NAME may be left out if the configuration has one release.\n" +
			"If the release belongs to a rollout, this applies to all its configurations.",
		Example: "  rollcall appconfig gray " + verb + " shop.yaml\n  rollcall appconfig gray " + verb + " shop.yaml tag_blue --wait",
		Call: checkingNamespace(t, func(c *cobra.Command, cl *admin.Client, args []string) error {
			k, name := namedRelease(t, args)
			return changeRelease(c, cl, k, done, wait, func() (api.ConfigReleaseChanged, error) {
				q := api.ConfigReleaseEnd{ConfigName: api.ConfigNameOf(k), Release: name, ConfigWrite: w.options(c)}
				q.Force = force
				return cl.Call(c.Context(), end, q, nil)
			})
		}),
	})
	wait.addFlag(c)
	if verb == "promote" {
		c.Long += "\n\nIf the main content has changed since the release began, the promotion would discard that change.\n" +
			"The command then shows it, and changes nothing. Copy what must stay into the release, and confirm with --discard."
		c.Long += "\n\nA release that has harmed one of its recipients is refused, unless you add --force."
		c.Flags().BoolVar(&force, "force", false, "promote the release even if it has harmed a recipient")
		w.flags(c)
		w.discardFlag(c)
	} else { // a stop needs no approval
		c.Flags().StringVar(&w.note, "note", "", "reason for the change, which the history shows")
	}
	return c
}

// changeRelease makes a change, prints its result, and waits for it.
func changeRelease(
	c *cobra.Command, cl *admin.Client, k naming.ServiceKey, done string, wait *listenerWait, change func() (api.ConfigReleaseChanged, error),
) error {
	if err := wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := change()
	mentionConflict(c, result.ConfigChanged, err)
	if err != nil {
		return err
	}
	if result.Warning != nil {
		cli.Printf(c.ErrOrStderr(), "warning: %s\n", result.Warning.Text)
	}
	if result.Proposal != "" {
		return reportProposed(wait.tool, c, cl, api.Proposal{ID: result.Proposal, Namespace: k.Namespace, Size: 1}, result)
	}
	if !result.Changed {
		done = "unchanged:"
	} else if result.DryRun {
		done = "dry run: would have " + done
	}
	if result.ApprovalRequired {
		mentionApproval(c, k.Namespace)
	}
	err = printWithoutProposal(wait.tool, c, result, func(w io.Writer) {
		text := fmt.Sprintf("%s %s of %s", done, strings.TrimSpace("gray release "+result.Release), configText(k))
		if result.Number != 0 { // a dry run shows it only to a reader
			text += fmt.Sprint(", version ", result.Number)
		}
		cli.Printf(w, "%s\n", text)
	})
	if err != nil {
		return err
	}
	if done == "published" && result.Gray != nil {
		cli.Printf(c.ErrOrStderr(), "warning: %s also has %s, and each client gets the first that matches: see %s\n",
			k.Name, releasesText(result.Gray), hint.Config("gray list", k))
	} else {
		mentionReleases(c, k, result.Gray)
	}
	return wait.end(c, cl, versionOf(result.ConfigChanged)...)
}

func newGrayGet(t *cli.Tool) *cobra.Command {
	return t.Command(cli.Spec{
		Name:    "get",
		Args:    releaseArgs(t),
		Short:   "Print the content of a gray release; with -o json or -o yaml also its attributes",
		Example: "  rollcall appconfig gray get shop.yaml\n  rollcall appconfig gray get shop.yaml beta -o json",
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			k, name := namedRelease(t, args)
			release, err := cl.Call(c.Context(), endpoint.GetRelease,
				api.ConfigReleaseName{ConfigName: api.ConfigNameOf(k), Release: name}, nil)
			switch {
			case err != nil:
				return err
			case t.Structured():
				return t.Encode(c.OutOrStdout(), release)
			case t.Output == "name":
				return cli.PrintNames(c.OutOrStdout(), []string{release.Release})
			}
			_, err = io.WriteString(c.OutOrStdout(), release.Content)
			return err
		},
	})
}

func newGrayList(t *cli.Tool) *cobra.Command {
	c := t.Command(cli.Spec{
		Name:    "list",
		Args:    []cli.Arg{grayDataIDArg(t).Optional()},
		Short:   "List the gray releases of a configuration by precedence, or all of a namespace",
		Example: "  rollcall appconfig gray list\n  rollcall appconfig gray list shop.yaml --watch",
		Check: func(_ *cobra.Command, args []string) error {
			if len(args) == 1 {
				return t.RefuseAllNamespaces(args[0])
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			q := api.ConfigReleasesQuery{Namespace: t.ListedNamespace(), DataID: strings.Join(args, "")}
			if q.DataID != "" || c.Flags().Changed("group") {
				q.Group = t.Group
			}
			list, err := cl.All(c.Context(), endpoint.ListReleases, q)
			if err != nil {
				return err
			}
			if t.AllNamespaces {
				t.NoteEmpty(c, len(list.Items), "gray release")
			} else if len(list.Items) == 0 && !t.Structured() {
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
			err = t.PrintList(c, list, names, func(w io.Writer) { releaseTable(t).Write(w, t.Wide(), list.Items) })
			for _, r := range list.Items {
				if r.Harm != "" && !t.Structured() {
					cli.Printf(c.ErrOrStderr(), "warning: %s of %s has harmed a recipient: %s\n", r.Release, r.DataID, r.Harm)
				}
			}
			return cmp.Or(err, listenersUnknown(list.Missing, nil, nil))
		},
	})
	t.AllNamespacesFlag(c)
	t.Watchable(c)
	return c
}

func releaseTable(t *cli.Tool) cli.Table[api.ConfigRelease] {
	return cli.Table[api.ConfigRelease]{
		{Header: "NAMESPACE", Omit: !t.AllNamespaces, Cell: func(r api.ConfigRelease) any { return r.Namespace }},
		{Header: "DATAID", Cell: func(r api.ConfigRelease) any { return r.DataID }},
		{Header: "GROUP", Cell: func(r api.ConfigRelease) any { return r.Group }},
		{Header: "NAME", Cell: func(r api.ConfigRelease) any { return r.Release }},
		{Header: "ROLLOUT", Wide: true, Cell: func(r api.ConfigRelease) any { return cmp.Or(r.Rollout, "-") }},
		{Header: "GRAYNAME", Wide: true, Cell: func(r api.ConfigRelease) any { return cmp.Or(r.GrayName, "-") }},
		{Header: "CLIENTS", Cell: func(r api.ConfigRelease) any { return cmp.Or(r.Rule.Addresses, r.Rule.Labels, "tag:"+r.Rule.Tag) }},
		{Header: "VERSION", Cell: func(r api.ConfigRelease) any { return r.Number }},
		{Header: "LISTENERS", Cell: func(r api.ConfigRelease) any { return r.Listeners }},
		{Header: "CURRENT", Cell: func(r api.ConfigRelease) any { return r.Current }},
		{Header: "CHANGED", Cell: func(r api.ConfigRelease) any { return changedAt(r.ConfigState) }},
		{Header: "BY", Cell: func(r api.ConfigRelease) any { return changedBy(r.ConfigState) }},
		{Header: "NOTE", Cell: func(r api.ConfigRelease) any { return cmp.Or(r.Note, "-") }},
	}
}
