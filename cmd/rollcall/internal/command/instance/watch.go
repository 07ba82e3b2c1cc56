package instance

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/selector"
	"rollcall/internal/admin"
	"rollcall/internal/protocol/namingform"
	"rollcall/internal/text/address"
	"rollcall/naming"
)

// Watch returns the command watch.
func Watch(env *cli.Env) *cobra.Command {
	t := cli.NewTool(env)
	var clusters string
	var svc naming.ServiceKey
	c := t.Top(cli.Spec{
		Name:    "watch",
		Args:    []cli.Arg{t.ServiceArg()},
		Short:   "Print the instances of a service now and after each change",
		Reads:   true,
		Example: "  rollcall watch orders\n  rollcall watch orders --clusters east --jq '.hosts | length'",
		Options: cli.Output | cli.Scope,
		Check:   selector.Service(t, &svc),
		Run: func(c *cobra.Command, _ []string) error {
			if err := watchStream(t, c, svc, clusters); !errors.Is(err, admin.ErrNotRollcall) {
				return err
			}
			return watchSubscription(t, c, svc, clusters)
		},
	})
	clustersFlag(c, &clusters)
	return c
}

// watchStream follows a service through the HTTP port.
func watchStream(t *cli.Tool, c *cobra.Command, svc naming.ServiceKey, clusters string) error {
	var last namingform.Listing
	query := api.StreamQuery{Topics: api.ServiceTopic(svc.Namespace, svc.Group, svc.Name), Clusters: clusters}
	for update, err := range t.Follow(c.Context(), query) {
		if errors.Is(err, admin.ErrInterrupted) {
			cli.Printf(c.ErrOrStderr(), "warning: %v; reconnecting\n", err)
			continue
		} else if err != nil {
			return err
		}
		var list namingform.Listing
		if err := json.Unmarshal(update.List, &list); err != nil {
			return fmt.Errorf("decode the list of %s: %w", svc.Grouped(), err)
		}
		last.LastRefTimeMs = list.LastRefTimeMs
		if reflect.DeepEqual(list, last) {
			continue
		}
		last = list
		if err := printService(t, c, list); err != nil {
			return err
		}
	}
	return nil
}

// watchSubscription follows a service as an SDK does, for Nacos.
func watchSubscription(t *cli.Tool, c *cobra.Command, svc naming.ServiceKey, clusters string) error {
	anonymous, err := t.Anonymous()
	if err != nil {
		return err
	}
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Namespace = []string{t.Server}, svc.Namespace
	cfg.Token, cfg.TokenFile, err = t.Token(c.Context(), anonymous)
	if err != nil {
		return err
	}
	if at, _ := address.Parse(t.Server); at.Scheme == "https" {
		if cfg.TLS, err = t.Trusted(); err != nil {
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
	for err == nil {
		select {
		case <-c.Context().Done():
			err = c.Context().Err()
		case change := <-sub.Changes():
			s := change.Service
			list := namingform.ListingOf(s.Key, s.Instances)
			list.LastRefTimeMs, list.CacheMs, list.ReachedProtection = s.LastRefTimeMs, s.CacheMs, s.ReachedProtection
			list.Clusters = clusters
			err = printService(t, c, list)
		}
	}
	return err
}

// printService prints one list of a watched service.
func printService(t *cli.Tool, c *cobra.Command, s namingform.Listing) error {
	if t.Structured() {
		return t.PrintRecord(c.OutOrStdout(), s)
	}
	if t.Output != "name" {
		cli.Printf(c.OutOrStdout(), "%s  %s%s%s  %s\n", time.UnixMilli(s.LastRefTimeMs).Format(time.RFC3339Nano),
			s.Group, naming.Separator, s.Name, cli.Counted(len(s.Hosts), "instance"))
	}
	return printHosts(t, c, s)
}
