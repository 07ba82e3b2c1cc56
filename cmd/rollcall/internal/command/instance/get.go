package instance

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
)

func newGet(t *cli.Tool) *cobra.Command {
	var s selector.Selected
	c := t.Command(cli.Spec{
		Name:  "get",
		Args:  []cli.Arg{t.ServiceArg(), t.AddressArg().Repeated().Optional()},
		Short: "Show everything about instances: published values, override, health, node and times",
		Example: `  rollcall instance get orders 10.0.0.7:8080
  rollcall instance get orders --selector zone=east -o yaml`,
		Check: func(c *cobra.Command, args []string) (err error) {
			s, err = selector.Selection(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			list, err := s.Find(c.Context(), cl)
			if err != nil {
				return err
			}
			warnOfMissingHeartbeats(c, list.Missing)
			return t.PrintList(c, list, addressesOf(list.Items), func(w io.Writer) {
				for n, i := range list.Items {
					if n > 0 {
						cli.Printf(w, "\n")
					}
					describe(w, i)
				}
			})
		},
	})
	selector.FilterFlags(c)
	t.ConsistentFlag(c)
	return c
}

func describe(w io.Writer, i api.Instance) {
	health := i.Health.Text
	if len(i.Health.Nodes) > 0 {
		health += ", seen by " + strings.Join(i.Health.Nodes, ", ")
	}
	cli.PrintFacts(w, "address", i.Address, "service", i.Group+"@@"+i.Service+" in namespace "+i.Namespace,
		"cluster", i.Cluster, "kind", kindOf(i),
		"state", strings.TrimSuffix(i.State+": "+i.Reason, ": "), "in traffic", yesOrNo(i.InTraffic),
		"health", health, "health since", timeAndAge(i.Health.Since),
		"weight", fmt.Sprint(i.Weight), "metadata", selector.MetadataText(i.Metadata))
	if o := i.Override; o != nil {
		cli.PrintFacts(w, "published", valuesText(&i.Published.Weight, &i.Published.Enabled, i.Published.Metadata),
			"override", valuesText(o.Weight, o.Enabled, o.Metadata),
			"changed by", o.By, "changed", timeAndAge(o.Time), "expires", cmp.Or(timeAndAge(o.Expires), "never"))
	}
	cli.PrintFacts(w, "node", i.Node, "connection", i.Connection, "also published by", strings.Join(i.OtherPublishers, ", "),
		"registered", timeAndAge(i.Registered), "last heartbeat", timeAndAge(i.LastHeartbeat))
}

func valuesText(weight *float64, enabled *bool, metadata map[string]string) string {
	var parts []string
	if weight != nil {
		parts = append(parts, fmt.Sprint("weight ", *weight))
	}
	if enabled != nil {
		parts = append(parts, map[bool]string{true: "enabled", false: "disabled"}[*enabled])
	}
	if len(metadata) > 0 {
		parts = append(parts, "metadata "+selector.MetadataText(metadata))
	}
	return strings.Join(parts, ", ")
}

// timeAndAge returns a local time with its distance from now; "" for the zero time.
func timeAndAge(at time.Time) string {
	switch text := at.Local().Format(time.DateTime); {
	case at.IsZero():
		return ""
	case time.Until(at) > time.Second:
		return text + " (in " + cli.Age(time.Until(at).Round(time.Second)) + ")"
	default:
		return text + " (" + cli.AgeOrDash(at) + " ago)"
	}
}
