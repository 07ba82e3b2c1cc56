// Command sdkmetrics uses the SDK at a server, with a token, and prints its metrics. It is built in the
// source tree that the gate examines.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"rollcall/client"
	"rollcall/naming"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	registry := prometheus.NewRegistry()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Token, cfg.Metrics = os.Args[1:2], os.Args[2], registry
	c, err := client.New(ctx, cfg)
	check(err)
	svc := naming.ServiceKey{Name: "sdk"}
	sub, err := c.SubscribeChan(ctx, svc, naming.Filter{})
	check(err)
	check(c.Register(ctx, svc, naming.NewInstance("127.0.0.1", 1)))
	for pushed := false; !pushed; {
		select {
		case change := <-sub.Changes():
			pushed = len(change.Added) > 0
		case <-ctx.Done():
			check(ctx.Err())
		}
	}
	families, err := registry.Gather()
	check(err)
	for _, family := range families {
		_, err := expfmt.MetricFamilyToText(os.Stdout, family)
		check(err)
	}
	check(c.Close())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
