package migrate

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/migrate"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/internal/text/hint"
)

const help = `Copy all stored data from a running Nacos server, or back to it: namespaces, users and roles,
configurations, published MCP servers and agents, the settings and health checks of services, persistent
instances, and the overrides of ephemeral instances. The command can be repeated, and removes nothing.
With --namespace it copies only that namespace, and no users. Run it as an administrator of both servers.

It then reads both servers again and compares them. It lists each difference with its fix, and exits with
1 if something is different or could not be checked. --dry-run only compares, and exits with 1 if a run
would leave a difference. Notices about clients and about data that was added at the target do not count.

--from keeps what was changed in Rollcall, and lists it. It creates new users and roles; for any other
change of users, roles and passwords, and for a removed persistent instance, it prints the command that
aligns them. It also lists the running instances that Rollcall would refuse.

An instance that is disabled at Nacos, or has the weight 0, stays so when it moves. Nacos does not show
which metadata an operator has set: name those keys with --override-metadata. None of this applies to the
copies of a link.

--to also replaces the configurations of Nacos, except those that were changed there: see --replace-config.
Passwords, secrets of health checks, encrypted configurations, gray releases and drains cannot be copied back.
Neither can MCP servers and agents, if the target is Nacos 3.3.`

// options are the options of migrate.
type options struct {
	tool                     *cli.Tool
	source                   nacosimport.Source
	from, to                 string
	metadataKeys             []string
	users, services, configs []string // to replace
	dryRun                   bool
}

// Command returns the command migrate.
func Command(env *cli.Env) *cobra.Command {
	o := &options{tool: cli.NewTool(env)}
	c := o.tool.Top(cli.Spec{
		Name:          "migrate",
		RequiredFlags: "--from NACOS | --to NACOS",
		Short:         "Copy all stored data from a Nacos server, or back to it",
		Long:          help,
		Example: `  rollcall migrate --from nacos1:8848 --username nacos --dry-run
  rollcall migrate --from nacos1:8848 --username nacos --password-file password
  rollcall migrate --to nacos1:8848 --username nacos -n shop`,
		Options:    cli.Output | cli.Namespace,
		ReadsNacos: true,
		Check:      o.check,
		Call:       o.run,
	})
	flags := c.Flags()
	flags.StringVar(&o.from, "from", "", "Nacos server to copy from, as an address or a URL")
	flags.StringVar(&o.to, "to", "", "Nacos server to copy back to, as an address or a URL")
	flags.StringVar(&o.source.User, "username", "", "administrator of the Nacos server; empty: it needs no credentials")
	cli.PasswordFlag(c, &o.source.PasswordFile)
	flags.StringSliceVar(&o.metadataKeys, "override-metadata", nil,
		"keys of the metadata that operators set on ephemeral instances at Nacos, separated by commas")
	flags.StringArrayVar(&o.users, "replace-user", nil,
		"user that gets its password from Nacos, or is created again; can be repeated")
	flags.StringArrayVar(&o.services, "replace-service", nil,
		"service whose settings and persistent instances lose their changes in Rollcall; * is any text; can be repeated")
	flags.StringArrayVar(&o.configs, "replace-config", nil,
		"GROUP/DATAID of a configuration that loses its changes in Nacos, with --to; * is any text; can be repeated")
	flags.BoolVar(&o.dryRun, "dry-run", false, "change nothing, and list what would be copied and each obstacle")
	namespace := c.PersistentFlags().Lookup("namespace")
	namespace.Usage, namespace.DefValue = "id of the only namespace to copy (default: all)", ""
	return c
}

func (o *options) check(c *cobra.Command, _ []string) error {
	switch {
	case c.Flags().Changed("namespace") && strings.TrimSpace(o.tool.Namespace) == "":
		return cli.Usagef("--namespace is empty: write the id of a namespace, such as public, or leave the flag out for all")
	case (o.from == "") == (o.to == ""):
		return cli.Usagef("name the Nacos server with either --from or --to, as in rollcall migrate --from nacos1:8848")
	case o.to != "" && len(o.metadataKeys) > 0:
		return cli.Usagef("--override-metadata needs --from: --to copies all metadata that operators have set")
	case o.to != "" && len(o.users)+len(o.services) > 0:
		return cli.Usagef("--replace-user and --replace-service need --from: they replace data in Rollcall")
	case len(o.users) > 0 && c.Flags().Changed("namespace"):
		return cli.Usagef("--namespace copies no users: leave it out to use --replace-user")
	case o.from != "" && len(o.configs) > 0:
		return cli.Usagef("--replace-config needs --to; to replace a configuration in Rollcall, use rollcall appconfig set")
	}
	for _, pattern := range o.configs {
		if _, err := path.Match(pattern, ""); err != nil || strings.Count(pattern, "/") != 1 {
			return cli.Usagef("--replace-config is %q: write GROUP/DATAID, such as DEFAULT_GROUP/app.yaml", pattern)
		}
	}
	return o.source.Check(cmp.Or(o.from, o.to))
}

func (o *options) run(c *cobra.Command, cl *admin.Client, _ []string) error {
	t, address := o.tool, cmp.Or(o.from, o.to)
	nacos, err := o.source.Open(t, c, address)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	m := &migrate.Migration{
		Nacos: nacos, NacosAddress: address, Rollcall: cl, RollcallAddress: t.Server,
		Back: o.to != "", MetadataKeys: o.metadataKeys, DryRun: o.dryRun,
		ReplaceUsers: o.users, ReplaceServices: o.services, ReplaceConfigs: o.configs,
		Command: commandLine(c) + t.GivenServer(), ServerFlags: t.GivenServer(),
		Progress: func(format string, args ...any) {
			mu.Lock()
			defer mu.Unlock()
			nacosimport.Note(c, format, args...)
		},
	}
	if c.Flags().Changed("namespace") { // the namespace of a variable or a context would silently leave the others out
		m.Namespace = t.Namespace
	}
	report, err := m.Run(c.Context())
	if err != nil {
		return o.source.Explain(err, "is an administrator")
	}
	if err := t.Print(c.OutOrStdout(), report, func(w io.Writer) { write(w, report, t.Wide()) }); err != nil {
		return err
	}
	if different, unknown := report.Obstacles(); different+unknown > 0 {
		verb := "is"
		if o.dryRun {
			verb = "would be"
		}
		return fmt.Errorf("the migration %s incomplete (different: %d, not checked: %d): see the fixes above", verb, different, unknown)
	}
	return nil
}

// commandLine returns the command with the flags that select the Nacos server.
func commandLine(c *cobra.Command) string {
	words := []string{"rollcall migrate"}
	for _, name := range []string{"from", "to", "username", "password-file"} {
		if f := c.Flags().Lookup(name); f.Changed {
			words = append(words, "--"+name, hint.Quote(f.Value.String()))
		}
	}
	return strings.Join(words, " ")
}

// write prints the findings and the counts. Only the wide format lists what a dry run would copy.
func write(w io.Writer, r *migrate.Report, wide bool) {
	for _, f := range r.Findings {
		if f.Result == migrate.ResultToCopy && !wide {
			continue
		}
		subject := strings.TrimSpace(f.Kind + " " + strings.Trim(f.Namespace+"/"+f.Name, "/"))
		cli.Printf(w, "%s: %s: %s\n", f.Result, subject, f.Text)
		if f.Fix != "" {
			cli.Printf(w, "  fix: %s\n", f.Fix)
		}
	}
	copied := "COPIED"
	if r.DryRun {
		copied = "TO COPY"
	}
	cli.Table[migrate.Count]{
		{Header: "DATA", Cell: func(c migrate.Count) any { return c.Kind }},
		{Header: copied, Cell: func(c migrate.Count) any { return c.Copied }},
		{Header: "EQUAL", Cell: func(c migrate.Count) any { return c.Equal }},
		{Header: "DIFFERENT", Cell: func(c migrate.Count) any { return c.Different }},
		{Header: "UNKNOWN", Cell: func(c migrate.Count) any { return c.Unknown }},
	}.Write(w, wide, r.Counts)
	if r.Equal {
		cli.Printf(w, "%s has the stored data of %s in %s\n", r.To, r.From, cli.Counted(len(r.Namespaces), "namespace"))
	}
}
