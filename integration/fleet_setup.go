package integration

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// FleetServices publishes services over gRPC and over HTTP, and returns their names.
func FleetServices(f *Fleet, grpc, web int, at ...*Node) []string {
	var services []string
	for k := range 3 {
		name := fmt.Sprintf("grpc-%d", k)
		f.Publish(name, grpc/3, at...)
		services = append(services, name)
	}
	for k := range 3 {
		name := fmt.Sprintf("http-%d", k)
		f.Beat(name, web/3)
		services = append(services, name)
	}
	return services
}

// WatchedFleet returns clients that publish services and subscribe to them through all
// nodes.
func WatchedFleet(t *testing.T, c *Cluster, grpc, web, subscribers int) *Fleet {
	t.Helper()
	f := StartFleet(t, slices.Clone(c.Nodes))
	services := FleetServices(f, grpc, web, c.Nodes...)
	f.Complete(t, 30*time.Second+time.Duration(grpc+web)*20*time.Millisecond, c.Nodes...)
	f.Subscribe(subscribers, services, c.Nodes...)
	f.Watched(t, subscribers*len(services))
	return f
}
