package instance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

func newRegister(t *cli.Tool) *cobra.Command {
	i := naming.NewInstance("", 0)
	var metadata []string
	var keep bool
	var svc naming.ServiceKey
	c := t.Command(cli.Spec{
		Name:  "register",
		Args:  []cli.Arg{t.ServiceArg(), cli.Arg{Name: "IP:PORT"}.Optional()},
		Short: "Register an instance",
		Long: `Register an instance over HTTP. An ephemeral instance expires without heartbeats. With
--keep this command sends them until it is interrupted, and then deregisters the instance.
A persistent instance (--ephemeral=false) remains until it is deregistered.
A registration replaces all values; rollcall instance set changes single ones.`,
		Example: `  rollcall instance register orders 127.0.0.1:8080 --metadata zone=east --keep
  rollcall instance register db 127.0.0.1:5432 --ephemeral=false`,
		Check: func(c *cobra.Command, args []string) (err error) {
			if i.Metadata, err = selector.Pairs(metadata); err != nil {
				return err
			}
			if err := readRegistration(c, args[1:], &i); err != nil {
				return err
			}
			svc, err = t.Service(args[0])
			return err
		},
		Call: func(c *cobra.Command, cl *admin.Client, _ []string) error {
			result, err := cl.AddInstance(c.Context(), api.ServiceNameOf(svc), api.Registration{
				Address: cli.HostPort(i.IP, i.Port), Cluster: i.Cluster, Weight: &i.Weight, Ephemeral: &i.Ephemeral, Metadata: i.Metadata,
			})
			if err != nil {
				return cli.InvalidAsUsage(err)
			}
			text := "registered " + cli.HostPort(i.IP, i.Port) + " in " + svc.Grouped()
			if result.MovedFrom != "" {
				text += ", moved from cluster " + result.MovedFrom + " to " + i.Cluster
			}
			err = t.Confirm(c, text, nil)
			if result.Instance != nil {
				i.IP = result.Instance.IP // heartbeats need the registered spelling
				warnOfOverride(c, *result.Instance)
			}
			if !keep {
				return err
			}
			return sendHeartbeats(t, c, cl, svc, i)
		},
	})
	addressFlags(c, &i)
	t.CreateNamespaceFlag(c)
	f := c.Flags()
	f.StringVar(&i.Cluster, "cluster", naming.DefaultCluster, "cluster of the instance")
	f.BoolVar(&i.Ephemeral, "ephemeral", true, "the instance expires without heartbeats; false: it remains until it is deregistered")
	f.Float64Var(&i.Weight, "weight", 1, "share of the traffic, 0 to 10000")
	f.StringArrayVar(&metadata, "metadata", nil, "key=value, several with commas, or a JSON object; can be repeated")
	f.BoolVar(&keep, "keep", false, "send heartbeats until interrupted, then deregister")
	return c
}

func addressFlags(c *cobra.Command, i *naming.Instance) {
	c.Flags().StringVar(&i.IP, "ip", "", "address of the instance, with --port instead of IP:PORT")
	c.Flags().IntVar(&i.Port, "port", 0, "port of the instance")
}

// checkAddressFlags refuses a command line with half of --ip and --port, or with addresses as well.
func checkAddressFlags(c *cobra.Command, addresses []string) error {
	switch ip, port := c.Flags().Changed("ip"), c.Flags().Changed("port"); {
	case slices.Contains(addresses, "true") || slices.Contains(addresses, "false"):
		return cli.WithUsage(c, errors.New("unexpected argument: write a boolean as --flag=false"))
	case (ip || port) && len(addresses) > 0:
		return cli.WithUsage(c, fmt.Errorf("the instance is named twice: give %s, or --ip and --port", addresses[0]))
	case ip && !port:
		return cli.WithUsage(c, errors.New("--port is missing: give IP:PORT, or both --ip and --port"))
	case port && !ip:
		return cli.WithUsage(c, errors.New("--ip is missing: give IP:PORT, or both --ip and --port"))
	}
	return nil
}

// readRegistration completes and validates an instance. The server knows its limit for metadata.
func readRegistration(c *cobra.Command, addresses []string, i *naming.Instance) error {
	if err := checkAddressFlags(c, addresses); err != nil {
		return err
	}
	if len(addresses) > 0 {
		a, err := selection.ParseInstance(addresses[0])
		if err != nil {
			return cli.WithUsage(c, err)
		}
		i.IP, i.Port = a.IP, a.Port
	} else if !c.Flags().Changed("ip") {
		return cli.Usagef("IP:PORT is missing\nusage: %s", c.UseLine())
	}
	if i.Cluster == "" {
		i.Cluster = naming.DefaultCluster
	}
	if err := naming.CheckInstance(i.Pack(), math.MaxInt); err != nil {
		return cli.Usage(err)
	}
	return nil
}

// warnOfOverride says which values of a registered instance clients do not see.
func warnOfOverride(c *cobra.Command, i api.Instance) {
	var hidden []string
	if i.Published.Enabled && !i.Enabled {
		hidden = append(hidden, "enabled is false, so clients do not get the instance")
	}
	if i.Weight != i.Published.Weight {
		hidden = append(hidden, fmt.Sprintf("weight is %g instead of %g", i.Weight, i.Published.Weight))
	}
	for _, key := range slices.Sorted(maps.Keys(i.Published.Metadata)) {
		if value, published := i.Metadata[key], i.Published.Metadata[key]; value != published {
			hidden = append(hidden, fmt.Sprintf("metadata %s is %q instead of %q", key, value, published))
		}
	}
	if hidden != nil {
		cli.Printf(c.ErrOrStderr(), "warning: an operator's override hides what was registered: %s. "+
			"Remove it with rollcall instance set --clear\n", strings.Join(hidden, ", "))
	}
}

// sendHeartbeats runs until the command is interrupted, and then deregisters the instance.
func sendHeartbeats(t *cli.Tool, c *cobra.Command, cl *admin.Client, svc naming.ServiceKey, i naming.Instance) error {
	interval := naming.DefaultBeatInterval
	for {
		select {
		case <-c.Context().Done():
			ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context()), naming.DefaultBeatInterval)
			defer cancel()
			return cl.RemoveHTTPInstance(ctx, svc, i.Key())
		case <-time.After(interval):
		}
		next, err := cl.Beat(c.Context(), svc, i)
		switch {
		case c.Context().Err() != nil: // interrupted: the loop ends
		case err != nil:
			c.PrintErrln("heartbeat:", err)
			cl = t.Reselect(c.Context(), cl)
		case next > 0:
			interval = next
		}
	}
}
