package link

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/cmd/rollcall/internal/move/linkconfig"
	"rollcall/cmd/rollcall/internal/move/migrate"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
	"rollcall/naming"
)

const help = `Make this cluster ("here") and another registry ("there") show each other's instances, until you stop
the command. OTHER has the addresses of the nodes of Nacos 2.2 or later, or of another Rollcall cluster,
separated by commas. Give the nodes' own addresses, never a name that you will switch.

Applications can then move from one side to the other in any order, and back. Stop the link when it
prints "registered there: 0" and the consumers have moved too. The copies go when the last link stops,
so run two links, on different machines. They need no coordination.

A link copies the ephemeral instances that consumers see, with their weight, health and metadata. Change
or drain an instance at the side where it is registered. Copy persistent instances with rollcall migrate.

From Nacos, a link also follows the configurations of its namespaces, as appconfig import --follow does.
Change them there until the links stop; what was changed here stays until both sides are equal
again, and rollcall status shows it. From another Rollcall cluster it follows
them only with --follow-configs. Dubbo's mappings and remote metadata always go both ways, unless you
give --one-way, and are never removed.

To move clients without restarting them, run a further link with --hold for those minutes. It copies
every instance to both sides, so that none is missing while its client reconnects.

With --check, the command only compares both sides. It exits with 1 if a difference lasts for 3 seconds.
It also exits with 1 while applications are connected to Nacos, and lists them.

--username is a user of the other side. A session here expires, so give a link that runs for long a token
from rollcall token add in ROLLCALL_TOKEN, or that of its workload in ROLLCALL_TOKEN_FILE. Both sides need
permission to read and write the services and configurations. The file of --ca may have the CAs of both sides.`

// command has the options of link.
type command struct {
	tool       *cli.Tool
	cfg        link.Config
	source     nacosimport.Source
	all, check bool
	follow     bool
	listen     string
}

// Command returns the command link.
func Command(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	o := &command{tool: t, cfg: link.DefaultConfig()}
	c := t.Top(cli.Spec{
		Name:  "link",
		Args:  []cli.Arg{{Name: "OTHER", InUse: cli.NeverAVerb}},
		Short: "Make this cluster and Nacos, or another site, show each other's instances",
		Long:  help,
		Example: `  rollcall link nacos1:8848,nacos2:8848 -n shop --username link --password-file pw
  rollcall link nacos1:8848 --all-namespaces --listen :9850
  rollcall link nacos1:8848 --check
  rollcall link nacos1:8848 --hold 15s`,
		Options: cli.Output | cli.Namespace,
		Check:   o.validate,
		Run:     o.run,
	})
	flags := c.Flags()
	flags.BoolVar(&o.all, "all-namespaces", false, "link all namespaces, including those that appear later")
	flags.StringSliceVar(&o.cfg.Services, "service", nil, "only services that match one of these patterns, such as 'order*' or 'GROUP@@*'")
	flags.StringVar(&o.source.User, "username", "", "user of the other side; empty: it needs no credentials")
	cli.PasswordFlag(c, &o.source.PasswordFile)
	flags.BoolVar(&o.cfg.OneWay, "one-way", false, "copy only from there to here; also works with Nacos 1.x to 2.1")
	flags.BoolVar(&o.follow, followFlag, false, "copy configurations from there to here; on for Nacos, unless you give --follow-configs=false")
	flags.DurationVar(&o.cfg.Hold, "hold", 0, "copy every instance to both sides, and keep a stopped one listed for this time")
	flags.DurationVar(&o.cfg.Keep, "keep", o.cfg.Keep, "how long the copies from a side stay while it does not answer")
	flags.BoolVar(&o.check, "check", false,
		"only compare both sides, and exit with 1 if they differ, or if Nacos still has clients")
	flags.StringVar(&o.listen, "listen", "", "serve /readyz and /metrics at this address, such as :9850")
	for _, name := range []string{"hold", "keep", "listen"} {
		c.MarkFlagsMutuallyExclusive("check", name)
	}
	return c
}

func (o *command) validate(c *cobra.Command, args []string) error {
	t := o.tool
	servers, err := cli.SplitServers(args[0])
	if err != nil {
		return cli.Usage(err)
	}
	for _, server := range servers {
		if err := o.source.Check(server); err != nil {
			return err
		}
		if cli.NamesServer(t.Servers, server) {
			return cli.Usagef("%s is at both sides: %w", server, errItself)
		}
	}
	o.cfg.Sides[link.There].Servers, o.cfg.Namespace = servers, t.Namespace
	if o.all {
		o.cfg.Namespace = ""
	} else if err := naming.CheckNamespace(t.Namespace); err != nil {
		return cli.Usagef("--namespace is %q: %w", t.Namespace, err)
	}
	_, _, listenErr := net.SplitHostPort(o.listen)
	switch {
	case o.all && t.Given("namespace"):
		return cli.Usagef("--all-namespaces and --namespace exclude each other: give one of them")
	case t.Given("group"):
		return cli.Usagef("a link covers all groups: select one with --service '%s@@*'", t.Group)
	case c.Flags().Changed("service") && (len(o.cfg.Services) == 0 || slices.Contains(o.cfg.Services, "")):
		return cli.Usagef("--service has an empty pattern: write a name or a pattern such as 'order*', or leave the flag out for all services")
	case o.cfg.Hold < 0 || o.cfg.Keep < 0:
		return cli.Usagef("--hold is %v and --keep is %v: they must not be negative", o.cfg.Hold, o.cfg.Keep)
	case o.listen != "" && listenErr != nil:
		return cli.Usagef("--listen is %q: it must be host:port or :port, such as :9850", o.listen)
	case t.Structured() && !o.check:
		return cli.Usagef("only --check prints JSON or YAML: for the state of a running link, use --listen")
	}
	return nil
}

func (o *command) run(c *cobra.Command, _ []string) error {
	admins, err := o.connect(c)
	if err != nil {
		return err
	}
	o.cfg.Print = func(line string) { cli.Printf(c.OutOrStdout(), "%s\n", line) }
	configs := o.configs(c)
	if o.all && configs.Follow {
		o.cfg.Unlisted, err = migrate.NamespacesOfConfigs(c.Context(), admins[link.There], o.cfg.Sides[link.There].String())
		if err != nil {
			return fmt.Errorf("find the namespaces with configurations: %w", o.source.Explain(err, "may read all namespaces"))
		}
	}
	if o.check {
		return o.compare(c, configs, admins[link.There])
	}
	o.cfg.NewTask = func(namespace string) link.Task { return linkconfig.NewTask(configs, namespace) }
	if o.listen != "" {
		m, err := startMonitor(c.Context(), o.listen)
		if err != nil {
			return err
		}
		defer m.close()
		o.cfg.Observe = m.observe
		cli.Printf(c.OutOrStdout(), "serving /readyz and /metrics at %s\n", m.address)
	}
	if err := link.Run(c.Context(), o.cfg); err != nil {
		return err
	}
	o.cfg.Print("stopped; the copies stay only if another link runs")
	return nil
}

func (o *command) compare(c *cobra.Command, configs linkconfig.Config, there *admin.Client) error {
	var r struct {
		link.Comparison
		Configs []linkconfig.Difference `json:"configDifferences"`
		Clients *remaining              `json:"nacosClients,omitempty"`
	}
	r.Clients = o.remainingClients(c.Context(), there) // before the comparison opens its own connections
	var err error
	if configs.Follow {
		o.cfg.Unpublished = linkconfig.Unpublished(there)
	}
	r.Comparison, err = link.Check(c.Context(), o.cfg)
	if err == nil {
		r.Configs, err = linkconfig.Check(c.Context(), configs, r.Namespaces, o.cfg.Interval*3/2)
	}
	if err != nil {
		return fmt.Errorf("the comparison is incomplete: %w", err)
	}
	err = o.tool.Print(c.OutOrStdout(), r, func(w io.Writer) {
		for _, d := range r.Differences {
			cli.Printf(w, "%s\n", d.Text)
		}
		for _, d := range r.Configs {
			cli.Printf(w, "%s\n", d.Text)
		}
		for _, text := range r.LeftOut {
			cli.Printf(w, "left out: %s\n", text)
		}
		r.Clients.write(w)
		if !o.all {
			cli.Printf(w, "compared only the namespace %s; --all-namespaces compares the others too\n", o.cfg.Namespace)
		}
		if len(o.cfg.Services) > 0 {
			cli.Printf(w, "compared only the services that match %s\n", strings.Join(o.cfg.Services, " or "))
		}
		cli.Printf(w, "equal: %s of %s services; registered there: %s, here: %s\n",
			link.Number(r.Equal), link.Number(r.Services), link.Number(r.RegisteredThere), link.Number(r.RegisteredHere))
	})
	missing := slices.ContainsFunc(r.Differences, func(d link.Difference) bool { return d.Kind == link.KindMissing })
	switch {
	case err != nil:
		return err
	case missing && r.CopiesHere+r.CopiesThere == 0:
		return errors.New("neither side has a copy, so no link seems to run: start one with this command, without --check; " +
			"if one runs, rollcall status shows what hides its copies")
	case len(r.Differences)+len(r.LeftOut) > 0:
		return errors.New("the two sides differ")
	case len(r.Configs) > 0:
		return errors.New("the configurations of the two sides differ")
	case r.Clients != nil && len(r.Clients.Items) > 0:
		return errors.New("both sides are equal, but applications are still connected to Nacos: move them before you stop it")
	case r.Clients != nil && len(r.Clients.Unknown) > 0:
		return errors.New("both sides are equal, but applications may still be connected to Nacos: " +
			"repeat this as one of its administrators, or look at its clients yourself before you stop it")
	case r.Services == 0 && len(o.cfg.Services) > 0:
		return errors.New("no service matches at either side: check --service and --namespace")
	case r.Services == 0 && !o.all:
		return fmt.Errorf("neither side has a service in the namespace %s: check --namespace, which takes an id and not a name", o.cfg.Namespace)
	}
	return nil
}
