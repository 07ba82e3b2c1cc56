package appconfig

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
	"rollcall/server/appconfig"
)

// configPublication has the options of appconfig set.
type configPublication struct {
	configWriter
	kind, description, app, tags, dataKey string
	wait                                  *configWait
	force, keepContent                    bool
}

func newConfigSet(t *cli.Tool) *cobra.Command {
	p := &configPublication{configWriter: configWriter{tool: t}}
	c := configCommand(t, "set DATAID [FILE]", "Publish the content of a file, or of standard input", cobra.RangeArgs(1, 2), p.run)
	c.Long = `Publish the content of a file, or of standard input, byte for byte. Attributes that no flag names stay
as they are. A syntax error is a warning, unless the namespace refuses it: see rollcall appconfig syntax.`
	p.flags(c)
	p.wait = configWaitFlag(t, c)
	f := c.Flags()
	f.StringVar(&p.kind, "type", "", "text, json, xml, yaml, html, properties or toml; empty: the present type, or else by the end of the name")
	f.StringVar(&p.description, "description", "", "what the configuration is for; without the flag it stays as it is")
	f.StringVar(&p.app, "app", "", "application that it belongs to; empty: none")
	f.StringVar(&p.tags, "tags", "", "at most five tags, separated by commas; empty: none")
	f.StringVar(&p.dataKey, "data-key", "", "encryptedDataKey of a content that is encrypted for clients; empty: it is plain text")
	f.BoolVar(&p.force, "force", false, "publish a content with a syntax error although the namespace refuses that")
	f.BoolVar(&p.keepContent, "keep-content", false, "read no content, and change only attributes")
	return c
}

func (p *configPublication) run(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, args []string) error {
	change, err := p.change(c, args)
	if err != nil {
		return err
	}
	if err := p.wait.begin(c, cl, k); err != nil {
		return err
	}
	result, err := publish(c, cl, k, change)
	if err != nil {
		return err
	}
	if w := result.Warning; w != nil {
		cli.Printf(c.ErrOrStderr(), "warning: %s: %s\n", k.Name, w.Text)
	}
	if err := p.report(c, "published", k, result); err != nil {
		return err
	}
	return p.wait.end(c, cl, result)
}

// change returns the fields that the command line names.
func (p *configPublication) change(c *cobra.Command, args []string) (api.ConfigChange, error) {
	given := func(flag string, value *string) *string {
		if c.Flags().Changed(flag) {
			return value
		}
		return nil
	}
	kind := configType(p.kind)
	change := api.ConfigChange{
		Type: given("type", &kind), Description: given("description", &p.description), App: given("app", &p.app), Tags: given("tags", &p.tags),
		DataKey: given("data-key", &p.dataKey), ConfigWrite: p.options(c), Force: p.force, NamespaceMode: true,
	}
	switch {
	case kind == "" && p.kind != "" && p.keepContent:
		return change, unknownConfigType(p.kind)
	case kind == "" && p.kind != "":
		// Release 7ef36c7 accepts any type. A typing error must not replace the stored type, and with it the syntax check.
		cli.Printf(c.ErrOrStderr(), "warning: %v; --type is ignored\n", unknownConfigType(p.kind))
	case p.keepContent && len(args) > 0:
		return change, cli.Usagef("--keep-content reads no file: leave out the flag or %s", args[0])
	case p.keepContent && cmp.Or(change.Type, change.Description, change.App, change.Tags, change.DataKey) == nil:
		return change, cli.Usagef("--keep-content alone changes nothing: add --type, --description, --app, --tags or --data-key")
	case p.keepContent:
		return change, nil
	}
	content, err := configContent(c, args)
	change.Content, change.Type = &content, &kind
	return change, err
}

func unknownConfigType(word string) error {
	return cli.Usagef("type is %q: it must be one of %s", word, strings.Join(appconfig.Types(), ", "))
}

// configType returns the type that a word stands for, in any letter case; empty: none.
func configType(word string) string {
	switch word = strings.ToLower(word); {
	case word == "yml":
		return "yaml"
	case word == "txt":
		return "text"
	case slices.Contains(appconfig.Types(), word):
		return word
	}
	return ""
}
