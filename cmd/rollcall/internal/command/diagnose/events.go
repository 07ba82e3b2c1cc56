package diagnose

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// eventOptions are the options of the command events.
type eventOptions struct {
	since, until, actor string
	dataID              string
	kinds               []string
	limit               int
	follow              bool
}

// Events returns the command events.
func Events(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var o eventOptions
	var q api.EventQuery
	c := t.Top(cli.Spec{
		Name:     "events",
		Lists:    true,
		Args:     []cli.Arg{t.ServiceArg().Optional(), t.AddressArg().Named("IP[:PORT]").Optional()},
		Short:    "Show what has happened to instances, services, configurations and nodes, and why",
		Keywords: []string{"log", "logs"},
		Reads:    true,
		Long: "Show what has happened to instances, services, configurations and nodes, and why, oldest first.\n" +
			"Without a service or a configuration it shows all namespaces, unless one is chosen.\n\n" +
			"Kinds: " + strings.Join(eventKinds(), ", "),
		Example: `  rollcall events orders --since 15m
  rollcall events 10.0.0.7:8080
  rollcall events --kind expired,connection-lost --watch
  rollcall events --data-id shop.yaml`,
		Options: cli.Output | cli.Scope,
		Check: func(c *cobra.Command, args []string) (err error) {
			if o.follow && o.since == "" && !c.Flags().Changed("limit") {
				o.limit = 20
			}
			q, err = eventQuery(t, c, args, o)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			list, err := cl.AllEvents(c.Context(), q, o.limit)
			if err != nil {
				return err
			}
			if o.follow {
				return followEvents(t, c, cl, q, list)
			}
			return printEvents(t, c, cl, q, list)
		},
	})
	f := c.Flags()
	f.StringVar(&o.since, "since", "", "only events since then: an age such as 15m or 2d, or a time such as 2026-01-31T10:00:00Z")
	f.StringVar(&o.until, "until", "", "only events until then; written like --since")
	f.StringSliceVar(&o.kinds, "kind", nil, "only these kinds, separated by commas")
	f.StringVar(&o.actor, "actor", "", "only events by this user, address, client or node")
	f.StringVar(&o.dataID, "data-id", "", "only events of this configuration in --namespace and --group, or with '*' of all configurations")
	f.IntVar(&o.limit, "limit", 0, "only so many of the newest events; 0: all, or 20 with --watch and without --since")
	f.BoolVarP(&o.follow, "watch", "w", false, "go on printing new events, until interrupted")
	t.AllNamespacesFlag(c)
	cli.CompleteFlag(c, "kind", cli.Words(eventKinds()...))
	return c
}

func eventKinds() []string {
	return cli.NamesOf(api.EventKinds(), func(k api.EventKind) string { return string(k) })
}

// eventQuery reads the arguments and options.
func eventQuery(t *cli.Tool, c *cobra.Command, args []string, o eventOptions) (q api.EventQuery, err error) {
	q = api.EventQuery{Kind: strings.Join(o.kinds, ","), Actor: o.actor, DataID: o.dataID}
	switch {
	case o.limit < 0:
		return q, cli.Usagef("limit is %d: it must be 0 or more", o.limit)
	case o.follow && o.until != "":
		return q, cli.Usagef("--watch has no end: leave out --until")
	case o.dataID != "" && len(args) > 0:
		return q, cli.Usagef("a configuration has no service and no address: leave out %s or --data-id", args[0])
	}
	for _, kind := range o.kinds {
		if !slices.Contains(eventKinds(), strings.TrimSpace(kind)) {
			return q, cli.Usagef("kind is %q: it must be one of %s", kind, strings.Join(eventKinds(), ", "))
		}
	}
	if q.Since, err = parseMoment("since", o.since); err != nil {
		return q, err
	}
	if q.Until, err = parseMoment("until", o.until); err != nil {
		return q, err
	}
	if n := len(args) - 1; n == 1 || n == 0 && isIPAddress(args[0]) {
		q.Address, args = args[n], args[:n]
	}
	if len(args) == 1 {
		svc, err := t.Service(args[0])
		q.ServiceName = api.ServiceNameOf(svc)
		return q, cmp.Or(err, t.RefuseAllNamespaces(args[0]))
	}
	oneConfig := o.dataID != "" && o.dataID != api.AllConfigs
	if oneConfig && t.AllNamespaces {
		return q, t.RefuseAllNamespaces(o.dataID)
	}
	if t.NamesNamespace() || oneConfig {
		q.Namespace = t.Namespace
	}
	if c.Flags().Changed("group") || oneConfig {
		q.Group = t.Group
	}
	return q, nil
}

// isIPAddress reports whether a text is ip or ip:port. A host name may be the name of a service.
func isIPAddress(text string) bool {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	_, err := netip.ParseAddr(naming.WithoutBrackets(text))
	return err == nil
}

// parseMoment reads an age or a time. An empty text gives the zero time.
func parseMoment(option, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	word := strings.ToLower(strings.TrimSpace(text))
	d, err := input.ParseDuration(word)
	if err == nil && (d == 0 || d > 0 && !input.PlainNumber.MatchString(word)) { // that may be a Unix time
		return time.Now().Add(-d), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateTime, time.DateOnly} {
		if at, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return at, nil
		}
	}
	return time.Time{}, cli.Usagef("%s is %q: it must be an age such as 15m or 2d, or a time such as 2026-01-31T10:00:00Z", option, text)
}

func printEvents(t *cli.Tool, c *cobra.Command, cl *admin.Client, q api.EventQuery, list api.Events) error {
	if len(list.Items) == 0 {
		if err := knownToEvents(c, cl, q); err != nil {
			return err
		}
	}
	warnOfMissingEvents(c, list.Missing)
	if len(list.Items) == 0 && !t.Structured() {
		cli.Printf(c.ErrOrStderr(), "no such events in %s; events are stored since %s\n",
			cli.ScopeText(cmp.Or(q.Namespace, api.AllNamespaces), q.Group), list.Since.Local().Format(time.DateTime))
		if list.Partial {
			cli.NotePartial(c)
		}
		return nil
	}
	ids := cli.NamesOf(list.Items, func(e api.Event) string { return e.ID })
	return t.PrintList(c, list, ids, func(w io.Writer) { eventTable(t).Write(w, t.Wide(), reversed(list.Items)) })
}

// knownToEvents returns an error if the query names a service that does not exist and has no events at all.
func knownToEvents(c *cobra.Command, cl *admin.Client, q api.EventQuery) error {
	if q.Service == "" {
		return nil
	}
	if all, err := cl.AllEvents(c.Context(), api.EventQuery{ServiceName: q.ServiceName}, 1); err != nil || len(all.Items) > 0 {
		return err
	}
	_, err := cl.FindInstances(c.Context(), api.InstanceFilter{ServiceName: q.ServiceName})
	if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.Code == api.CodeNotFound {
		config := api.EventQuery{ServiceName: api.ServiceName{Namespace: q.Namespace, Group: q.Group}, DataID: q.Service}
		if all, _ := cl.AllEvents(c.Context(), config, 1); len(all.Items) > 0 { // without an answer there is no hint
			const text = "%s is a configuration, not a service: use rollcall events --data-id %[1]s -n %s --group %s"
			return cli.Reword(err, fmt.Errorf(text, q.Service, q.Namespace, q.Group))
		}
		return err
	}
	return nil
}

func warnOfMissingEvents(c *cobra.Command, nodes []string) {
	cli.WarnOfMissing(c, nodes, "events that no other node has recorded are missing")
}

func eventTable(t *cli.Tool) cli.Table[api.Event] {
	layout := time.DateTime
	if t.Wide() {
		layout += ".000"
	}
	return cli.Table[api.Event]{
		{Header: "TIME", Cell: func(e api.Event) any { return e.Time.Local().Format(layout) }},
		{Header: "KIND", Cell: func(e api.Event) any { return e.Kind }},
		{Header: "NAMESPACE", Omit: !t.AllNamespaces, Cell: func(e api.Event) any { return cmp.Or(e.Namespace, "-") }},
		{Header: "SERVICE", Cell: func(e api.Event) any { return eventService(t, &e) }},
		{Header: "ADDRESS", Cell: func(e api.Event) any {
			if n := strings.LastIndexByte(e.Address, ':'); n >= 0 {
				return net.JoinHostPort(naming.WithoutBrackets(e.Address[:n]), e.Address[n+1:])
			}
			return "-"
		}},
		{Header: "ACTOR", Cell: func(e api.Event) any { return cmp.Or(e.Actor, "-") }},
		{Header: "CLUSTER", Wide: true, Cell: func(e api.Event) any { return cmp.Or(e.Cluster, "-") }},
		{Header: "NODE", Wide: true, Cell: func(e api.Event) any { return e.Node }},
		{Header: "DETAILS", Cell: func(e api.Event) any { return eventDetails(&e) }},
	}
}

// eventService returns the name of an event's service or configuration, with the namespace and the group unless they are the chosen ones.
func eventService(t *cli.Tool, e *api.Event) string {
	name := cmp.Or(e.Service, e.DataID)
	if name == "" {
		return "-"
	}
	if e.Group != t.Group {
		name = e.Group + naming.Separator + name
	}
	if e.Namespace != t.Namespace && !t.AllNamespaces {
		name = e.Namespace + "/" + name
	}
	return name
}

func eventDetails(e *api.Event) string {
	parts := []string{e.Text}
	if e.Cause != string(e.Kind) {
		parts = []string{e.Cause, e.Text}
	}
	if e.DataID != "" {
		parts = append(versionDetails(e), e.Text)
	}
	if e.Old+e.New != "" {
		parts = append(parts, cmp.Or(e.Old, "unset")+" -> "+cmp.Or(e.New, "unset"))
	}
	if !e.LastHeartbeat.IsZero() {
		parts = append(parts, "the last was at "+e.LastHeartbeat.Local().Format(time.TimeOnly))
	}
	if e.Count > 1 {
		parts = append(parts, fmt.Sprintf("%d times since %s", e.Count, e.First.Local().Format(time.TimeOnly)))
	}
	if e.Late {
		parts = append(parts, "it happened earlier")
	}
	return cmp.Or(strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; "), "-")
}

// versionDetails describes the version of a configuration.
func versionDetails(e *api.Event) []string {
	parts := []string{fmt.Sprint("version ", e.Version), e.Release}
	if e.Origin != 0 {
		parts[0] += fmt.Sprint(" from ", e.Origin)
	}
	if e.Broken {
		parts = append(parts, "syntax error")
	}
	return parts
}
