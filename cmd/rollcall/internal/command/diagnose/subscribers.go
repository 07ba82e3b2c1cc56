package diagnose

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/selection"
)

func Subscribers(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var holding string
	c := &cobra.Command{
		Use:               "subscribers SERVICE",
		Short:             "Show who is subscribed to a service, and who has its newest list",
		Example:           "  rollcall subscribers orders\n  rollcall subscribers orders --holding 10.0.0.7:8080",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: t.CompleteServices,
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := selection.ParseAddress(holding); err != nil && c.Flags().Changed("holding") {
				return cli.Usagef("--holding: %w", err)
			}
			cl, svc, err := clientForService(t, args[0])
			if err != nil {
				return err
			}
			if holding != "" {
				return showHolders(t, c, cl, api.HoldersQuery{ServiceName: svc, Address: holding})
			}
			return showSubscribers(t, c, cl, svc)
		},
	}
	t.Flags(c)
	t.ReadFlags(c)
	t.ScopeFlags(c)
	t.Watchable(c)
	c.Flags().StringVar(&holding, "holding", "", "show the clients that still have the instance at IP or IP:PORT, also those that only poll")
	return c
}

// clientForService returns a client and the service that an argument names.
func clientForService(t *cli.Tool, arg string) (*client.Admin, api.ServiceName, error) {
	cl, err := t.Client()
	if err != nil {
		return nil, api.ServiceName{}, err
	}
	svc, err := t.Service(arg)
	return cl, api.ServiceNameOf(svc), err
}

// clientsMissing returns an error if nodes have not answered.
func clientsMissing(nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	return fmt.Errorf("no answer from %s, so the clients there are missing: see rollcall node list", strings.Join(nodes, ", "))
}

func showSubscribers(t *cli.Tool, c *cobra.Command, cl *client.Admin, svc api.ServiceName) error {
	list, err := cl.Subscribers(c.Context(), svc)
	if err != nil {
		return err
	}
	slices.SortStableFunc(list.Items, func(a, b api.Subscriber) int { return cmp.Compare(b.BehindMs, a.BehindMs) })
	if len(list.Items) == 0 && !t.Structured() {
		cli.Printf(c.ErrOrStderr(), "note: %s has no subscribers; rollcall graph also shows the clients that only poll\n", svc.Service)
	}
	err = t.PrintList(c, list, subscriberIDs(list.Items), func(w io.Writer) { subscriberTable(t, w, list.Items) })
	return cmp.Or(err, clientsMissing(list.Missing))
}

func subscriberIDs(all []api.Subscriber) []string {
	return cli.NamesOf(all, func(s api.Subscriber) string { return s.Client })
}

func subscriberTable(t *cli.Tool, w io.Writer, all []api.Subscriber) {
	cli.Printf(w, "CLIENT\tIP\tAPP\tAGENT\tNODE\tLIST")
	if t.Wide() {
		cli.Printf(w, "\tTRANSPORT\tCLUSTERS\tAGE\tLAST ACK\tREFUSALS")
	}
	for _, s := range all {
		cli.Printf(w, "\n%s\t%s\t%s\t%s\t%s\t%s", s.Client, s.IP, cmp.Or(s.App, "-"), cmp.Or(s.Agent, "-"), s.Node, subscriptionState(s))
		if t.Wide() {
			cli.Printf(w, "\t%s\t%s\t%s\t%s\t%d", s.Transport, cmp.Or(s.Clusters, "all"), cli.AgeOrDash(s.Since), cli.AgeOrDash(s.LastAck), s.Refusals)
		}
	}
	cli.Printf(w, "\n")
}

// listState says whether a client has the newest list.
func subscriptionState(s api.Subscriber) string {
	if s.Denied && !s.Current {
		return "denied"
	}
	return listState(s.Current, s.BehindMs)
}

func listState(current bool, behindMs int64) string {
	switch behind := time.Duration(behindMs) * time.Millisecond; {
	case current:
		return "current"
	case behind < time.Second:
		return "behind " + behind.String()
	default:
		return "behind " + cli.Age(behind)
	}
}

func showHolders(t *cli.Tool, c *cobra.Command, cl *client.Admin, q api.HoldersQuery) error {
	h, err := cl.Holders(c.Context(), q)
	if err != nil {
		return err
	}
	if h.NoneInTraffic && h.Acknowledged+h.Holding+h.Polling > 0 {
		defer cli.Printf(c.ErrOrStderr(), "warning: %s has no instance in traffic; %s\n", q.Service, cli.EmptyListRisk)
	}
	for _, n := range h.UnknownNodes {
		defer cli.Printf(c.ErrOrStderr(), "warning: %s\n", n.Text)
	}
	if h.UnknownAddress {
		return fmt.Errorf("%s has no instance at %s, and no subscriber has one: the address is wrong, or the instance was removed; "+
			"rollcall instance list %[1]s shows the addresses, rollcall events %[1]s the removals", q.Service, q.Address)
	}
	err = t.PrintList(c, h, subscriberIDs(h.Pending), func(w io.Writer) {
		cli.Printf(w, "%d of %d subscribers have %s in their lists.\n", h.Holding, h.Holding+h.Acknowledged, q.Address)
		if len(h.ListingNodes) > 0 {
			cli.Printf(w, "It is still listed by %s.\n", strings.Join(h.ListingNodes, ", "))
		}
		if h.Holding > 0 {
			subscriberTable(t, w, h.Pending)
		}
		if h.Polling > 0 {
			cli.Printf(w, "\nClients that only poll, and may have it: %d\nIP\tAPP\tAGENT\tNODE\tNEXT POLL\n", h.Polling)
		}
		for _, p := range h.Pollers {
			cli.Printf(w, "%s\t%s\t%s\t%s\tin %s\n", p.IP, cmp.Or(p.App, "-"), cmp.Or(p.Agent, "-"), p.Node, cli.Age(time.Until(p.NextPoll)))
		}
	})
	return cmp.Or(err, clientsMissing(h.SilentNodes))
}
