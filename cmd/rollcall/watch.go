package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/internal/address"
	"rollcall/internal/printable"
	"rollcall/naming"
)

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
