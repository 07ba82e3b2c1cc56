package service

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

func newChecksProbe(t *cli.Tool) *cobra.Command {
	var s selector.Selected
	c := t.Command(cli.Spec{
		Name:  "probe",
		Args:  []cli.Arg{t.ServiceArg(), t.AddressArg().Repeated().Optional()},
		Short: "Have each node probe instances now",
		Long: `Have each node probe the instances of a service once, with the stored settings. This
changes no health. The command exits with 1 unless every probe has passed.`,
		Example: `  rollcall checks probe db
  rollcall checks probe db 127.0.0.1:5432 -o json`,
		Check: func(c *cobra.Command, args []string) (err error) {
			s, err = selector.InstanceFilter(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			probes, err := cl.Call(c.Context(), endpoint.Probe, s.Filter, nil)
			if err != nil {
				return err
			}
			failed := len(slices.DeleteFunc(slices.Clone(probes.Items), func(p api.Probe) bool { return p.Result == api.ProbePassed }))
			err = t.Print(c.OutOrStdout(), probes, func(w io.Writer) { probeTable().Write(w, t.Wide(), probes.Items) })
			switch {
			case err == nil && len(probes.Missing) > 0:
				return fmt.Errorf("the list is incomplete: no answer from %s", strings.Join(probes.Missing, ", "))
			case err == nil && failed > 0:
				return fmt.Errorf("%d of %d probes have not passed; rollcall checks get shows the settings", failed, len(probes.Items))
			}
			return err
		},
	})
	selector.FilterFlags(c)
	return c
}

func probeTable() cli.Table[api.Probe] {
	return cli.Table[api.Probe]{
		{Header: "INSTANCE", Cell: func(p api.Probe) any { return p.Address }},
		{Header: "CLUSTER", Cell: func(p api.Probe) any { return p.Cluster }},
		{Header: "TYPE", Cell: func(p api.Probe) any { return p.Type }},
		{Header: "NODE", Cell: func(p api.Probe) any { return p.Node }},
		{Header: "TOOK", Cell: func(p api.Probe) any { return fmt.Sprint(p.TookMs, " ms") }},
		{Header: "RESULT", Cell: func(p api.Probe) any { return resultText(p.Result, p.Reason) }},
	}
}
