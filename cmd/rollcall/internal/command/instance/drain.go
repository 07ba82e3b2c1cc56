package instance

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

func newDrain(t *cli.Tool) *cobra.Command {
	var q api.DrainQuery
	var lasts, settle time.Duration
	var wait *time.Duration
	c := t.Command(cli.Spec{
		Name:  "drain",
		Args:  drainArgs(t),
		Short: "Take instances out of traffic, and wait until no caller has them",
		Long: `Take instances out of all lists, and wait until every subscriber has acknowledged that.

Without SERVICE it drains all services of the address, in all namespaces unless --namespace, ROLLCALL_NAMESPACE
or the context selects one. Without PORT it drains all ports.

A drain ends with undrain, a deregistration, or a registration with a new value of the metadata rollcall.start.
With --for it otherwise lasts until that time. Without --for it also ends when the instance returns after an
absence of 10s or more; a process without rollcall.start that restarts faster stays drained.

A copy that rollcall link has made cannot be drained here: drain or disable the instance where it is registered.
The other selected instances are drained, and the exit status is 1. If a link subscribes to the service, the drain
waits until its copy has left the other registry. The callers there are not asked; --settle gives them time.

The exit status is also 1 if a subscriber may still have an instance; the instances are drained then too.`,
		Example: `  rollcall instance drain orders 10.0.0.7:8080 --for 1h --reason "heap dump"
  rollcall instance drain "$POD_IP" --wait 20s --settle 2s
  rollcall instance drain orders --selector zone=b --dry-run`,
		Check: func(c *cobra.Command, args []string) (err error) {
			if !c.Flags().Changed("wait") {
				*wait = api.DefaultDrainWait
			}
			err = errors.Join(naming.CheckReason(q.Reason), checkDrainTime("wait", *wait), checkDrainTime("settle", settle),
				cli.CheckWaitUnit(c, args))
			if err != nil {
				return cli.Usage(err)
			}
			q.Wait, q.Settle = wait.String(), settle.String()
			if c.Flags().Changed("for") {
				q.For = lasts.String()
				if lasts < time.Second {
					return cli.Usagef("for is %s: it must be at least 1s; leave it out for a drain without an end time", lasts)
				}
			}
			q.DrainTarget, err = drainTarget(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			result, err := cl.DrainInstances(c.Context(), q)
			if err != nil {
				return drainError(c, args, err)
			}
			if err := t.PrintList(c, result, drainedAddresses(result.DrainChange), func(w io.Writer) { writeDrain(w, result) }); err != nil {
				return err
			}
			warnOfDrain(c.ErrOrStderr(), result)
			if result.Complete || (result.DryRun || *wait == 0) && len(result.Copies) == 0 {
				return nil
			}
			return incompleteDrain(result)
		},
	})
	selector.SelectFlags(c)
	wait = cli.WaitFlag(c, api.DefaultDrainWait)
	c.Flags().Lookup("wait").Usage = "wait for subscribers at most this long, up to 5m (default 10s); --wait=0 returns at once"
	c.Flags().DurationVar(&lasts, "for", 0, "keep the drain for this time, also while the instance is absent")
	c.Flags().DurationVar(&settle, "settle", 0, "wait this much longer, for polling clients and load balancers with a cache")
	c.Flags().StringVar(&q.Reason, "reason", "", "why the instances are drained; lists and events show it")
	return c
}

func newUndrain(t *cli.Tool) *cobra.Command {
	var target api.DrainTarget
	c := t.Command(cli.Spec{
		Name:  "undrain",
		Args:  drainArgs(t),
		Short: "Put drained instances back into traffic",
		Example: `  rollcall instance undrain orders 10.0.0.7:8080
  rollcall instance undrain 10.0.0.7`,
		Check: func(c *cobra.Command, args []string) (err error) {
			target, err = drainTarget(t, c, args)
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			change, err := cl.UndrainInstances(c.Context(), target)
			if err != nil {
				return drainError(c, args, err)
			}
			defer warnOfDrain(c.ErrOrStderr(), api.DrainResult{DrainChange: change})
			return t.PrintList(c, change, drainedAddresses(change), func(w io.Writer) {
				printDrainChange(w, "undrain", change)
				if change.Instances == 0 && !change.Redacted {
					cli.Printf(w, "none of these instances is drained\n")
				}
			})
		},
	})
	selector.SelectFlags(c)
	return c
}

func drainArgs(t *cli.Tool) []cli.Arg {
	return []cli.Arg{t.ServiceArg().Optional(), t.AddressArg().Named("IP[:PORT]").Repeated()}
}

func checkDrainTime(flag string, d time.Duration) error {
	if d < 0 || d > api.MaxDrainWait {
		return fmt.Errorf("%s is %s: it must be from 0 to %s", flag, d, cli.ShortDuration(api.MaxDrainWait))
	}
	return nil
}

// drainTarget reads [SERVICE] IP[:PORT]... and the flags of [selector.SelectFlags]. The first argument is a service
// unless it is an IP address, or nothing else names an instance.
func drainTarget(t *cli.Tool, c *cobra.Command, args []string) (api.DrainTarget, error) {
	first, _ := selection.ParseAddress(args[0]) // a service need not be an address
	_, noIP := netip.ParseAddr(first.IP)
	allServices := noIP == nil || len(args) == 1 && !c.Flags().Changed("selector")
	if allServices {
		args = append([]string{"any"}, args...)
	}
	s, err := selector.Selection(t, c, args)
	if allServices {
		s.Filter.Service = ""
		if !t.NamesNamespace() {
			s.Filter.Namespace = ""
		}
		if !c.Flags().Changed("group") && t.Group == naming.DefaultGroup {
			s.Filter.Group = ""
		}
	}
	return api.DrainTarget{InstanceFilter: s.Filter, DryRun: s.DryRun}, err
}

// drainError explains a lost connection, and the error for a service without an address.
func drainError(c *cobra.Command, args []string, err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the node closed the connection before it answered, so the outcome is unknown: repeat the command")
	}
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeNotFound && len(args) == 1 && !c.Flags().Changed("selector") {
		if _, noIP := netip.ParseAddr(args[0]); noIP != nil && !strings.Contains(args[0], ":") {
			return cli.Usagef("no instance has the host name %s: if it is a service, add IP:PORT or --selector\nusage: %s", args[0], c.UseLine())
		}
	}
	return err
}

func drainedAddresses(change api.DrainChange) []string {
	return cli.NamesOf(change.Items, func(i api.InstanceName) string { return i.Address })
}

// drainedServiceText names a service with its group and namespace, unless they are the default ones.
func drainedServiceText(s api.ServiceName) string {
	text := s.Service
	if s.Group != naming.DefaultGroup {
		text = s.Group + "@@" + text
	}
	if s.Namespace != naming.DefaultNamespace {
		text += " (namespace " + s.Namespace + ")"
	}
	return text
}

func printDrainChange(w io.Writer, verb string, change api.DrainChange) {
	if change.DryRun {
		verb = "would " + verb
	} else {
		verb += "ed"
	}
	for _, i := range change.Items {
		switch name := drainedServiceText(i.ServiceName) + " " + i.Address; {
		case i.Gone:
			cli.Printf(w, "already gone: %s\n", name)
		case i.Disabled:
			cli.Printf(w, "%s %s, but it stays disabled by an override or by its client: see rollcall instance get\n", verb, name)
		default:
			cli.Printf(w, "%s %s\n", verb, name)
		}
	}
	if change.Redacted {
		cli.Printf(w, "instances and subscribers of services that you may not read are not shown\n")
	}
}

func writeDrain(w io.Writer, r api.DrainResult) {
	printDrainChange(w, "drain", r.DrainChange)
	for _, i := range r.Copies {
		cli.Printf(w, "left out %s %s: it is a copy from %s\n",
			drainedServiceText(i.ServiceName), i.Address, cmp.Or(i.CopiedFrom, "another registry"))
	}
	switch {
	case r.DryRun:
		return
	case r.Complete && r.Redacted:
		cli.Printf(w, "complete after %s\n", (time.Duration(r.TookMs) * time.Millisecond).String())
	case r.Complete:
		cli.Printf(w, "complete after %s: ", (time.Duration(r.TookMs) * time.Millisecond).String())
	default:
		causes, _ := drainObstacles(r)
		cli.Printf(w, "not complete: %s\n", causes)
	}
	known := ""
	if len(r.SilentNodes) > 0 {
		known = " at the nodes that answered"
	}
	if !r.Redacted {
		cli.Printf(w, "%d of %d subscribers%s have acknowledged\n", r.Acknowledged, r.Acknowledged+r.Holding, known)
	}
	if r.Complete && r.ViaLink {
		cli.Printf(w, "callers at the other side of a link were not asked; --settle gives them time\n")
	}
	if len(r.Pending) > 0 {
		cli.Printf(w, "\n")
		pendingTable().Write(w, false, r.Pending)
	}
}

func pendingTable() cli.Table[api.Subscriber] {
	return cli.Table[api.Subscriber]{
		{Header: "PENDING", Cell: func(s api.Subscriber) any { return s.IP }},
		{Header: "SERVICE", Cell: func(s api.Subscriber) any { return drainedServiceText(s.ServiceName) }},
		{Header: "CLIENT", Cell: func(s api.Subscriber) any { return s.Client }},
		{Header: "NODE", Cell: func(s api.Subscriber) any { return s.Node }},
		{Header: "AGENT", Cell: func(s api.Subscriber) any { return s.Agent }},
		{Header: "LAST ACK", Cell: func(s api.Subscriber) any {
			last := "never"
			if !s.LastAck.IsZero() {
				last = cli.Age(time.Since(s.LastAck)) + " ago"
			}
			switch {
			case s.Disconnected:
				last += ", disconnected"
			case s.Denied:
				last += ", denied"
			}
			return last
		}},
	}
}

// warnOfDrain shows the traffic that a complete drain does not stop.
func warnOfDrain(w io.Writer, r api.DrainResult) {
	if r.LeftOut {
		cli.Printf(w, "warning: the address also has instances in services that you may not change; they were left out\n")
	}
	for _, id := range r.OtherNamespaces {
		cli.Printf(w, "warning: left out namespace %s, where the address also has instances; repeat the command with -n %[1]s\n", id)
	}
	for _, s := range r.Emptied {
		cli.Printf(w, "warning: this leaves %s without an instance in traffic; %s\n", drainedServiceText(s), cli.EmptyListRisk)
	}
	if left := time.Until(r.NextPoll); r.Polling > 0 && left > 0 {
		cli.Printf(w, "warning: polling clients (%d) may keep their list for another %s; --settle waits for them\n",
			r.Polling, (left.Truncate(time.Second) + time.Second).String())
	}
}

const drainAtOrigin = "drain or disable those instances where they are registered"

func incompleteDrain(h api.DrainResult) error {
	if h.DryRun {
		return fmt.Errorf("copies cannot be drained here (%d); %s", len(h.Copies), drainAtOrigin)
	}
	causes, advice := drainObstacles(h)
	return fmt.Errorf("drained, but callers may still send requests: %s; %s", causes, advice)
}

// drainObstacles returns the reasons why a drain is not complete, and the next step for the first of them.
func drainObstacles(h api.DrainResult) (causes, advice string) {
	const repeat = "repeat the command to wait again"
	var all []string
	note := func(applies bool, cause, step string) {
		if applies {
			all, advice = append(all, cause), cmp.Or(advice, step)
		}
	}
	disconnected, denied := 0, 0
	var links []string
	for _, s := range h.Pending {
		switch {
		case s.Disconnected:
			disconnected++
		case s.Denied:
			denied++
		case s.App == copies.App:
			links = append(links, s.IP)
		}
	}
	note(len(h.Copies) > 0, fmt.Sprintf("copies from another registry were left out (%d)", len(h.Copies)), drainAtOrigin)
	note(len(h.SilentNodes) > 0, "no answer from node "+strings.Join(h.SilentNodes, ", ")+", so its subscribers are unknown",
		"start or remove a node that is down: see rollcall node list")
	for _, n := range h.UnknownNodes {
		note(true, n.Text, "")
	}
	note(len(h.PushOffNodes) > 0, "the switch pushEnabled is off at node "+strings.Join(h.PushOffNodes, ", "),
		"turn it on with rollcall switch set pushEnabled true, and repeat the command")
	note(len(h.ListingNodes) > 0, "still listed by node "+strings.Join(h.ListingNodes, ", "), repeat)
	note(disconnected > 0, fmt.Sprintf("subscribers lost their connection before they acknowledged (%d)", disconnected),
		"check that those clients have stopped or reconnected, because a repeated drain does not count them")
	note(denied > 0, fmt.Sprintf("subscribers may not read the service, so they get no new list (%d)", denied),
		"give them the permission, or stop them: see rollcall auth report")
	slow := h.Holding - disconnected - denied - len(links)
	slices.Sort(links)
	note(len(links) > 0, "the link at "+strings.Join(slices.Compact(links), ", ")+" may still have a copy at its other registry",
		"see the output of that link, or wait for its --hold, and repeat the command")
	note(slow > 0 && len(h.PushOffNodes) == 0, fmt.Sprintf("subscribers have not acknowledged (%d)", slow), repeat)
	note(len(all) == 0 && h.Redacted, "subscribers have not acknowledged", repeat)
	note(len(all) == 0, "the node shut down during the wait", repeat)
	return strings.Join(all, "; "), cmp.Or(advice, repeat)
}
