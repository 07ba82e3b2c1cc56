package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/internal/address"
	"rollcall/internal/printable"
	"rollcall/internal/textfile"
	"rollcall/naming"
	"rollcall/server"
)

// defaultServer is the default of --server and ROLLCALL_SERVER.
const defaultServer = "127.0.0.1:8848"

// tool has the common options of the commands that call a server.
type tool struct {
	command    *cobra.Command // that has the flags
	server     string
	dataDir    string
	ca         string
	output     string
	namespace  string
	group      string
	consistent bool
}

func (t *tool) flags(c *cobra.Command) {
	t.command = c
	f := c.PersistentFlags()
	f.StringVar(&t.server, "server", cmp.Or(os.Getenv("ROLLCALL_SERVER"), defaultServer), "address of a server: host, host:port or URL (environment: ROLLCALL_SERVER)")
	f.StringVar(&t.dataDir, "data-dir", cmp.Or(os.Getenv("ROLLCALL_DATA_DIR"), server.DefaultConfig().DataDir),
		"data folder of a server on this machine; commands that can read it need no login")
	f.StringVar(&t.ca, "ca", os.Getenv("ROLLCALL_CA"), "PEM file with the authority that a server with https:// is trusted by, see rollcall ca (environment: ROLLCALL_CA)")
	f.StringVarP(&t.output, "output", "o", "table", "table or json")
	f.StringVar(&t.namespace, "namespace", naming.DefaultNamespace, "namespace id")
	f.StringVar(&t.group, "group", naming.DefaultGroup, "group of services without a group in their name")
}

// check validates the options.
func (t *tool) check() error {
	if t.output != "table" && t.output != "json" {
		return usagef("output is %q: it must be table or json", t.output)
	}
	if pathExists(t.dataDir) {
		return nil
	}
	var err error
	if t.dataDir, err = expandHome(t.dataDir); err != nil { // as the server reads it
		return usagef("data-dir: %s", err.Error())
	}
	return nil
}

// anonymous returns a client without a token.
func (t *tool) anonymous() (*client.Admin, error) {
	if err := t.check(); err != nil {
		return nil, err
	}
	cl, err := client.NewAdmin(t.server, "", versionText())
	if err != nil {
		return nil, usageError{err}
	}
	trusted, err := t.trusted()
	if err != nil {
		return nil, err
	}
	cl = cl.WithTLS(trusted)
	if t.consistent {
		cl = cl.Consistent()
	}
	return cl, nil
}

// client returns a client with the token that the server may see. It may call the server.
func (t *tool) client() (*client.Admin, error) {
	cl, err := t.anonymous()
	if err != nil {
		return nil, err
	}
	token, err := t.token(t.command.Root().Context(), cl)
	return cl.WithToken(token), err
}

// trusted returns which certificates of servers are trusted: those of --ca, or else of the system.
func (t *tool) trusted() (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if t.ca == "" {
		return cfg, nil
	}
	pem, err := textfile.PEM(t.ca)
	if err != nil {
		return nil, fmt.Errorf("ca: %w", err)
	}
	cfg.RootCAs = x509.NewCertPool()
	if !cfg.RootCAs.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("ca: %s has no certificate in PEM", t.ca)
	}
	return cfg, nil
}

// service parses a service name, with or without a group: group@@name.
func (t *tool) service(name string) (naming.ServiceKey, error) {
	k := naming.ServiceKey{Namespace: t.namespace, Group: t.group, Name: name}
	if group, plain, ok := naming.SplitGrouped(name); ok {
		k.Group, k.Name = group, plain
	}
	if err := naming.CheckKey(k); err != nil {
		return k, usagef("service %q in namespace %q: %w", k.Grouped(), k.Namespace, err)
	}
	return k, nil
}

// clusterList returns the value of --clusters without blanks around its names.
func clusterList(text string) string {
	names := strings.Split(text, ",")
	for n := range names {
		names[n] = strings.TrimSpace(names[n])
	}
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return name == "" }), ",")
}

func (t *tool) consistentFlag(c *cobra.Command) {
	c.Flags().BoolVar(&t.consistent, "consistent", false, "include every persistent write that any node has acknowledged before; needs a leader")
}

func newService() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{Use: "service", Short: "List services"}
	t.flags(c)
	var page, size int
	list := &cobra.Command{
		Use:   "list",
		Short: "List the services of a group",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if page < 1 || size < 1 {
				return usagef("page is %d and size is %d: they must be 1 or more", page, size)
			}
			cl, err := t.client()
			if err != nil {
				return err
			}
			names, count, err := cl.Services(c.Context(), t.namespace, t.group, page, size)
			if err != nil {
				return err
			}
			t.noteEmpty(c, count, "service in the group "+t.group)
			if names == nil {
				names = []string{}
			}
			return t.print(c.OutOrStdout(), map[string]any{"count": count, "services": names}, func(w io.Writer) {
				_, _ = fmt.Fprintln(w, "SERVICE")
				for _, n := range names {
					printf(w, "%s\n", n)
				}
				if len(names) < count {
					printf(w, "(%d of %d; --page and --size show more)\n", len(names), count)
				}
			})
		},
	}
	list.Flags().IntVar(&page, "page", 1, "page, from 1")
	list.Flags().IntVar(&size, "size", 1000, "services on a page")
	t.consistentFlag(list)
	c.AddCommand(list)
	return c
}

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

func newWatch() *cobra.Command {
	t := new(tool)
	var clusters string
	c := &cobra.Command{
		Use:   "watch SERVICE",
		Short: "Print the instances of a service now and after each change",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			admin, err := t.anonymous()
			if err != nil {
				return err
			}
			svc, err := t.service(args[0])
			if err != nil {
				return err
			}
			clusters = clusterList(clusters)
			cfg := client.DefaultConfig()
			cfg.Servers, cfg.Namespace = []string{t.server}, svc.Namespace
			if cfg.Token, err = t.token(c.Context(), admin); err != nil {
				return err
			}
			if at, _ := address.Parse(t.server); at.Scheme == "https" {
				if cfg.TLS, err = t.trusted(); err != nil {
					return err
				}
			}
			cfg.Logger = slog.New(slog.NewTextHandler(c.ErrOrStderr(), &slog.HandlerOptions{Level: slog.LevelWarn}))
			cl, err := client.New(c.Context(), cfg)
			if err != nil {
				return err
			}
			defer func() { _ = cl.Close() }()
			sub, err := cl.SubscribeChan(c.Context(), svc, naming.Filter{Clusters: clusters})
			if err != nil {
				return err
			}
			for {
				select {
				case <-c.Context().Done():
					return c.Context().Err()
				case change := <-sub.Changes():
					t.printService(c, client.ListingOf(change.Service, clusters))
				}
			}
		},
	}
	t.flags(c)
	c.Flags().StringVar(&clusters, "clusters", "", "clusters, separated by commas; empty: all")
	return c
}

// printService prints one list of a watched service.
func (t *tool) printService(c *cobra.Command, s client.Listing) {
	if t.output == "json" {
		b, err := json.Marshal(s)
		if err == nil {
			_, _ = fmt.Fprintln(printable.Writer(c.OutOrStdout()), string(b))
		}
		return
	}
	printf(c.OutOrStdout(), "%s  %s%s%s  %d instances\n", time.UnixMilli(s.LastRefTimeMs).Format(time.RFC3339Nano), s.Group, naming.Separator, s.Name, len(s.Hosts))
	_ = t.print(c.OutOrStdout(), s, func(w io.Writer) { instanceTable(w, s) })
}

func newHealthcheck() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "healthcheck",
		Short: "Exit with status 0 if the server is ready, for containers",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.anonymous()
			if err != nil {
				return err
			}
			return cl.Ready(c.Context())
		},
	}
	t.flags(c)
	return c
}

func newCA() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "ca",
		Short: "Print the authority of the cluster, which clients with TLS have to trust",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			text, err := cl.Authority(c.Context())
			c.Print(text)
			return err
		},
	}
	t.flags(c)
	return c
}
