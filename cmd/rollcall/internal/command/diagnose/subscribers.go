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
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// Subscribers returns the command subscribers.
func Subscribers(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var holding string
	var svc naming.ServiceKey
	c := t.Top(cli.Spec{
		Name:    "subscribers",
		Lists:   true,
		Args:    []cli.Arg{t.ServiceArg()},
		Short:   "Show who is subscribed to a service, and who has its newest list",
		Reads:   true,
		Example: "  rollcall subscribers orders\n  rollcall subscribers orders --holding 10.0.0.7:8080",
		Options: cli.Output | cli.Scope,
		Check: func(c *cobra.Command, args []string) (err error) {
			if _, err := selection.ParseAddress(holding); err != nil && c.Flags().Changed("holding") {
				return cli.Usagef("--holding: %w", err)
			}
			svc, err = t.Service(args[0])
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			if holding != "" {
				return showHolders(t, c, cl, api.HoldersQuery{ServiceName: api.ServiceNameOf(svc), Address: holding})
			}
			return showSubscribers(t, c, cl, api.ServiceNameOf(svc))
		},
	})
	t.Watchable(c)
	c.Flags().StringVar(&holding, "holding", "", "show the clients that still have the instance at IP or IP:PORT, also those that only poll")
	return c
}

// clientsMissing returns an error if nodes have not answered.
func clientsMissing(nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	return fmt.Errorf("no answer from %s, so the clients there are missing: see rollcall node list", strings.Join(nodes, ", "))
}

func showSubscribers(t *cli.Tool, c *cobra.Command, cl *admin.Client, svc api.ServiceName) error {
	list, err := cl.All(c.Context(), endpoint.ListSubscribers,
		api.SubscribersQuery{ServiceName: svc, Sort: api.SubscribersByAddress})
	if err != nil {
		return err
	}
	slices.SortStableFunc(list.Items, func(a, b api.Subscriber) int { return cmp.Compare(b.BehindMs, a.BehindMs) })
	if list.ClientsHidden && list.Total > 0 {
		return cmp.Or(t.PrintCount(c, list, cli.Counted(list.Total, "subscriber")), clientsMissing(list.Missing))
	}
	if len(list.Items) == 0 && !t.Structured() {
		cli.Printf(c.ErrOrStderr(), "note: %s has no subscribers; rollcall graph also shows the clients that only poll\n", svc.Service)
	}
	err = subscriberTable().Print(t, c, list, list.Items, subscriberID)
	return cmp.Or(err, clientsMissing(list.Missing))
}

func subscriberID(s api.Subscriber) string { return s.Client }

func subscriberTable() cli.Table[api.Subscriber] {
	return cli.Table[api.Subscriber]{
		{Header: "CLIENT", Cell: func(s api.Subscriber) any { return s.Client }},
		{Header: "IP", Cell: func(s api.Subscriber) any { return s.IP }},
		{Header: "APP", Cell: func(s api.Subscriber) any { return cmp.Or(s.App, "-") }},
		{Header: "AGENT", Cell: func(s api.Subscriber) any { return cmp.Or(s.Agent, "-") }},
		{Header: "NODE", Cell: func(s api.Subscriber) any { return s.Node }},
		{Header: "LIST", Cell: func(s api.Subscriber) any { return subscriptionState(s) }},
		{Header: "TRANSPORT", Wide: true, Cell: func(s api.Subscriber) any { return s.Transport }},
		{Header: "CLUSTERS", Wide: true, Cell: func(s api.Subscriber) any { return cmp.Or(s.Clusters, "all") }},
		{Header: "AGE", Wide: true, Cell: func(s api.Subscriber) any { return cli.Elapsed(s.Since) }},
		{Header: "LAST ACK", Wide: true, Cell: func(s api.Subscriber) any { return cli.Elapsed(s.LastAck) }},
		{Header: "REFUSALS", Wide: true, Cell: func(s api.Subscriber) any { return s.Refusals }},
	}
}

// subscriptionState says whether a client has the newest list.
func subscriptionState(s api.Subscriber) string {
	if s.Denied && !s.Current {
		return "denied"
	}
	if s.Failing && !s.Current {
		return "failing"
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

func showHolders(t *cli.Tool, c *cobra.Command, cl *admin.Client, q api.HoldersQuery) error {
	h, err := cl.Call(c.Context(), endpoint.GetHolders, q, nil)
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
	if h.ClientsHidden {
		defer cli.NoteHiddenClients(c)
	}
	err = t.PrintList(c, h, cli.NamesOf(h.Pending, subscriberID), func(w io.Writer) {
		cli.Printf(w, "%d of %d subscribers have %s in their lists.\n", h.Holding, h.Holding+h.Acknowledged, q.Address)
		if len(h.ListingNodes) > 0 {
			cli.Printf(w, "It is still listed by %s.\n", strings.Join(h.ListingNodes, ", "))
		}
		if len(h.Pending) > 0 {
			subscriberTable().Write(w, t.Wide(), h.Pending)
		}
		if h.Polling > 0 {
			cli.Printf(w, "\nClients that only poll, and may have it: %d\n", h.Polling)
		}
		if len(h.Pollers) > 0 {
			pollerTable().Write(w, t.Wide(), h.Pollers)
		}
	})
	return cmp.Or(err, clientsMissing(h.SilentNodes))
}

func pollerTable() cli.Table[api.Poller] {
	return cli.Table[api.Poller]{
		{Header: "IP", Cell: func(p api.Poller) any { return p.IP }},
		{Header: "APP", Cell: func(p api.Poller) any { return cmp.Or(p.App, "-") }},
		{Header: "AGENT", Cell: func(p api.Poller) any { return cmp.Or(p.Agent, "-") }},
		{Header: "NODE", Cell: func(p api.Poller) any { return p.Node }},
		{Header: "NEXT POLL", Cell: func(p api.Poller) any { return "in " + cli.Age(time.Until(p.NextPoll)) }},
	}
}
