package appconfig

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/config/bundle"
	"rollcall/internal/config/passwords"
	"rollcall/internal/text/hint"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// diffCommand has the options of appconfig diff.
type diffCommand struct {
	*cli.Tool
	fromNumber, toNumber int64
	toNamespace          string
	prune                bool
	showSecrets          bool
	keys                 bool

	command *cobra.Command
	server  *admin.Client                         // its reads are consistent, because they decide the exit code
	local   *admin.Client                         // for the contents of versions that server has listed
	fetched map[naming.ServiceKey]api.ConfigState // see readAhead
}

func newDiff(t *cli.Tool) *cobra.Command {
	d := &diffCommand{Tool: t}
	first := cli.PathArg("DIR|FILE.zip|DATAID")
	first.Complete = func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if c.Flags().Changed("from-number") || c.Flags().Changed("to-namespace") {
			return dataIDArg(t).Complete(c, args, prefix)
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
	c := t.Command(cli.Spec{
		Name:  "diff",
		Args:  []cli.Arg{first.Optional(), cli.PathArg("FILE").Optional()},
		Short: "Compare configurations with files, with previous versions or with another namespace",
		Reads: true,
		Long: `Print the differences between configurations as a unified diff. The arguments say what is compared:

  DIR, FILE.zip or FILE.sql     the server with the files: what apply would change
  DATAID FILE                   a configuration with a file, or with - standard input
  DATAID --from-number N        a previous version with the live one, or with --to-number
  [DATAID] --to-namespace ID    the namespace, or one configuration, with another namespace

Passwords are masked. Of a secret configuration, the diff says only that it differs.
Gray releases are not compared; a warning names each configuration that has some.

The exit code is 0 without differences, 3 with differences, and 1 if the comparison has failed.
The comparison includes every acknowledged write, so it fails if the cluster has no leader.`,
		Example: `  rollcall appconfig diff ./configs
  rollcall appconfig diff shop.yaml ./shop.yaml
  rollcall appconfig diff shop.yaml --from-number 3 --to-number 5
  rollcall appconfig diff -n test --to-namespace prod --keys`,
		Options: cli.Output,
		Check:   d.check,
		Call:    d.run,
	})
	f := c.Flags()
	versionFlag(t, c, &d.fromNumber, "from-number", "version to compare")
	versionFlag(t, c, &d.toNumber, "to-number", "compare it with this version; default: the live one")
	f.StringVar(&d.toNamespace, "to-namespace", "", "compare with this namespace")
	f.BoolVar(&d.prune, "prune", false, "also show the configurations that have no file in the directory or zip")
	f.BoolVar(&d.keys, "keys", false, "compare YAML, properties and JSON by key, ignoring order and formatting")
	showSecretsFlag(c, &d.showSecrets)
	c.MarkFlagsMutuallyExclusive("from-number", "to-namespace", "prune")
	cli.CompleteFlag(c, "to-namespace", t.NamespaceArg().Complete)
	return c
}

func (d *diffCommand) check(c *cobra.Command, args []string) error {
	given := c.Flags().Changed
	versions, namespaces := given("from-number"), given("to-namespace")
	switch {
	case given("to-number") && !versions:
		return cli.Usagef("--to-number needs --from-number")
	case namespaces && d.toNamespace == "":
		return cli.Usagef("--to-namespace is empty: name the id of a namespace")
	case len(args) == 0 && !namespaces:
		return cli.WithUsage(c, errors.New("name a directory, a zip or a DATAID, or another namespace with --to-namespace"))
	case len(args) == 2 && (versions || namespaces || d.prune):
		const text = "unexpected argument %q: a file cannot be combined with --from-number, --to-namespace or --prune"
		return cli.WithUsage(c, fmt.Errorf(text, args[1]))
	case namespaces && d.toNamespace == d.Namespace:
		return cli.Usagef("--to-namespace is %s, and so is --namespace: name two namespaces", d.Namespace)
	}
	return nil
}

func (d *diffCommand) run(c *cobra.Command, cl *admin.Client, args []string) (err error) {
	d.command = c
	d.server = cl.Consistent()
	d.local = cl
	k := keyOf(d.Tool, "")
	if len(args) > 0 {
		k.Name = args[0]
	}
	switch {
	case c.Flags().Changed("to-namespace"):
		err = d.namespaces(k)
	case c.Flags().Changed("from-number"):
		err = d.versions(k)
	case len(args) == 2:
		err = d.file(k, args[1])
	default:
		err = d.files(args[0])
	}
	return err
}

// diffSide is one side of a comparison. The zero value is a configuration that does not exist.
type diffSide struct {
	label      string
	md5        string
	attributes bundle.Attributes
	content    func() (string, error)
	stored     *api.ConfigState // nil for a file
	secret     bool
}

// diffPair is a configuration on both sides.
type diffPair struct {
	group, dataID string
	from, to      diffSide
}

// diffItem is one item of the output.
type diffItem struct {
	Group      string                `json:"group"`
	DataID     string                `json:"dataId"`
	Change     string                `json:"change"` // added, removed or changed
	Attributes []api.AttributeChange `json:"attributes,omitempty"`
	Diff       string                `json:"diff,omitempty"`
	Secret     bool                  `json:"secret,omitempty"` // the contents differ, and Diff is left out
}

// compare returns the difference of a pair; nil if there is none. It reads no contents with equal checksums.
func (p diffPair) compare(showSecrets bool) (*diffItem, error) {
	out := &diffItem{Group: p.group, DataID: p.dataID, Change: "changed"}
	to := maps.Collect(p.to.attributes.All())
	for name, from := range p.from.attributes.All() {
		if value, named := to[name]; named && value != from {
			out.Attributes = append(out.Attributes, api.AttributeChange{Name: name, From: from, To: value})
		}
	}
	if p.from.md5 != p.to.md5 {
		out.Secret = p.from.secret || p.to.secret
		labels, contents := [2]string{"/dev/null", "/dev/null"}, [2]string{}
		for n, side := range []diffSide{p.from, p.to} {
			if side.content == nil {
				out.Change = [...]string{"added", "removed"}[n]
				continue
			}
			if out.Secret {
				continue
			}
			content, err := side.content()
			if err != nil {
				return nil, err
			}
			labels[n], contents[n] = printable.Text(side.label), content
		}
		out.Diff = passwords.Diff(labels[0], labels[1], contents[0], contents[1], showSecrets)
	}
	if out.Diff == "" && out.Attributes == nil && out.Change == "changed" && !out.Secret {
		return nil, nil
	}
	return out, nil
}

// show compares pairs and prints their differences. As text it keeps only the contents of one request in memory.
func (d *diffCommand) show(pairs []diffPair) error {
	text := !d.Structured() && d.Output != "name"
	found := []diffItem{}
	for n, p := range pairs {
		if n%readAtOnce == 0 {
			d.readAhead(unread(pairs[n:min(n+readAtOnce, len(pairs))]))
		}
		difference, err := d.compare(p)
		if err != nil {
			return err
		}
		d.noteReleases(p)
		if difference == nil {
			continue
		}
		if text {
			d.write(difference)
		}
		if !d.Structured() {
			difference.Diff = ""
		}
		found = append(found, *difference)
	}
	if !text {
		if err := d.Print(d.command.OutOrStdout(), found, nil); err != nil {
			return err
		}
	}
	if len(found) > 0 {
		d.noteApproval(found)
		return fmt.Errorf("%w in %s", cli.ErrDifferent, countConfigs(len(found)))
	}
	d.Progress(d.command, "no differences in %s", countConfigs(len(pairs)))
	return nil
}

// noteApproval says if the server would refuse to publish files that differ.
func (d *diffCommand) noteApproval(found []diffItem) {
	if d.toNamespace != "" || d.command.Flags().Changed("from-number") {
		return
	}
	approval := cli.ReadApproval(d.command.Context(), d.local, d.Namespace)
	required := func(i diffItem) bool { return approval.RequiredFor(naming.ServiceKey{Group: i.Group, Name: i.DataID}) }
	if slices.ContainsFunc(found, required) {
		mentionApproval(d.command, d.Namespace)
	}
}

// noteReleases warns of each side of a pair that has gray releases, which the diff does not compare.
func (d *diffCommand) noteReleases(p diffPair) {
	for _, s := range []*api.ConfigState{p.from.stored, p.to.stored} {
		if s != nil && s.Live && s.Release == "" && s.ReleaseCount > 0 {
			cli.Printf(d.command.ErrOrStderr(), "warning: %s has %s, and only its main content is compared: see %s\n",
				s.DataID, cli.Counted(s.ReleaseCount, "gray release"), hint.Config("gray list", keyOfState(s)))
		}
	}
}

func (d *diffCommand) write(difference *diffItem) {
	w, name := d.command.OutOrStdout(), difference.Group+"/"+difference.DataID
	if difference.Secret {
		writeSecretChange(w, name)
	} else if difference.Diff == "" && difference.Attributes == nil {
		cli.Printf(w, "%s: %s, but empty\n", name, difference.Change)
	}
	writeDiff(w, d.Terminals.Out, name, difference.Attributes, difference.Diff)
}

// writeDiff prints the changes of a configuration. A pipe gets the bytes of the contents, so that patch can read them.
func writeDiff(w io.Writer, terminal bool, name string, attributes []api.AttributeChange, diff string) {
	for _, a := range attributes {
		cli.Printf(w, "%s: %s changes from %s to %s\n", name, a.Name, strconv.Quote(a.From), strconv.Quote(a.To))
	}
	if terminal {
		w, diff = printable.Writer(w), strings.ReplaceAll(diff, "\ufeff", `\ufeff`)
	}
	_, _ = io.WriteString(w, diff) // a failed write ends the command; see cli.Execute
}
