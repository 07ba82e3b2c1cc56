package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/naming"
)

func newInstance() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{Use: "instance", Short: "List, register and deregister instances"}
	t.flags(c)

	var clusters string
	var healthy bool
	list := &cobra.Command{
		Use:   "list SERVICE",
		Short: "List the enabled instances of a service",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			cl, svc, err := t.ask(args[0])
			if err != nil {
				return err
			}
			s, err := cl.Instances(c.Context(), svc, clusterList(clusters), healthy)
			if err != nil {
				return err
			}
			if clusters == "" && !healthy {
				t.noteEmpty(c, len(s.Hosts), "enabled instance of "+svc.Grouped())
			} else {
				t.noteEmpty(c, len(s.Hosts), "enabled instance of "+svc.Grouped()+" that passes --clusters and --healthy")
			}
			return t.print(c.OutOrStdout(), s, func(w io.Writer) { instanceTable(w, s) })
		},
	}
	list.Flags().StringVar(&clusters, "clusters", "", "clusters, separated by commas; empty: all")
	list.Flags().BoolVar(&healthy, "healthy", false, "healthy instances only")
	t.consistentFlag(list)

	i := naming.NewInstance("", 0)
	var metadata []string
	var keep bool
	register := &cobra.Command{
		Use:   "register SERVICE --ip IP --port PORT",
		Short: "Register an instance",
		Long: `Register an instance over HTTP. An ephemeral instance expires without heartbeats. With
--keep this command sends them until it is interrupted, and then deregisters the instance.
A persistent instance (--ephemeral=false) remains until it is deregistered.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			cl, svc, err := t.ask(args[0])
			if err != nil {
				return err
			}
			if !(i.Weight >= 0 && i.Weight <= 10000) { // the server would store the nearest limit
				return usagef("weight is %g: it must be from 0 to 10000", i.Weight)
			}
			if i.Metadata, err = pairs(metadata); err != nil {
				return err
			}
			if err := cl.Register(c.Context(), svc, i); err != nil {
				return err
			}
			err = t.confirm(c, "registered "+hostPort(i.IP, i.Port)+" in "+svc.Grouped(), nil)
			warnOfOverride(c, cl, svc, i)
			if !keep {
				return err
			}
			return beat(c, cl, svc, i)
		},
	}
	deregister := &cobra.Command{
		Use:   "deregister SERVICE --ip IP --port PORT",
		Short: "Deregister an instance that was registered over HTTP",
		Long: `Deregister an instance that was registered over HTTP, ephemeral or persistent. A client that
still sends heartbeats registers it again.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			cl, svc, err := t.ask(args[0])
			if err != nil {
				return err
			}
			if c.Flags().Changed("ephemeral") {
				c.PrintErrln("warning:", ephemeralWarning)
				err = deregisterKind(c.Context(), cl, svc, i)
			} else {
				err = cl.Deregister(c.Context(), svc, i.Key())
			}
			if err != nil {
				return err
			}
			return t.confirm(c, "deregistered "+hostPort(i.IP, i.Port)+" from "+svc.Grouped(), nil)
		},
	}
	for _, c := range []*cobra.Command{register, deregister} {
		f := c.Flags()
		f.StringVar(&i.IP, "ip", "", "address of the instance")
		f.IntVar(&i.Port, "port", 0, "port of the instance")
		f.StringVar(&i.Cluster, "cluster", naming.DefaultCluster, "cluster of the instance")
		_ = c.MarkFlagRequired("ip")
		_ = c.MarkFlagRequired("port")
	}
	deregister.Flags().BoolVar(&i.Ephemeral, "ephemeral", true, ephemeralWarning)
	_ = deregister.Flags().MarkHidden("ephemeral") // MarkDeprecated would warn on standard output
	register.Flags().BoolVar(&i.Ephemeral, "ephemeral", true, "the instance expires without heartbeats; false: it remains until it is deregistered")
	register.Flags().Float64Var(&i.Weight, "weight", 1, "share of the traffic, 0 to 10000")
	register.Flags().StringArrayVar(&metadata, "metadata", nil, "key=value, several with commas, or a JSON object; can be repeated")
	register.Flags().BoolVar(&keep, "keep", false, "send heartbeats until interrupted, then deregister")
	c.AddCommand(list, register, deregister)
	return c
}

func (t *tool) ask(service string) (*client.Admin, naming.ServiceKey, error) {
	cl, err := t.client()
	if err != nil {
		return nil, naming.ServiceKey{}, err
	}
	svc, err := t.service(service)
	return cl, svc, err
}

// deregisterKind deregisters an instance unless it is of another kind than i.Ephemeral names. The server
// can be Nacos, whose call succeeds without an instance.
func deregisterKind(ctx context.Context, cl *client.Admin, svc naming.ServiceKey, i naming.Instance) error {
	list, _ := cl.Instances(ctx, svc, i.Cluster, false) // the caller may have no right to read
	n := slices.IndexFunc(list.Hosts, func(h client.ListedInstance) bool { return h.IP == i.IP && h.Port == i.Port })
	switch {
	case n >= 0 && list.Hosts[n].Ephemeral != i.Ephemeral:
		return fmt.Errorf("%s has ephemeral=%t and stays: repeat the command without --ephemeral", hostPort(i.IP, i.Port), !i.Ephemeral)
	case n >= 0 && cl.Ready(ctx) != nil:
		return cl.DeregisterInstance(ctx, svc, i)
	}
	return cl.Deregister(ctx, svc, i.Key())
}

// beat sends heartbeats until the command is interrupted, and then deregisters the instance.
func beat(c *cobra.Command, cl *client.Admin, svc naming.ServiceKey, i naming.Instance) error {
	interval := naming.DefaultBeatInterval
	for {
		select {
		case <-c.Context().Done():
			ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context()), naming.DefaultBeatInterval)
			defer cancel()
			return cl.Deregister(ctx, svc, i.Key())
		case <-time.After(interval):
		}
		next, err := cl.Beat(c.Context(), svc, i)
		switch {
		case c.Context().Err() != nil: // interrupted: the loop ends
		case err != nil:
			c.PrintErrln("heartbeat:", err)
		case next > 0:
			interval = next
		}
	}
}

func instanceTable(w io.Writer, s client.Listing) {
	_, _ = fmt.Fprintln(w, "ADDRESS\tCLUSTER\tHEALTHY\tWEIGHT\tEPHEMERAL\tMETADATA")
	for _, i := range s.Hosts {
		printf(w, "%s\t%s\t%t\t%g\t%t\t%s\n", hostPort(i.IP, i.Port), i.Cluster, i.Healthy, i.Weight, i.Ephemeral, metadataText(i.Metadata))
	}
	if s.ReachedProtection {
		_, _ = fmt.Fprintln(w, "(protection: too few are healthy, so all are shown as healthy)")
	}
}

// clusterList returns the value of --clusters without blanks around its names.
func clusterList(text string) string {
	names := strings.Split(text, ",")
	for n := range names {
		names[n] = strings.TrimSpace(names[n])
	}
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == "" }), ",")
}
