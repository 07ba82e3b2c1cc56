package cluster

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/naming"
)

func newStatusMute(t *cli.Tool) *cobra.Command {
	var codes []string
	for _, c := range problem.Codes() {
		if api.Severity(c.Severity) == api.SeverityWarning {
			codes = append(codes, c.Name)
		}
	}
	var lasts time.Duration
	c := t.Command(cli.Spec{
		Name:          "mute",
		Args:          []cli.Arg{cli.WordArg("CODE", codes...), cli.Arg{Name: "SUBJECT", Complete: t.ServiceArg().Complete}.Optional()},
		Options:       cli.Scope,
		RequiredFlags: "--for DURATION",
		Short:         "Accept warnings with a code for some time",
		Long: `Turn the present warnings with a code into notices, on all nodes. They stay in the list, but no longer
change the exit code. A warning with that code about another service, node or file is still reported.
Problems with the severity failing or degraded cannot be muted. Without the role operator, the command applies only
to the services that you may write.

SUBJECT limits the mute to one service, configuration, node or webhook. A service need not have the warning now,
if it has run within a day. So you can declare that a job may be without instances.
Without SUBJECT, --namespace and --group select the present warnings.
Mutes add up, and --for 0 without SUBJECT or these flags ends all of a code.`,
		Example: `  rollcall status mute old-drain --for 72h
  rollcall status mute no-instances nightly-report --namespace prod --for 8760h
  rollcall status mute old-drain --for 0`,
		Check: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 && args[1] == "" {
				return cli.Usagef("SUBJECT is empty: give a name, or leave it out to mute all present warnings")
			}
			if lasts != 0 && lasts < time.Second {
				return cli.Usagef("for is %s: it must be at least 1s, or 0 to end the mute", lasts)
			}
			return nil
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			r, what := api.MuteRequest{Code: api.ProblemCode(args[0]), For: lasts.String()}, strings.Join(args, " of ")
			if len(args) > 1 {
				r.Namespace, r.Group, r.Subject = t.Namespace, t.Group, args[1]
				if group, name, grouped := naming.SplitGrouped(r.Subject); grouped && name != "" {
					r.Group, r.Subject = group, name
				}
			} else {
				r.Namespace = *cmp.Or(cli.ChangedFlag(c, "namespace", t.Namespace), new(""))
				r.Group = *cmp.Or(cli.ChangedFlag(c, "group", t.Group), new(""))
			}
			m, err := cl.Call(c.Context(), endpoint.Mute, nil, r)
			if err != nil {
				return err
			}
			return t.PrintList(c, m, []string{string(m.Code)}, func(w io.Writer) {
				if m.Until.IsZero() {
					cli.Printf(w, "unmuted %s\n", what)
					return
				}
				cli.Printf(w, "muted %s (%s) until %s\n", what, cli.Counted(m.Count, "warning"), m.Until.Format(time.RFC3339))
			})
		},
	})
	c.Flags().DurationVar(&lasts, "for", 0, "how long the mute lasts; 0 ends it")
	_ = c.MarkFlagRequired("for") // the flag exists
	return c
}
