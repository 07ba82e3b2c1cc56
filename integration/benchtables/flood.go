//go:build linux

package main

import (
	"context"
	"errors"
	"sync"

	"rollcall/integration"
)

// flood measures the pushes of other services while one connection changes its instance with 200 requests in flight.
// The service of that instance has 200 subscribers.
func flood(ctx context.Context, c *cluster) ([]float64, error) {
	service := uniqueName("flooded")
	for k := range connections {
		subscriber, err := integration.TryConnect(c.nodeOf(k).grpcAddr(), integration.WithHandler(func(integration.Message) {}))
		if err != nil {
			return nil, err
		}
		defer subscriber.Close()
		if err := (client{subscriber}).subscribe(service); err != nil {
			return nil, err
		}
	}
	conn, err := c.nodes[0].connect()
	if err != nil {
		return nil, err
	}
	var requests sync.WaitGroup
	defer requests.Wait()
	defer conn.Close()
	for k := range connections {
		requests.Go(func() {
			for conn.Alive() {
				_ = conn.register(service, clientIP(k)) // a server may refuse a flood
			}
		})
	}
	// The bystander is a process of its own, or it would wait behind the goroutines of the flood.
	took, err := c.bench(ctx, "propagation --instances 1 --rate 20 --warm-up 1s --duration 4s",
		func(r report) []float64 { return []float64{r.Times[0].P50} })
	if err != nil {
		return nil, err
	}
	if !conn.Alive() {
		return nil, errors.New("the connection of the flood has ended")
	}
	return took, nil
}
