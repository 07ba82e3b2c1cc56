package main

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
	"rollcall/internal/selection"
)

func newSubscribers() *cobra.Command {
	t := new(tool)
	var holding string
	c := &cobra.Command{
		Use:               "subscribers SERVICE",
		Short:             "Show who is subscribed to a service, and who has its newest list",
		Example:           "  rollcall subscribers orders\n  rollcall subscribers orders --holding 10.0.0.7:8080",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: t.completeServices,
		RunE: func(c *cobra.Command, args []string) error {
			if _, err := selection.ParseAddress(holding); err != nil && c.Flags().Changed("holding") {
				return usagef("--holding: %w", err)
			}
			cl, svc, err := t.clientForService(args[0])
			if err != nil {
				return err
			}
			if holding != "" {
				return t.showHolders(c, cl, api.HoldersQuery{ServiceName: svc, Address: holding})
			}
			return t.showSubscribers(c, cl, svc)
		},
	}
	t.flags(c)
	t.readFlags(c)
	t.scopeFlags(c)
	t.watchable(c)
	c.Flags().StringVar(&holding, "holding", "", "show the clients that still have the instance at IP or IP:PORT, also those that only poll")
	return c
}

// clientForService returns a client and the service that an argument names.
func (t *tool) clientForService(arg string) (*client.Admin, api.ServiceName, error) {
	cl, err := t.client()
	if err != nil {
		return nil, api.ServiceName{}, err
	}
	svc, err := t.service(arg)
	return cl, api.ServiceNameOf(svc), err
}

// clientsMissing returns an error if nodes have not answered.
func clientsMissing(nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	return fmt.Errorf("no answer from %s, so the clients there are missing: see rollcall node list", strings.Join(nodes, ", "))
}

func (t *tool) showSubscribers(c *cobra.Command, cl *client.Admin, svc api.ServiceName) error {
	list, err := cl.Subscribers(c.Context(), svc)
	if err != nil {
		return err
	}
	slices.SortStableFunc(list.Items, func(a, b api.Subscriber) int { return cmp.Compare(b.BehindMs, a.BehindMs) })
	if len(list.Items) == 0 && !t.structured() {
		printf(c.ErrOrStderr(), "note: %s has no subscribers; rollcall graph also shows the clients that only poll\n", svc.Service)
	}
	err = t.printList(c, list, subscriberIDs(list.Items), func(w io.Writer) { t.subscriberTable(w, list.Items) })
	return cmp.Or(err, clientsMissing(list.Missing))
}

func subscriberIDs(all []api.Subscriber) []string {
	return namesOf(all, func(s api.Subscriber) string { return s.Client })
}

func (t *tool) subscriberTable(w io.Writer, all []api.Subscriber) {
	printf(w, "CLIENT\tIP\tAPP\tAGENT\tNODE\tLIST")
	if t.wide() {
		printf(w, "\tTRANSPORT\tCLUSTERS\tAGE\tLAST ACK\tREFUSALS")
	}
	for _, s := range all {
		printf(w, "\n%s\t%s\t%s\t%s\t%s\t%s", s.Client, s.IP, cmp.Or(s.App, "-"), cmp.Or(s.Agent, "-"), s.Node, subscriptionState(s))
		if t.wide() {
			printf(w, "\t%s\t%s\t%s\t%s\t%d", s.Transport, cmp.Or(s.Clusters, "all"), ageOrDash(s.Since), ageOrDash(s.LastAck), s.Refusals)
		}
	}
	printf(w, "\n")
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
		return "behind " + age(behind)
	}
}

func ageOrDash(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return age(time.Since(at))
}

func (t *tool) showHolders(c *cobra.Command, cl *client.Admin, q api.HoldersQuery) error {
	h, err := cl.Holders(c.Context(), q)
	if err != nil {
		return err
	}
	if h.NoneInTraffic && h.Acknowledged+h.Holding+h.Polling > 0 {
		defer printf(c.ErrOrStderr(), "warning: %s has no instance in traffic; %s\n", q.Service, emptyListRisk)
	}
	for _, n := range h.UnknownNodes {
		defer printf(c.ErrOrStderr(), "warning: %s\n", n.Text)
	}
	if h.UnknownAddress {
		return fmt.Errorf("%s has no instance at %s, and no subscriber has one: the address is wrong, or the instance was removed; "+
			"rollcall instance list %[1]s shows the addresses, rollcall events %[1]s the removals", q.Service, q.Address)
	}
	err = t.printList(c, h, subscriberIDs(h.Pending), func(w io.Writer) {
		printf(w, "%d of %d subscribers have %s in their lists.\n", h.Holding, h.Holding+h.Acknowledged, q.Address)
		if len(h.ListingNodes) > 0 {
			printf(w, "It is still listed by %s.\n", strings.Join(h.ListingNodes, ", "))
		}
		if h.Holding > 0 {
			t.subscriberTable(w, h.Pending)
		}
		if h.Polling > 0 {
			printf(w, "\nClients that only poll, and may have it: %d\nIP\tAPP\tAGENT\tNODE\tNEXT POLL\n", h.Polling)
		}
		for _, p := range h.Pollers {
			printf(w, "%s\t%s\t%s\t%s\tin %s\n", p.IP, cmp.Or(p.App, "-"), cmp.Or(p.Agent, "-"), p.Node, age(time.Until(p.NextPoll)))
		}
	})
	return cmp.Or(err, clientsMissing(h.SilentNodes))
}
