package client_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"rollcall/client"
	"rollcall/naming"
)

// A net/http server registers, and a net/http client calls it by the name of its service.
func Example() {
	addr, stop := exampleServer()
	defer stop()
	ctx := context.Background()

	cfg := client.DefaultConfig()
	cfg.Servers = []string{addr}
	registry, err := client.New(ctx, cfg)
	must(err)
	defer func() { _ = registry.Close() }()

	// The provider listens first, then registers.
	orders := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, "order ", r.URL.Query().Get("id"))
	}))
	defer orders.Close()
	self := naming.NewInstance("127.0.0.1", orders.Listener.Addr().(*net.TCPAddr).Port)
	must(registry.Register(ctx, naming.ServiceKey{Name: "orders"}, self))

	// The caller, usually another program, uses the service as the host.
	web := &http.Client{Transport: registry.Transport(nil)}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://orders/?id=7", http.NoBody)
	must(err)
	answer, err := web.Do(request)
	must(err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must(err)
	fmt.Println(string(text))
	// Output: order 7
}

// A grpc-go client calls the instances of a service by their weights.
func ExampleClient_Resolver() {
	addr, stop := exampleServer()
	defer stop()
	ctx := context.Background()

	cfg := client.DefaultConfig()
	cfg.Servers = []string{addr}
	registry, err := client.New(ctx, cfg)
	must(err)
	defer func() { _ = registry.Close() }()

	// The provider.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	must(err)
	stock := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(stock, health.NewServer())
	go func() { _ = stock.Serve(listener) }()
	defer stock.Stop()
	self := naming.NewInstance("127.0.0.1", listener.Addr().(*net.TCPAddr).Port)
	must(registry.Register(ctx, naming.ServiceKey{Name: "stock"}, self))

	// The caller.
	balancer.Register(client.Balancer()) // once, before the first connection
	conn, err := grpc.NewClient("rollcall:///stock",
		grpc.WithResolvers(registry.Resolver()),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig":[{"`+client.BalancerName+`":{}}]}`),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(err)
	defer func() { _ = conn.Close() }()
	answer, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	must(err)
	fmt.Println(answer.GetStatus())
	// Output: SERVING
}

// A provider shuts down gracefully: it serves until no caller has its address.
func ExampleClient_Drain() {
	addr, stop := exampleServer()
	defer stop()
	ctx := context.Background()

	cfg := client.DefaultConfig()
	cfg.Servers = []string{addr}
	provider, err := client.New(ctx, cfg)
	must(err)
	defer func() { _ = provider.Close() }()
	web := httptest.NewServer(http.NotFoundHandler())
	orders := naming.ServiceKey{Name: "orders"}
	must(provider.Register(ctx, orders, naming.NewInstance("127.0.0.1", web.Listener.Addr().(*net.TCPAddr).Port)))

	caller, err := client.New(ctx, cfg)
	must(err)
	defer func() { _ = caller.Close() }()
	instance, err := caller.Select(ctx, orders, "")
	must(err)
	fmt.Println("before:", instance.IP)

	// On SIGTERM: drain first, then complete the requests in progress.
	draining, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := provider.Drain(draining); err != nil {
		fmt.Println("callers may still send requests:", err)
	}
	web.Close()

	_, err = caller.Select(ctx, orders, "")
	fmt.Println("after:", errors.Is(err, client.ErrNoInstance))
	// Output:
	// before: 127.0.0.1
	// after: true
}
