package appconfig

import (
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

func newGraySet(t *cli.Tool) *cobra.Command {
	var change api.ConfigReleaseChange
	var addresses, tags, labels []string
	var dataKey string
	var percent int
	w := writeOptions{tool: t}
	wait := newListenerWait(t)
	c := t.Command(cli.Spec{
		Name:  "set",
		Args:  []cli.Arg{dataIDArg(t), cli.PathArg("FILE").Optional()},
		Short: "Publish the content of a file, or of standard input, for some clients",
		Long: `Publish the content of a file, or of standard input, for some clients.

--percent picks that share of the addresses of the present listeners, at least one, and writes an address rule. A larger
share keeps the addresses of the live release, and one that would drop some is refused.

The command replaces a release with the same name. If that would discard the content or the addresses of another user,
it shows their change, and publishes nothing until you confirm with --discard.`,
		Example: `  rollcall appconfig gray set shop.yaml ./shop.yaml --percent 10 --wait
  rollcall appconfig gray set shop.yaml ./shop.yaml --address 10.0.0.7,10.0.1.0/24
  rollcall appconfig gray set shop.yaml --label zone=a --wait < shop.yaml`,
		Check: func(c *cobra.Command, args []string) (err error) {
			all, share := slices.Concat(addresses, tags, labels), c.Flags().Changed("percent")
			onlyShare, onlyRule := share && len(all) == 0, !share && len(all) > 0
			// All values must come from one flag, and --tag may give only one.
			mixedRule := len(all) != max(len(addresses), len(labels), min(len(tags), 1))
			switch {
			case share && (percent < 1 || percent > 100):
				return cli.Usagef("--percent is %d: it must be a whole number from 1 to 100", percent)
			case !onlyShare && !onlyRule, mixedRule:
				return cli.Usagef("select the clients by exactly one of --percent, --address, --tag and --label; a release has one tag")
			case slices.Contains(all, ""):
				return cli.Usagef("the value of --address, --tag or --label is empty")
			}
			change.Rule = api.ConfigRule{Addresses: strings.Join(addresses, ","), Tag: strings.Join(tags, ""), Labels: strings.Join(labels, ",")}
			change.DataKey = cli.ChangedFlag(c, "data-key", dataKey)
			change.Content, err = readContent(c, args[1:])
			return err
		},
		Call: checkingNamespace(t, func(c *cobra.Command, cl *admin.Client, args []string) error {
			k := keyOf(t, args[0])
			return changeRelease(c, cl, k, "published", wait, func() (result api.ConfigReleaseChanged, err error) {
				change.ConfigWrite = w.options(c)
				if percent > 0 {
					result, err = setShare(c, cl, k, percent, change)
				} else {
					result, err = cl.SetRelease(c.Context(), k, change)
				}
				if err == nil && !change.Propose {
					noteMissingMain(c, cl, k)
				}
				return result, err
			})
		}),
	})
	f := c.Flags()
	f.IntVar(&percent, "percent", 0, "for this share of the addresses of the present listeners, from 1 to 100")
	f.StringArrayVar(&addresses, "address", nil, "for the clients at these addresses and networks, separated by commas; can be repeated")
	f.StringArrayVar(&tags, "tag", nil, "for the clients with this tag")
	f.StringArrayVar(&labels, "label", nil, "for the clients with the label KEY=VALUE; can be repeated, and all must match")
	f.BoolVar(&change.Force, "force", false, forceUsage)
	f.StringVar(&dataKey, "data-key", "", "encryptedDataKey of content that is encrypted for clients; empty: it is plain text")
	wait.addFlag(c)
	w.flags(c)
	w.discardFlag(c)
	return c
}

// noteMissingMain warns of a possibly mistyped data id. It prints nothing without the permission to read.
func noteMissingMain(c *cobra.Command, cl *admin.Client, k naming.ServiceKey) {
	if config, err := cl.ReadConfig(c.Context(), k); err == nil && config.Number == 0 {
		cli.Printf(c.ErrOrStderr(), "note: %s has no main content, so all other clients get none. If the name is wrong, use %s\n",
			configText(k), hint.Config("gray stop", k))
	}
}

// setShare publishes a gray release for a share of the listeners.
func setShare(
	c *cobra.Command, cl *admin.Client, k naming.ServiceKey, percent int, change api.ConfigReleaseChange,
) (result api.ConfigReleaseChanged, err error) {
	query := api.ConfigRuleMatchQuery{ConfigName: api.ConfigNameOf(k), Percent: &percent}
	match, err := cl.Call(c.Context(), endpoint.MatchRelease, query, nil)
	if err != nil {
		return result, err
	}
	change.Rule.Addresses, change.Extends = match.Picked.Addresses, &match.Picked.Extends
	result, err = cl.SetRelease(c.Context(), k, change)
	if err != nil {
		return result, err
	}
	mentionShare(c, match)
	if result.Changed && match.Picked.Extends != 0 {
		cli.Printf(c.ErrOrStderr(), "note: this replaces version %d of the gray release, and keeps its addresses\n", match.Picked.Extends)
	}
	return result, nil
}

// mentionShare says whom a picked rule reaches.
func mentionShare(c *cobra.Command, match api.ConfigRuleMatch) {
	w := c.ErrOrStderr()
	cli.Printf(w, "note: %d of %d addresses are picked, which reaches %d of %s (%d%%). "+
		"A client at a new address, such as a replaced pod, gets the main content\n",
		match.Picked.Count, match.Picked.Of, match.Selected, cli.Counted(match.Listeners, "listener"),
		(100*match.Selected+match.Listeners/2)/max(match.Listeners, 1))
	if len(match.Missing) > 0 {
		cli.Printf(w, "warning: the listeners at %s are neither picked nor counted: no answer\n",
			strings.Join(match.Missing, ", "))
	}
}
