package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

// listenerList has the options of appconfig listeners.
type listenerList struct {
	tool    *tool
	wait    *configWait
	address string
	pending bool
}

func newConfigListeners(t *tool) *cobra.Command {
	l := listenerList{tool: t}
	c := &cobra.Command{
		Use:     "listeners [DATAID]",
		Short:   "Show the clients that listen to a configuration, and whether they have its content",
		Example: "  rollcall appconfig listeners shop.yaml\n  rollcall appconfig listeners shop.yaml --wait\n  rollcall appconfig listeners --address 10.0.0.7",
		Args:    cobra.MaximumNArgs(1),
		RunE:    l.run,
	}
	c.Flags().StringVar(&l.address, "address", "", "in place of DATAID: show what the clients at this IP address listen to, in all namespaces unless --namespace is given")
	c.Flags().BoolVar(&l.pending, "pending", false, "show only the listeners that are not current")
	l.wait = t.configWaitFlag(c)
	t.readFlags(c)
	t.watchable(c)
	return c
}

func (l *listenerList) run(c *cobra.Command, args []string) error {
	switch waits := *l.wait.limit > 0; {
	case (len(args) == 0) == (l.address == ""):
		return usagef("name either a configuration or --address")
	case waits && (l.address != "" || c.Flags().Changed("watch")):
		return usagef("--wait works with neither --address nor --watch")
	}
	t := l.tool
	cl, err := t.client()
	if err != nil {
		return err
	}
	if l.address != "" {
		return l.ofAddress(c, cl)
	}
	k := naming.ServiceKey{Namespace: t.namespace, Group: t.group, Name: args[0]}
	if *l.wait.limit > 0 {
		if err := l.wait.begin(c, cl, k); err != nil {
			return err
		}
		if err := l.wait.await(c, cl, api.ConfigVersion{ConfigName: api.ConfigNameOf(k)}); err != nil {
			return err
		}
	}
	list, err := cl.ConfigListeners(c.Context(), api.ConfigListenersQuery{ConfigName: api.ConfigNameOf(k), Pending: l.pending})
	if err != nil {
		return listenersError(err)
	}
	switch {
	case !list.Complete || *l.wait.limit > 0 || t.structured():
	case list.Current == 0:
		printf(c.ErrOrStderr(), "note: %s has no listeners; clients that only read it do not appear here\n", configText(k))
	case l.pending:
		printf(c.ErrOrStderr(), "note: all listeners of %s are current\n", configText(k))
	}
	addresses := namesOf(list.Items, func(l api.ConfigListener) string { return l.Address })
	err = t.printList(c, list, addresses, func(w io.Writer) { l.table(w, list.Items) })
	return cmp.Or(err, listenersUnknown(list.Missing, list.Uncertain, list.UnknownNodes))
}

func (l *listenerList) ofAddress(c *cobra.Command, cl *client.Admin) error {
	t := l.tool
	q := api.AddressListenersQuery{Address: l.address, Namespace: api.AllNamespaces}
	if c.Flags().Changed("namespace") {
		q.Namespace = t.namespace
	}
	list, err := cl.AddressListeners(c.Context(), q)
	if err != nil {
		return listenersError(err)
	}
	var group string
	if t.given("group") {
		group = t.group
	}
	list.Items = slices.DeleteFunc(list.Items, func(x api.ConfigListener) bool {
		return l.pending && x.State == api.ListenerCurrent || group != "" && x.Group != group
	})
	list.Total = len(list.Items)
	if list.Total+len(list.Missing) == 0 && !t.structured() {
		who := "client"
		if l.pending {
			who = "pending client"
		}
		printf(c.ErrOrStderr(), "note: no %s at %s listens to a configuration that you may read in %s\n", who, l.address, scopeText(q.Namespace, group))
	}
	err = t.print(c.OutOrStdout(), list, func(w io.Writer) { l.table(w, list.Items) })
	return cmp.Or(err, listenersUnknown(list.Missing, nil, nil))
}

func (l *listenerList) table(w io.Writer, all []api.ConfigListener) {
	if l.address == "" {
		printf(w, "ADDRESS")
	} else {
		printf(w, "NAMESPACE\tGROUP\tDATAID")
	}
	printf(w, "\tNODE\tPROTOCOL\tSDK\tLABELS\tRELEASE\tVERSION\tMD5\tSTATE")
	digits := 8
	if l.tool.wide() {
		digits = 32
		printf(w, "\tWANTED\tCLIENT")
	}
	for _, x := range all {
		if l.address == "" {
			printf(w, "\n%s", x.Address)
		} else {
			printf(w, "\n%s\t%s\t%s", x.Namespace, x.Group, x.DataID)
		}
		printf(w, "\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s", x.Node, x.Transport, cmp.Or(x.Agent, "-"), listenerLabels(&x), cmp.Or(x.Release, "-"),
			numberCell(x.Number), cmp.Or(x.MD5[:min(len(x.MD5), digits)], "-"), x.State)
		if l.tool.wide() {
			printf(w, "\t%s\t%s", numberCell(x.WantedNumber), cmp.Or(x.Client, "-"))
		}
	}
	printf(w, "\n")
}

func listenerLabels(l *api.ConfigListener) string {
	var parts []string
	if l.Tag != "" {
		parts = append(parts, "tag:"+l.Tag)
	}
	for _, key := range slices.Sorted(maps.Keys(l.Labels)) {
		parts = append(parts, key+"="+l.Labels[key])
	}
	return cmp.Or(strings.Join(parts, ","), "-")
}

// listenersUnknown returns an error if the listeners of some nodes cannot be judged.
func listenersUnknown(missing, uncertain []string, causes []api.UnknownNode) error {
	var parts []string
	if len(missing) > 0 {
		parts = append(parts, "no answer from "+strings.Join(missing, ", ")+", so the listeners there are unknown")
	}
	for _, n := range causes {
		if n.Reason == api.UnknownSilent {
			parts = append(parts, n.Text)
		}
	}
	if len(uncertain) > 0 {
		parts = append(parts, strings.Join(uncertain, ", ")+" may lack the newest change, or listeners that have left")
	}
	if len(parts) == 0 {
		return nil
	}
	return errors.New(strings.Join(parts, "; ") + ": see rollcall node list")
}

// listenersError explains the error of a server that lacks the routes for listeners and gray releases.
func listenersError(err error) error {
	if client.LacksRoute(err) {
		return fmt.Errorf("the node is too old for listeners and gray releases: upgrade it, or call one that is upgraded (%w)", err)
	}
	return err
}
