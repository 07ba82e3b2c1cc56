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
)

func newChecksProbe(t *cli.Tool) *cobra.Command {
	c := &cobra.Command{
		Use:   "probe SERVICE [IP:PORT...]",
		Short: "Have each node probe instances now",
		Long: `Have each node probe the persistent instances of a service once, with the stored settings. This
changes no health. The command exits with 1 unless every probe has passed.`,
		Example: `  rollcall checks probe db
  rollcall checks probe db 127.0.0.1:5432 -o json`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: t.CompleteAddresses,
		RunE: func(c *cobra.Command, args []string) error {
			s, err := selector.InstanceFilter(t, c, args)
			if err != nil {
				return err
			}
			cl, err := t.Client()
			if err != nil {
				return err
			}
			probes, err := cl.Probe(c.Context(), s.Filter)
			if err != nil {
				return err
			}
			failed := len(slices.DeleteFunc(slices.Clone(probes.Items), func(p api.Probe) bool { return p.Result == api.ProbePassed }))
			err = t.Print(c.OutOrStdout(), probes, func(w io.Writer) {
				cli.Printf(w, "INSTANCE\tCLUSTER\tTYPE\tNODE\tTOOK\tRESULT\n")
				for _, p := range probes.Items {
					cli.Printf(w, "%s\t%s\t%s\t%s\t%d ms\t%s\n", p.Address, p.Cluster, p.Type, p.Node, p.TookMs, strings.TrimSuffix(p.Result+": "+p.Reason, ": "))
				}
			})
			switch {
			case err == nil && len(probes.Missing) > 0:
				return fmt.Errorf("the list is incomplete: no answer from %s", strings.Join(probes.Missing, ", "))
			case err == nil && failed > 0:
				return fmt.Errorf("%d of %d probes have not passed; rollcall checks get shows the settings", failed, len(probes.Items))
			}
			return err
		},
	}
	selector.FilterFlags(c)
	return c
}
