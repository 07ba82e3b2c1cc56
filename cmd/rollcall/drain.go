package main

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/selection"
	"rollcall/naming"
)

func (t *tool) newInstanceDrain() *cobra.Command {
	var q api.DrainQuery
	var lasts, settle time.Duration
	c := &cobra.Command{
		Use:   "drain [SERVICE] IP[:PORT]...",
		Short: "Take instances out of traffic, and wait until no caller has them",
		Long: `Take instances out of all lists, and wait until every subscriber has acknowledged that.

Without SERVICE it drains all services of the address, in all namespaces unless --namespace is given.
Without PORT it drains all ports. A drain ends when the process starts again, after --for, or with undrain.
The exit status is 1 if a subscriber may still have an instance; the instances are drained then too.`,
		Example: `  rollcall instance drain orders 10.0.0.7:8080 --for 1h --reason "heap dump"
  rollcall instance drain "$POD_IP" --wait 20s --settle 2s
  rollcall instance drain orders --selector zone=b --dry-run`,
		Args: cobra.MinimumNArgs(1), ValidArgsFunction: t.completeAddresses,
	}
	selectFlags(c)
	wait := waitFlag(c, api.DefaultDrainWait)
	c.Flags().Lookup("wait").Usage = "wait for subscribers at most this long, up to 5m (default 10s); --wait=0 returns at once"
	c.Flags().DurationVar(&lasts, "for", 0, "end the drain after this time at the latest")
	c.Flags().DurationVar(&settle, "settle", 0, "wait this much longer, for polling clients and load balancers with a cache")
	c.Flags().StringVar(&q.Reason, "reason", "", "why the instances are drained; lists and events show it")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if !c.Flags().Changed("wait") {
			*wait = api.DefaultDrainWait
		}
		if err := errors.Join(naming.CheckReason(q.Reason), checkDrainTime("wait", *wait), checkDrainTime("settle", settle)); err != nil {
			return usageError{err}
		}
		q.Wait, q.Settle = wait.String(), settle.String()
		if c.Flags().Changed("for") {
			if q.For = lasts.String(); lasts < time.Second {
				return usagef("for is %s: it must be at least 1s; leave it out for a drain without an end time", lasts)
			}
		}
		var cl *client.Admin
		if cl, q.DrainTarget, err = t.drainTarget(c, args); err != nil {
			return err
		}
		result, err := cl.DrainInstances(c.Context(), q)
		if err != nil {
			return withoutDrains(err)
		}
		if err := t.printList(c, result, drainedAddresses(result.DrainChange), func(w io.Writer) { drainTable(w, result) }); err != nil {
			return err
		}
		warnOfDrain(c.ErrOrStderr(), result)
		if result.Complete || result.DryRun || *wait == 0 {
			return nil
		}
		return incompleteDrain(result.Holders)
	}
	t.readFlags(c)
	t.scopeFlags(c)
	return c
}

func (t *tool) newInstanceUndrain() *cobra.Command {
	c := &cobra.Command{
		Use:   "undrain [SERVICE] IP[:PORT]...",
		Short: "Put drained instances back into traffic",
		Example: `  rollcall instance undrain orders 10.0.0.7:8080
  rollcall instance undrain 10.0.0.7`,
		Args: cobra.MinimumNArgs(1), ValidArgsFunction: t.completeAddresses,
		RunE: func(c *cobra.Command, args []string) error {
			cl, target, err := t.drainTarget(c, args)
			if err != nil {
				return err
			}
			change, err := cl.UndrainInstances(c.Context(), target)
			if err != nil {
				return withoutDrains(err)
			}
			defer warnOfDrain(c.ErrOrStderr(), api.DrainResult{DrainChange: change})
			return t.printList(c, change, drainedAddresses(change), func(w io.Writer) {
				if printDrainChange(w, "undrain", change); change.Instances == 0 {
					printf(w, "none of these instances is drained\n")
				}
			})
		},
	}
	selectFlags(c)
	t.readFlags(c)
	t.scopeFlags(c)
	return c
}

func checkDrainTime(flag string, d time.Duration) error {
	if d < 0 || d > api.MaxDrainWait {
		return fmt.Errorf("%s is %s: it must be from 0 to %s", flag, d, shortDuration(api.MaxDrainWait))
	}
	return nil
}

// drainTarget reads [SERVICE] IP[:PORT]... and the options of [selectFlags]. The first argument is a service
// unless it is an IP address, or nothing else names an instance.
func (t *tool) drainTarget(c *cobra.Command, args []string) (*client.Admin, api.DrainTarget, error) {
	first, _ := selection.ParseAddress(args[0]) // a service need not be an address
	_, noIP := netip.ParseAddr(first.IP)
	allServices := noIP == nil || len(args) == 1 && !c.Flags().Changed("selector")
	if allServices {
		args = append([]string{"any"}, args...)
	}
	s, err := t.selection(c, args)
	if allServices {
		s.filter.Service = ""
		if !c.Flags().Changed("namespace") && t.namespace == naming.DefaultNamespace {
			s.filter.Namespace = ""
		}
		if !c.Flags().Changed("group") && t.group == naming.DefaultGroup {
			s.filter.Group = ""
		}
	}
	return s.client, api.DrainTarget{InstanceFilter: s.filter, DryRun: s.dryRun}, err
}

// withoutDrains explains the error of a server that has no drains.
func withoutDrains(err error) error {
	if client.LacksRoute(err) {
		return fmt.Errorf("this server cannot drain instances: upgrade it, or disable the instance with PUT /nacos/v1/ns/instance?enabled=false: %w", err)
	}
	return err
}

func drainedAddresses(change api.DrainChange) []string {
	return namesOf(change.Items, func(i api.InstanceName) string { return i.Address })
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
		printf(w, "%s %s %s\n", verb, drainedServiceText(i.ServiceName), i.Address)
	}
}

func drainTable(w io.Writer, r api.DrainResult) {
	printDrainChange(w, "drain", r.DrainChange)
	switch {
	case r.DryRun:
		return
	case r.Complete:
		printf(w, "complete after %s: ", (time.Duration(r.TookMs) * time.Millisecond).String())
	default:
		printf(w, "not complete: ")
	}
	printf(w, "%d of %d subscribers have acknowledged\n", r.Acknowledged, r.Acknowledged+r.Holding)
	if len(r.Pending) > 0 {
		printf(w, "\nPENDING\tSERVICE\tCLIENT\tNODE\tAGENT\tLAST ACK\n")
	}
	for _, s := range r.Pending {
		last := "never"
		if !s.LastAck.IsZero() {
			last = age(time.Since(s.LastAck)) + " ago"
		}
		printf(w, "%s\t%s\t%s\t%s\t%s\t%s\n", s.IP, drainedServiceText(s.ServiceName), s.Client, s.Node, s.Agent, last)
	}
}

// warnOfDrain names the traffic that a complete drain does not stop.
func warnOfDrain(w io.Writer, r api.DrainResult) {
	if r.LeftOut {
		printf(w, "warning: the address also has instances in services that you may not change; they were left out\n")
	}
	for _, s := range r.Emptied {
		printf(w, "warning: this leaves %s without an instance in traffic; SDKs that ignore an empty list keep calling the last one\n", drainedServiceText(s))
	}
	if left := time.Until(r.NextPoll); r.Polling > 0 && left > 0 {
		printf(w, "warning: polling clients (%d) may keep their list for another %s; --settle waits for them\n", r.Polling, (left.Truncate(time.Second) + time.Second).String())
	}
}

func incompleteDrain(h api.Holders) error {
	var causes []string
	if h.Holding > 0 {
		causes = append(causes, fmt.Sprintf("subscribers have not acknowledged (%d)", h.Holding))
	}
	if len(h.SilentNodes) > 0 {
		causes = append(causes, "no answer from node "+strings.Join(h.SilentNodes, ", "))
	}
	if len(h.ListingNodes) > 0 {
		causes = append(causes, "still listed by node "+strings.Join(h.ListingNodes, ", "))
	}
	if causes == nil {
		causes = []string{"the node shut down during the wait"}
	}
	return fmt.Errorf("drained, but callers may still send requests: %s; repeat the command to wait again", strings.Join(causes, "; "))
}
