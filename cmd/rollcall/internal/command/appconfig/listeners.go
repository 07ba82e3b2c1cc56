package appconfig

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
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// listenersCommand has the options of appconfig listeners.
type listenersCommand struct {
	tool    *cli.Tool
	wait    *listenerWait
	address string
	pending bool
}

func newListeners(t *cli.Tool) *cobra.Command {
	l := &listenersCommand{tool: t, wait: newListenerWait(t)}
	c := t.Command(cli.Spec{
		Name:  "listeners",
		Lists: true,
		Args:  []cli.Arg{dataIDArg(t).Optional()},
		Short: "Show the clients that listen to a configuration, and whether they have its content",
		Reads: true,
		Example: `  rollcall appconfig listeners shop.yaml
  rollcall appconfig listeners shop.yaml --wait
  rollcall appconfig listeners --address 10.0.0.7`,
		Options: cli.Output,
		Check:   l.check,
		Call:    l.run,
	})
	c.Flags().StringVar(&l.address, "address", "",
		"in place of DATAID: show what the clients at this IP address listen to, in all namespaces unless --namespace is given")
	c.Flags().BoolVar(&l.pending, "pending", false, "show only the listeners that are not current")
	l.wait.addFlag(c)
	t.AllNamespacesFlag(c)
	t.Watchable(c)
	return c
}

func (l *listenersCommand) check(c *cobra.Command, args []string) error {
	switch waits := *l.wait.limit > 0; {
	case (len(args) == 0) == (l.address == ""):
		return cli.Usagef("name either a configuration or --address")
	case len(args) == 1 && l.tool.AllNamespaces:
		return l.tool.RefuseAllNamespaces(args[0])
	case waits && (l.address != "" || c.Flags().Changed("watch")):
		return cli.Usagef("--wait works with neither --address nor --watch")
	}
	return nil
}

func (l *listenersCommand) run(c *cobra.Command, cl *admin.Client, args []string) error {
	t := l.tool
	if l.address != "" {
		return l.ofAddress(c, cl)
	}
	k := keyOf(t, args[0])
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
		return err
	}
	if list.ClientsHidden && list.Total > 0 {
		count := fmt.Sprintf("%s: %d current, %d pending", cli.Counted(list.Current+list.Pending, "listener"), list.Current, list.Pending)
		return cmp.Or(t.PrintCount(c, list, count), listenersUnknown(list.Missing, list.Uncertain, list.UnknownNodes))
	}
	switch {
	case !list.Complete || *l.wait.limit > 0 || t.Structured():
	case list.Current == 0:
		cli.Printf(c.ErrOrStderr(), "note: %s has no listeners; clients that only read it do not appear here\n", configText(k))
	case l.pending:
		cli.Printf(c.ErrOrStderr(), "note: all listeners of %s are current\n", configText(k))
	}
	err = l.table().Print(t, c, list, list.Items, func(x api.ConfigListener) string { return x.Address })
	return cmp.Or(err, listenersUnknown(list.Missing, list.Uncertain, list.UnknownNodes))
}

func (l *listenersCommand) ofAddress(c *cobra.Command, cl *admin.Client) error {
	t := l.tool
	q := api.AddressListenersQuery{Address: l.address, Namespace: api.AllNamespaces}
	if c.Flags().Changed("namespace") {
		q.Namespace = t.Namespace
	}
	list, err := cl.All(c.Context(), endpoint.ListListened, q)
	if err != nil {
		return err
	}
	group := namedGroup(t)
	list.Items = slices.DeleteFunc(list.Items, func(x api.ConfigListener) bool {
		return l.pending && x.State == api.ListenerCurrent || group != "" && x.Group != group
	})
	list.Total = len(list.Items)
	if list.Total+len(list.Missing) == 0 && !t.Structured() {
		who := "client"
		if l.pending {
			who = "pending client"
		}
		cli.Printf(c.ErrOrStderr(), "note: no %s at %s listens to a configuration whose listeners you may see in %s\n",
			who, l.address, cli.ScopeText(q.Namespace, group))
	}
	err = t.Print(c.OutOrStdout(), list, func(w io.Writer) { l.table().Write(w, t.Wide(), list.Items) })
	return cmp.Or(err, listenersUnknown(list.Missing, nil, nil))
}

func (l *listenersCommand) table() cli.Table[api.ConfigListener] {
	byAddress, digits := l.address != "", 8
	if l.tool.Wide() {
		digits = 32
	}
	return cli.Table[api.ConfigListener]{
		{Header: "ADDRESS", Omit: byAddress, Cell: func(x api.ConfigListener) any { return x.Address }},
		{Header: "NAMESPACE", Omit: !byAddress, Cell: func(x api.ConfigListener) any { return x.Namespace }},
		{Header: "GROUP", Omit: !byAddress, Cell: func(x api.ConfigListener) any { return x.Group }},
		{Header: "DATAID", Omit: !byAddress, Cell: func(x api.ConfigListener) any { return x.DataID }},
		{Header: "NODE", Cell: func(x api.ConfigListener) any { return x.Node }},
		{Header: "PROTOCOL", Cell: func(x api.ConfigListener) any { return x.Transport }},
		{Header: "SDK", Cell: func(x api.ConfigListener) any { return cmp.Or(x.Agent, "-") }},
		{Header: "LABELS", Cell: func(x api.ConfigListener) any { return listenerLabels(&x) }},
		{Header: "RELEASE", Cell: func(x api.ConfigListener) any { return cmp.Or(x.Release, "-") }},
		{Header: "VERSION", Cell: func(x api.ConfigListener) any { return numberCell(x.Number) }},
		{Header: "MD5", Cell: func(x api.ConfigListener) any { return cmp.Or(x.MD5[:min(len(x.MD5), digits)], "-") }},
		{Header: "STATE", Cell: func(x api.ConfigListener) any { return x.State }},
		{Header: "WANTED", Wide: true, Cell: func(x api.ConfigListener) any { return numberCell(x.WantedNumber) }},
		{Header: "APP", Wide: true, Cell: func(x api.ConfigListener) any { return cmp.Or(x.App, "-") }},
		{Header: "CLIENT", Wide: true, Cell: func(x api.ConfigListener) any { return cmp.Or(x.Client, "-") }},
	}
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
