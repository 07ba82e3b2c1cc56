package appconfig

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/contents"
	"rollcall/naming"
)

const forceUsage = "publish the content even if it has a syntax error"

// setCommand has the options of appconfig set.
type setCommand struct {
	writeOptions
	wait        *listenerWait
	keepContent bool
	secret      bool
	change      api.ConfigChange
}

// attributeFlag is the flag for an attribute. The field of the change stays nil unless the flag is given.
type attributeFlag struct {
	field **string
	name  string
	kind  input.Kind
	usage string
}

func (p *setCommand) attributeFlags() []attributeFlag {
	a := &p.change
	return []attributeFlag{
		{&a.Type, "type", input.Word, "text, json, xml, yaml, html, properties or toml; empty: the present type, or else by the end of the name"},
		{&a.Description, "description", input.Text, "what the configuration is for; without the flag it stays as it is"},
		{&a.App, "app", input.Text, "application that it belongs to; empty: none"},
		{&a.Tags, "tags", input.Tags, "at most five tags, separated by commas; empty: none"},
		{&a.DataKey, "data-key", input.Text, "encryptedDataKey of content that is encrypted for clients; empty: it is plain text"},
	}
}

func newSet(t *cli.Tool) *cobra.Command {
	p := &setCommand{writeOptions: writeOptions{tool: t}, wait: newListenerWait(t)}
	c := t.Command(cli.Spec{
		Name:     "set",
		Args:     []cli.Arg{dataIDArg(t), cli.PathArg("FILE").Optional()},
		Short:    "Publish the content of a file, or of standard input",
		Keywords: []string{"publish"},
		Long: `Publish the content of a file, or of standard input, byte for byte. Attributes that no flag names stay
as they are. Content with a syntax error is refused, unless you add --force.`,
		Example: `  rollcall appconfig set shop.yaml ./shop.yaml --note 'raise the pool' --rollout
  rollcall appconfig set shop.yaml -n test --if-number 12 < shop.yaml`,
		Options: cli.Output,
		Check:   p.check,
		Call:    checkingNamespace(t, p.run),
	})
	p.flags(c)
	p.wait.addFlag(c)
	p.wait.addRolloutFlags(c)
	f := c.Flags()
	for _, a := range p.attributeFlags() {
		cli.StringFlag(f, a.kind, new(string), a.name, "", a.usage)
	}
	completeType(c)
	f.BoolVar(&p.change.Force, "force", false, forceUsage)
	f.BoolVar(&p.secret, "secret", false, "keep the content out of exports, diffs and searches, until --secret=false")
	f.BoolVar(&p.keepContent, "keep-content", false, "read no content, and change only attributes")
	return c
}

// check reads the attributes of the command line into the change.
func (p *setCommand) check(c *cobra.Command, args []string) error {
	var flags []string
	for _, a := range p.attributeFlags() {
		*a.field = cli.ChangedFlag(c, a.name, c.Flag(a.name).Value.String())
		flags = append(flags, "--"+a.name)
	}
	p.change.Secret = cli.ChangedFlag(c, "secret", p.secret)
	flags = append(flags, "--secret")
	word := c.Flag("type").Value.String()
	kind := parseType(word)
	if p.change.Type != nil || !p.keepContent {
		p.change.Type = &kind
	}
	switch last := len(flags) - 1; {
	case kind == "" && word != "" && p.keepContent:
		return unknownType(word)
	case kind == "" && word != "":
		// A typing error must not replace the stored type, and with it the syntax check.
		cli.Printf(c.ErrOrStderr(), "warning: %v; --type is ignored\n", unknownType(word))
	case p.keepContent && len(args) > 1:
		return cli.Usagef("--keep-content reads no file: leave out the flag or %s", args[1])
	case p.keepContent && p.change.Secret == nil && attribute.Given(&p.change) == attribute.Values{}:
		return cli.Usagef("--keep-content alone changes nothing: add %s or %s", strings.Join(flags[:last], ", "), flags[last])
	}
	return nil
}

func (p *setCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	k, change := keyOf(p.tool, args[0]), p.change
	change.ConfigWrite = p.options(c)
	change.RolloutOptions = p.wait.rollout.options()
	if !p.keepContent {
		content, err := readContent(c, args[1:])
		if err != nil {
			return err
		}
		change.Content = &content
	}
	if err := p.wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := cl.ChangeConfig(c.Context(), k, change)
	if err != nil {
		return err
	}
	return p.reportPublication(c, cl, p.wait, k, result)
}

// reportPublication prints the result of a publication with its syntax warning, and waits for the listeners.
func (w *writeOptions) reportPublication(c *cobra.Command, cl *admin.Client, wait *listenerWait, k naming.ServiceKey, r api.ConfigChanged) error {
	if r.Warning != nil {
		cli.Printf(c.ErrOrStderr(), "warning: %s: %s\n", k.Name, r.Warning.Text)
	}
	done := "published"
	if r.Rollout != "" {
		done = "rolling out"
	}
	if err := w.report(c, cl, done, k, r); err != nil {
		return err
	}
	return wait.endRollout(c, cl, r.Rollout, versionOf(r)...)
}

func unknownType(word string) error {
	return cli.Usagef("type is %q: it must be one of %s", word, strings.Join(contents.Types(), ", "))
}

// parseType returns the type that a word stands for, in any letter case; empty: none.
func parseType(word string) string {
	word = strings.ToLower(word)
	switch {
	case word == "yml":
		return "yaml"
	case word == "txt":
		return "text"
	case slices.Contains(contents.Types(), word):
		return word
	}
	return ""
}
