package service

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

func newChecksGet(t *cli.Tool) *cobra.Command {
	var cluster string
	var svc naming.ServiceKey
	c := t.Command(cli.Spec{
		Name:  "get",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Show the check settings of the clusters of a service",
		Example: `  rollcall checks get db
  rollcall checks get db --cluster east -o yaml`,
		Check: selector.Service(t, &svc),
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			list, err := cl.Call(c.Context(), endpoint.GetCheckSettings,
				api.ClusterName{ServiceName: api.ServiceNameOf(svc), Cluster: cluster}, nil)
			if err != nil {
				return cli.InvalidAsUsage(err)
			}
			return checkSettingsTable().Print(t, c, list, list.Items, clusterName)
		},
	})
	c.Flags().StringVar(&cluster, "cluster", "", "only this cluster")
	return c
}

func newChecksSet(t *cli.Tool) *cobra.Command {
	var cluster string
	var svc naming.ServiceKey
	var change api.CheckChange
	var force bool
	c := t.Command(cli.Spec{
		Name:  "set",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Change the check settings of a cluster",
		Long: `Change the check settings of a cluster. Other settings stay, except those of a previous type.
An empty value or 0 selects the default. Header values, the query and the password are encrypted,
and shown as ******. Send that mask to keep a value.

The nodes try the new settings first, and refuse them if every instance in traffic fails.

Ephemeral instances have no check until you set one. A new process then gets traffic only after it has passed. A failing
check makes an instance unhealthy, and never removes it. If all fail, callers keep them.`,
		Example: `  rollcall checks set web --type http --path /health --interval 5s
  rollcall checks set db --type mysql --user monitor --password-file ./password`,
		Check: func(c *cobra.Command, args []string) (err error) {
			if change, err = readCheckChange(t, c); err != nil {
				return err
			}
			svc, err = t.Service(args[0])
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			name := api.ClusterName{ServiceName: api.ServiceNameOf(svc), Cluster: cluster}
			s, err := cl.ChangeCheck(c.Context(), api.CheckTarget{ClusterName: name, Force: force}, change)
			if err != nil {
				return cli.InvalidAsUsage(err)
			}
			if s.Instances == 0 && s.Type != "" {
				cli.Printf(c.ErrOrStderr(), "warning: cluster %s has no instance yet; "+
					"rollcall checks get shows all clusters\n", s.Cluster)
			}
			for _, p := range s.NotPassed {
				cli.Printf(c.ErrOrStderr(), "warning: %s has not passed this check: %s\n",
					p.Address, resultText(p.Result, p.Reason))
			}
			return checkSettingsTable().Print(t, c, s, []api.CheckSettings{s}, clusterName)
		},
	})
	f := c.Flags()
	cli.StringFlag(f, input.Word, new(string), "type", "", "tcp, http, grpc, mysql, or none to turn the checks off")
	f.Int("port", 0, "port to probe; 0: that of each instance")
	f.Duration("interval", 0, "time between two probes, 500ms to 10m")
	f.Duration("timeout", 0, "time limit of a probe, 100ms to 30s")
	f.Int("rise", 0, "passed probes in a row that make an instance healthy")
	f.Int("fall", 0, "failed probes in a row that make it unhealthy; by default, two definite failures suffice")
	f.Bool("strict", false, "an instance that was never reached becomes unhealthy too")
	f.Bool("tls", false, "connect with TLS")
	f.String("server-name", "", "host name for the TLS handshake, and for HTTP and gRPC requests")
	f.Bool("verify", false, "verify the certificate; on by default with a header, a query or a password")
	f.String("path", "", "http: path and query")
	f.StringArray("header", nil, "http: name:value; can be repeated, and replaces all previous headers")
	f.Int("expected-code", 0, "http: the status that passes")
	f.String("grpc-service", "", "grpc: the service that the server is asked for")
	f.String("user", "", "mysql: the user")
	cli.StringFlag(f, input.Path, new(string), "password-file", "", "mysql: file with the password; -: standard input")
	f.String("command", "", "mysql: the statement")
	f.Bool("reset", false, "begin with the defaults: TCP on the port of each instance; alone, no check for ephemeral instances")
	f.BoolVar(&force, "force", false, "store the settings even if every instance in traffic fails them")
	f.StringVar(&cluster, "cluster", "DEFAULT", "cluster of the service")
	types := []string{"tcp", "http", "grpc", "mysql", "none"}
	cli.CompleteFlag(c, "type", cli.Words(types...))
	return c
}

// flagPointer returns the value of an option if the command line has it, and nil otherwise.
func flagPointer[T any](c *cobra.Command, name string, get func(string) (T, error)) *T {
	value, _ := get(name) // the option exists with that type
	return cli.ChangedFlag(c, name, value)
}

func readCheckChange(t *cli.Tool, c *cobra.Command) (api.CheckChange, error) {
	f := c.Flags()
	text := func(name string) *string { return flagPointer(c, name, f.GetString) }
	number := func(name string) *int { return flagPointer(c, name, f.GetInt) }
	boolean := func(name string) *bool { return flagPointer(c, name, f.GetBool) }
	change := api.CheckChange{
		Type: text("type"), Port: number("port"), Rise: number("rise"), Fall: number("fall"), Strict: boolean("strict"),
		TLS: boolean("tls"), ServerName: text("server-name"), Verify: boolean("verify"), Path: text("path"),
		ExpectedCode: number("expected-code"), GRPCService: text("grpc-service"), User: text("user"), Command: text("command"),
	}
	change.Reset, _ = f.GetBool("reset")
	if change.Type != nil {
		*change.Type = strings.ToUpper(*change.Type)
	}
	for name, into := range map[string]**int32{"interval": &change.IntervalMs, "timeout": &change.TimeoutMs} {
		if d := flagPointer(c, name, f.GetDuration); d != nil {
			if *d != 0 && *d < time.Millisecond || d.Milliseconds() > math.MaxInt32 {
				return change, cli.Usagef("%s is %v: it must be a %s", name, *d, f.Lookup(name).Usage)
			}
			*into = new(int32(d.Milliseconds()))
		}
	}
	if headers := flagPointer(c, "header", f.GetStringArray); headers != nil {
		for n, h := range *headers {
			if h != "" && (strings.Contains(h, "|") || !strings.Contains(h, ":")) { // not quoted: it may be a credential
				return change, cli.Usagef("header %d is invalid: it must be name:value, without a vertical bar", n+1)
			}
		}
		change.Headers = new(strings.Join(*headers, "|"))
	}
	if file := text("password-file"); file != nil {
		password, err := t.ReadPassword(c, *file, "password: ")
		if err != nil {
			return change, err
		}
		change.Password = &password
	}
	if change == (api.CheckChange{}) {
		return change, cli.Usagef("no setting is given: add one such as --type http, or --reset\nusage: %s", c.UseLine())
	}
	return change, nil
}

func clusterName(s api.CheckSettings) string { return s.Cluster }

func checkSettingsTable() cli.Table[api.CheckSettings] {
	return cli.Table[api.CheckSettings]{
		{Header: "CLUSTER", Cell: func(s api.CheckSettings) any { return s.Cluster }},
		{Header: "INSTANCES", Cell: func(s api.CheckSettings) any { return s.Instances }},
		{Header: "TYPE", Cell: func(s api.CheckSettings) any { return s.Type }},
		{Header: "PORT", Cell: func(s api.CheckSettings) any {
			if s.Port == 0 {
				return "instance"
			}
			return s.Port
		}},
		{Header: "INTERVAL", Cell: func(s api.CheckSettings) any { return milliseconds(s.IntervalMs) }},
		{Header: "TIMEOUT", Cell: func(s api.CheckSettings) any { return milliseconds(s.TimeoutMs) }},
		{Header: "RISE", Cell: func(s api.CheckSettings) any { return s.Rise }},
		{Header: "FALL", Cell: func(s api.CheckSettings) any { return s.Fall }},
		{Header: "DETAILS", Cell: func(s api.CheckSettings) any { return checkDetails(s) }},
	}
}

// checkDetails returns the settings that have no column, if they are set.
func checkDetails(s api.CheckSettings) string {
	details := make(map[string]string)
	for name, value := range map[string]any{
		"path": s.Path, "headers": s.Headers, "expected-code": s.ExpectedCode, "grpc-service": s.GRPCService, "user": s.User,
		"password": s.Password, "command": s.Command, "tls": s.TLS, "server-name": s.ServerName, "verify": s.Verify, "strict": s.Strict,
	} {
		if value != "" && value != 0 && value != false {
			details[name] = fmt.Sprint(value)
		}
	}
	return cmp.Or(selector.MetadataText(details), "-")
}
