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
	"rollcall/internal/text/hint"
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
		Short: "Take instances out of traffic, and wait until no caller uses them",
		Long: `Take instances out of all lists, and wait until their processes are safe to stop: every caller has acknowledged
the new list, and its caches have expired. For Java callers that takes 40s. A caller that was lost is waited for
until it returns, for up to 3m.

Without SERVICE it drains all services of the process, also at its other ports, in all namespaces unless --namespace,
ROLLCALL_NAMESPACE or the context selects one. Without PORT it drains all ports.

A drain ends with undrain, a deregistration, or a restart of the process. With --for it ends at that time at the latest.

An instance stays in traffic if its callers would have no working one left, or would get failing ones through the
protection threshold. --force drains it anyway, and does not wait for lost callers.

A copy that rollcall link has made cannot be drained here: drain or disable the instance where it is registered.

The exit status is 0 if the processes are safe to stop, 1 if a caller may still have an instance or a copy was left out,
and 4 if waiting does not help, as when the process serves another service. What was drained stays drained.`,
		Example: `  rollcall instance drain 10.0.0.7:8080
  rollcall instance drain orders 10.0.0.7:8080 --for 1h --reason "heap dump"
  rollcall instance drain orders --selector zone=b --dry-run`,
		Check: func(c *cobra.Command, args []string) (err error) {
			err = errors.Join(naming.CheckReason(q.Reason), checkDrainTime("wait", *wait), checkDrainTime("settle", settle),
				cli.CheckWaitUnit(c, args))
			if err != nil {
				return cli.Usage(err)
			}
			if c.Flags().Changed("settle") {
				q.Settle = settle.String()
			}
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
			result, err := newWaiter(t, c, cl).drain(q)
			if err != nil {
				return drainError(c, args, err)
			}
			waited := !result.DryRun && (*wait > 0 || settle > 0)
			write := func(w io.Writer) { writeDrain(w, result, waited) }
			if err := t.PrintList(c, result, drainedAddresses(result.DrainChange), write); err != nil {
				return err
			}
			warnOfLeftOut(c.ErrOrStderr(), result.DrainChange)
			return drainOutcome(result, waited)
		},
	})
	selector.SelectFlags(c)
	wait = cli.DefaultWaitFlag(c, api.DefaultDrainWait, "the callers have the new list, plus their caches")
	c.Flags().DurationVar(&lasts, "for", 0, "keep the drain for this time, also while the instance is absent")
	c.Flags().DurationVar(&settle, "settle", 0,
		"allow this time for the caches of callers, instead of the time that the nodes assume")
	c.Flags().BoolVar(&q.Force, "force", false, "also drain instances that callers need, and do not wait for lost callers")
	c.Flags().StringVar(&q.Reason, "reason", "", "why the instances are drained; lists and events show it")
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
	if connectionEnded(err) {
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

func printDrainChange(w io.Writer, verb string, change api.DrainChange) {
	if change.DryRun {
		verb = "would " + verb
	} else {
		verb += "ed"
	}
	for _, i := range change.Items {
		switch name := hint.ServiceText(i.ServiceKey()) + " " + i.Address; {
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

func writeDrain(w io.Writer, r api.DrainResult, waited bool) {
	printDrainChange(w, "drain", r.DrainChange)
	for _, i := range r.Copies {
		cli.Printf(w, "left out %s %s: it is a copy from %s\n", hint.ServiceText(i.ServiceKey()), i.Address, cmp.Or(i.CopiedFrom, "another registry"))
	}
	why := "it is the last working instance that a caller uses"
	if r.Has(api.ObstacleThreshold) {
		why = "its callers need it"
	}
	for _, i := range r.Last {
		cli.Printf(w, "left out %s %s: %s\n", hint.ServiceText(i.ServiceKey()), i.Address, why)
	}
	nothingDrained := r.Instances == 0 && !r.Redacted
	if !waited || nothingDrained {
		return
	}
	if len(r.OtherPorts) > 0 {
		cli.Printf(w, "not drained, because other clients have registered them: %s\n", firstOf(r.OtherPorts))
	}
	writeSubscribers(w, r)
	switch {
	case r.SafeToStop:
		cli.Printf(w, "safe to stop\n")
	case r.Allows():
		cli.Printf(w, "accepted by --force: %s\n", cli.ObstacleText(r.Obstacles))
	default:
		cli.Printf(w, "do not stop yet: %s\n", cli.ObstacleText(r.Obstacles))
	}
	if len(r.Pending) > 0 {
		cli.Printf(w, "\n")
		pendingTable().Write(w, false, r.Pending)
	}
}

func writeSubscribers(w io.Writer, r api.DrainResult) {
	line := "not complete"
	if r.Complete {
		line = "complete after " + (time.Duration(r.TookMs) * time.Millisecond).String()
	}
	known := ""
	if len(r.SilentNodes) > 0 {
		known = " at the nodes that answered"
	}
	link := ":"
	if !r.Complete && r.Holding == 0 {
		link = ", although"
	}
	if !r.Redacted {
		total := r.Acknowledged + r.Holding
		line += fmt.Sprintf("%s %d of %d subscribers%s have acknowledged", link, r.Acknowledged, total, known)
	}
	cli.Printf(w, "%s\n", line)
}

// firstOf lists the first of some addresses.
func firstOf(addresses []string) string {
	const shown = 5
	if more := len(addresses) - shown; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(addresses[:shown], ", "), more)
	}
	return strings.Join(addresses, ", ")
}

func pendingTable() cli.Table[api.Subscriber] {
	return cli.Table[api.Subscriber]{
		{Header: "PENDING", Cell: func(s api.Subscriber) any { return s.IP }},
		{Header: "APP", Cell: func(s api.Subscriber) any { return cmp.Or(s.App, "-") }},
		{Header: "SERVICE", Cell: func(s api.Subscriber) any { return hint.ServiceText(s.ServiceKey()) }},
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
				last += ", disconnected, pending for " + cli.Remaining(s.LostMs)
			case s.Denied:
				last += ", denied"
			case s.Failing:
				last += ", failing"
			}
			return last
		}},
	}
}

// warnOfLeftOut shows the instances at an address that a request has not selected.
func warnOfLeftOut(w io.Writer, change api.DrainChange) {
	if change.LeftOut {
		cli.Printf(w, "warning: the address also has instances in services that you may not change; they were left out\n")
	}
	for _, id := range change.OtherNamespaces {
		cli.Printf(w, "warning: left out namespace %s, where the address also has instances; repeat the command with -n %[1]s\n", id)
	}
}

// drainOutcome returns an error unless the processes are safe to stop. Without a wait, it is enough that all selected
// instances are drained.
func drainOutcome(r api.DrainResult, waited bool) error {
	obstacles := slices.DeleteFunc(slices.Clone(r.Obstacles), func(o api.Obstacle) bool { return o.Accepted })
	keptInTraffic := r.Has(api.ObstacleLastInstance) || r.Has(api.ObstacleThreshold)
	leftCopies := r.Has(api.ObstacleCopies)
	switch {
	case keptInTraffic: // it is the first obstacle
		return fmt.Errorf("%w: %s; %s", cli.ErrUnsafe, cli.ObstacleText(obstacles[:1]), obstacles[0].Fix)
	case leftCopies:
		return fmt.Errorf("%s; %s", cli.ObstacleText(obstacles[:1]), obstacles[0].Fix)
	case !waited || r.Allows():
		return nil
	case r.Waits():
		return fmt.Errorf("drained, but callers may still send requests: %s; %s", cli.ObstacleText(obstacles),
			obstacles[0].Fix)
	}
	return fmt.Errorf("drained, but %w: %s; %s", cli.ErrUnsafe, cli.ObstacleText(obstacles), obstacles[0].Fix)
}
