package client_test

import (
	"context"
	"fmt"

	"rollcall/client"
)

// A program follows a configuration, which another call changes unless somebody else was faster.
func ExampleClient_WatchConfig() {
	addr, stop := exampleServer()
	defer stop()
	ctx := context.Background()

	cfg := client.DefaultConfig()
	cfg.Servers = []string{addr}
	registry, err := client.New(ctx, cfg)
	must(err)
	defer func() { _ = registry.Close() }()

	key := client.ConfigKey{DataID: "shop.properties"}
	must(registry.PublishConfig(ctx, client.AppConfig{Key: key, Content: "pool=10"}))

	changes := make(chan string, 2)
	watch, err := registry.WatchConfig(ctx, key, func(a client.AppConfig) { changes <- a.Content })
	must(err)
	defer watch.Close()
	fmt.Println(<-changes)

	must(registry.CompareAndPublishConfig(ctx, client.AppConfig{Key: key, Content: "pool=20"}, watch.Current().MD5()))
	fmt.Println(<-changes)
	// Output:
	// pool=10
	// pool=20
}
