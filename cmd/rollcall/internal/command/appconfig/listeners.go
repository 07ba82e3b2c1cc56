package appconfig

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/naming"
)

// listenerList has the options of appconfig listeners.
type listenerList struct {
	tool    *cli.Tool
	wait    *configWait
	address string
	pending bool
}

func newConfigListeners(t *cli.Tool) *cobra.Command {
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
	l.wait = configWaitFlag(t, c)
	t.ReadFlags(c)
	t.Watchable(c)
	return c
}

func (l *listenerList) run(c *cobra.Command, args []string) error {
	switch waits := *l.wait.limit > 0; {
	case (len(args) == 0) == (l.address == ""):
		return cli.Usagef("name either a configuration or --address")
	case waits && (l.address != "" || c.Flags().Changed("watch")):
		return cli.Usagef("--wait works with neither --address nor --watch")
	}
	t := l.tool
	cl, err := t.Client()
	if err != nil {
		return err
	}
	if l.address != "" {
		return l.ofAddress(c, cl)
	}
	k := naming.ServiceKey{Namespace: t.Namespace, Group: t.Group, Name: args[0]}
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
	case !list.Complete || *l.wait.limit > 0 || t.Structured():
	case list.Current == 0:
		cli.Printf(c.ErrOrStderr(), "note: %s has no listeners; clients that only read it do not appear here\n", configText(k))
	case l.pending:
		cli.Printf(c.ErrOrStderr(), "note: all listeners of %s are current\n", configText(k))
	}
	addresses := cli.NamesOf(list.Items, func(l api.ConfigListener) string { return l.Address })
	err = t.PrintList(c, list, addresses, func(w io.Writer) { l.table(w, list.Items) })
	return cmp.Or(err, listenersUnknown(list.Missing, list.Uncertain, list.UnknownNodes))
}

func (l *listenerList) ofAddress(c *cobra.Command, cl *client.Admin) error {
	t := l.tool
	q := api.AddressListenersQuery{Address: l.address, Namespace: api.AllNamespaces}
	if c.Flags().Changed("namespace") {
		q.Namespace = t.Namespace
	}
	list, err := cl.AddressListeners(c.Context(), q)
	if err != nil {
		return listenersError(err)
	}
	var group string
	if t.Given("group") {
		group = t.Group
	}
	list.Items = slices.DeleteFunc(list.Items, func(x api.ConfigListener) bool {
		return l.pending && x.State == api.ListenerCurrent || group != "" && x.Group != group
	})
	list.Total = len(list.Items)
	if list.Total+len(list.Missing) == 0 && !t.Structured() {
		who := "client"
		if l.pending {
			who = "pending client"
		}
		cli.Printf(c.ErrOrStderr(), "note: no %s at %s listens to a configuration that you may read in %s\n", who, l.address, cli.ScopeText(q.Namespace, group))
	}
	err = t.Print(c.OutOrStdout(), list, func(w io.Writer) { l.table(w, list.Items) })
	return cmp.Or(err, listenersUnknown(list.Missing, nil, nil))
}

func (l *listenerList) table(w io.Writer, all []api.ConfigListener) {
	if l.address == "" {
		cli.Printf(w, "ADDRESS")
	} else {
		cli.Printf(w, "NAMESPACE\tGROUP\tDATAID")
	}
	cli.Printf(w, "\tNODE\tPROTOCOL\tSDK\tLABELS\tRELEASE\tVERSION\tMD5\tSTATE")
	digits := 8
	if l.tool.Wide() {
		digits = 32
		cli.Printf(w, "\tWANTED\tCLIENT")
	}
	for _, x := range all {
		if l.address == "" {
			cli.Printf(w, "\n%s", x.Address)
		} else {
			cli.Printf(w, "\n%s\t%s\t%s", x.Namespace, x.Group, x.DataID)
		}
		cli.Printf(w, "\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s", x.Node, x.Transport, cmp.Or(x.Agent, "-"), listenerLabels(&x), cmp.Or(x.Release, "-"),
			numberCell(x.Number), cmp.Or(x.MD5[:min(len(x.MD5), digits)], "-"), x.State)
		if l.tool.Wide() {
			cli.Printf(w, "\t%s\t%s", numberCell(x.WantedNumber), cmp.Or(x.Client, "-"))
		}
	}
	cli.Printf(w, "\n")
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
