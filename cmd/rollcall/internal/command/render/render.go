// Package render has the command that keeps a file current for a program without an SDK.
package render

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/render"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/address"
	"rollcall/naming"
)

const help = `Keep a file current for a program without an SDK, such as nginx, HAProxy or a PHP application.

The file is made from a Go template, or with --data-id it is an exact copy of one configuration. A template has
these functions:

  instances NAME [GROUP]       the instances in traffic, with .Address, .Name, .IP, .Port, .Weight, .Cluster, .Meta KEY;
                               to select some, add (cluster "east") or (selector "version=v2")
  services [PATTERN [GROUP]]   the names of the services, such as those that match "shop-*"
  config DATAID [GROUP]        the content of a configuration
  json VALUE                   the value as JSON

After each change the command replaces the file and runs the reload command. If that fails, the previous file is put
back. Drains and "appconfig set --wait" wait until the reload has succeeded. Without a server the file stays as it is,
and so it does if none of the services of the template exists.

An existing file keeps its mode and owner. A new one is readable only by the user of this command.
SIGHUP reads the template again.`

const example = `  rollcall render orders.tmpl /etc/nginx/conf.d/orders.conf --reload 'nginx -s reload'
  rollcall render --data-id shop.yaml /etc/shop/shop.yaml --once`

type command struct {
	tool   *cli.Tool
	cfg    render.Config
	dataID string
	labels []string
}

// Command returns the command render.
func Command(env *cli.Env) *cobra.Command {
	o := &command{tool: cli.NewTool(env)}
	c := o.tool.Top(cli.Spec{
		Name:     "render",
		Keywords: []string{"template", "confd"},
		Args:     []cli.Arg{cli.PathArg("TEMPLATE").Optional(), cli.PathArg("FILE")},
		Short:    "Keep a file current for nginx or another program without an SDK",
		Long:     help,
		Example:  example,
		Options:  cli.Scope,
		Check:    o.check,
		Run:      o.run,
	})
	f := c.Flags()
	f.StringVar(&o.dataID, "data-id", "", "copy this configuration instead of using a template")
	f.StringVar(&o.cfg.Reload, "reload", "", "shell command that makes the program read the file, and fails if the program refuses it")
	f.BoolVar(&o.cfg.Once, "once", false, "write the file once and exit, as in an init container")
	f.StringArrayVar(&o.labels, "label", nil, "label KEY=VALUE by which gray releases select this client; can be repeated")
	return c
}

func (o *command) check(c *cobra.Command, args []string) (err error) {
	copies := c.Flags().Changed("data-id")
	o.cfg.Target = args[len(args)-1]
	switch {
	case copies && strings.TrimSpace(o.dataID) == "":
		return cli.Usagef("--data-id is empty: name a configuration")
	case copies && len(args) > 1:
		return cli.WithUsage(c, cli.Usagef("--data-id replaces the template: name only the file to write"))
	case !copies && len(args) < 2:
		return cli.WithUsage(c, cli.Usagef("name a template and the file to write, or copy a configuration with --data-id"))
	case c.Flags().Changed("reload") && strings.TrimSpace(o.cfg.Reload) == "":
		return cli.Usagef("--reload is empty: give a command, or leave the flag out")
	case o.cfg.Target == "-":
		return cli.Usagef("FILE is -, but render writes only files: name one, and add --once to try a template")
	case !copies && sameFile(args[0], args[1]):
		return cli.Usagef("%s is both the template and the file to write: name another file", args[0])
	}
	if err := cmp.Or(naming.CheckNamespace(o.tool.Namespace), naming.CheckGroup(o.tool.Group)); err != nil {
		return cli.Usage(err)
	}
	o.cfg.Client = client.DefaultConfig()
	o.cfg.Client.Labels, err = parseLabels(o.labels)
	if err != nil {
		return err
	}
	o.cfg.Template = render.Copy(o.dataID)
	if !copies {
		o.cfg.Template, err = render.Parse(args[0])
	}
	return err
}

func sameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// parseLabels reads labels as a gray release writes them.
func parseLabels(flags []string) (map[string]string, error) {
	labels := make(map[string]string)
	for _, flag := range flags {
		for label := range strings.SplitSeq(flag, ",") {
			key, value, _ := strings.Cut(label, "=")
			key, value = strings.TrimSpace(key), strings.TrimSpace(value)
			if key == "" || value == "" || labels[key] != "" {
				return nil, cli.Usagef("--label is %q: it must be KEY=VALUE, with each key once, such as zone=east", flag)
			}
			labels[key] = value
		}
	}
	return labels, nil
}

func (o *command) run(c *cobra.Command, _ []string) error {
	t, cfg := o.tool, o.cfg
	trusted, err := t.Trusted()
	if err != nil {
		return err
	}
	if at, _ := address.Parse(t.Server); at.Scheme == "https" { // the address is valid
		cfg.Client.TLS = trusted
	}
	cfg.Client.Servers, cfg.Client.Namespace, cfg.Group = t.Servers, t.Namespace, t.Group
	cfg.Token, cfg.Environment, cfg.Out, cfg.Err = o.token, o.environment(), t.Out, t.Err
	cfg.CheckNamespace = o.checkNamespace
	if !cfg.Once {
		hangups := make(chan os.Signal, 1)
		signal.Notify(hangups, syscall.SIGHUP)
		defer signal.Stop(hangups)
		cfg.Reread = hangups
	}
	return render.Run(c.Context(), cfg)
}

// checkNamespace asks for the services of the namespace, which a node refuses if it is unknown.
func (o *command) checkNamespace(ctx context.Context) error {
	t := o.tool
	if cmp.Or(t.Namespace, naming.DefaultNamespace) == naming.DefaultNamespace {
		return nil
	}
	cl, err := t.Client()
	if err != nil {
		return err
	}
	_, err = cl.Call(ctx, endpoint.ListServices, api.ServicesQuery{Namespace: t.Namespace, Page: api.Page{Size: 1}}, nil)
	return err
}

func (o *command) token(ctx context.Context) (token, file string, err error) {
	anonymous, err := o.tool.Anonymous()
	if err != nil {
		return "", "", err
	}
	return o.tool.Token(ctx, anonymous)
}

// environment returns the variables for the reload command, which gets no credentials.
func (o *command) environment() []string {
	kept := []string{} // with nil, the command would inherit all
	for name, value := range o.tool.Variables {
		if !strings.HasPrefix(name, settings.EnvPrefix) {
			kept = append(kept, name+"="+value)
		}
	}
	return kept
}
