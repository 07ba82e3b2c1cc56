package service

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

func newGet(t *cli.Tool) *cobra.Command {
	var svc naming.ServiceKey
	return t.Command(cli.Spec{
		Name:  "get",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Show the settings, the protection and the clusters of a service",
		Example: `  rollcall service get orders
  rollcall service get orders --jq .protected`,
		Check: selector.Service(t, &svc),
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			s, err := cl.Call(c.Context(), endpoint.GetService, api.ServiceNameOf(svc), nil)
			if err != nil {
				return err
			}
			return printSettings(t, c, s)
		},
	})
}

func newSet(t *cli.Tool) *cobra.Command {
	var svc naming.ServiceKey
	var change api.ServiceChange
	var threshold string
	var metadata []string
	c := t.Command(cli.Spec{
		Name:  "set",
		Args:  []cli.Arg{t.ServiceArg()},
		Short: "Change the protection or the metadata of a service, or create it",
		Example: `  rollcall service set orders --protect-threshold 0.5 --metadata team=shop --metadata old-
  rollcall service set db --create --kind persistent`,
		Check: func(c *cobra.Command, args []string) (err error) {
			if change.Metadata, err = selector.MetadataChanges(metadata); err != nil {
				return err
			}
			change.NoProtection = threshold == "off"
			if !change.NoProtection && c.Flags().Changed("protect-threshold") {
				share, err := strconv.ParseFloat(threshold, 64)
				if err != nil || !(share >= 0 && share <= 1) {
					return cli.Usagef("protect-threshold is %q: it must be a number from 0 to 1, such as 0.5, or off", threshold)
				}
				change.ProtectThreshold = &share
			}
			if err := cli.CheckPrintable(args[0]); err != nil && t.Output == "name" { // before the change
				return err
			}
			svc, err = t.Service(args[0])
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			s, err := cl.ChangeService(c.Context(), api.ServiceNameOf(svc), change)
			if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeNotFound {
				return fmt.Errorf("%w\n--create creates it", err)
			}
			if err != nil {
				return cli.InvalidAsUsage(err)
			}
			return printSettings(t, c, s)
		},
	})
	t.CreateNamespaceFlag(c)
	f := c.Flags()
	cli.StringFlag(f, input.Word, &threshold, "protect-threshold", "",
		"list all instances as healthy while at most this share is healthy: 0 to 1, or off")
	f.StringArrayVar(&metadata, "metadata", nil, selector.MetadataChangesUsage)
	f.BoolVar(&change.Create, "create", false, "create the service if it does not exist")
	cli.StringFlag(f, input.Word, &change.Kind, "kind", "", "of a new service: ephemeral or persistent; default: its instances decide")
	cli.CompleteFlag(c, "kind", cli.Words(api.ServiceEphemeral, api.ServicePersistent))
	cli.CompleteFlag(c, "protect-threshold", cli.Words("off"))
	c.MarkFlagsOneRequired("protect-threshold", "metadata", "create")
	return c
}

func printSettings(t *cli.Tool, c *cobra.Command, s api.Service) error {
	protection := "off"
	if s.ProtectThreshold != nil {
		now := map[bool]string{true: "active, all are listed as healthy", false: "not active"}[s.Protected]
		protection = fmt.Sprintf("threshold %g: %s", *s.ProtectThreshold, now)
	}
	return t.PrintList(c, s, []string{t.RelativeName(s.Group, s.Service)}, func(w io.Writer) {
		if s.Redacted {
			cli.PrintFacts(w, "service", s.Group+"@@"+s.Service+" in namespace "+s.Namespace,
				"settings", "changed; this user may not read them")
			return
		}
		cli.PrintFacts(w, "service", s.Group+"@@"+s.Service+" in namespace "+s.Namespace, "kind", s.Kind,
			"instances", fmt.Sprintf("%d: %d healthy, %d in traffic, %d overridden", s.Instances, s.Healthy, s.InTraffic, s.Overridden),
			"protection", protection, "metadata", selector.MetadataText(s.Metadata))
		for _, cluster := range s.Clusters {
			text := fmt.Sprintf("%s: %d of %d healthy", cluster.Name, cluster.Healthy, cluster.Instances)
			if s.Kind != api.ServiceEphemeral {
				text += ", check " + cluster.Check.Type
			}
			cli.PrintFacts(w, "cluster", text)
		}
	})
}
