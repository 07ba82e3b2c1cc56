// Package server builds one node: its configuration and the wiring of all parts. The parts
// are below it: the front ends httpapi, grpcapi, adminapi and dnsapi, peers (calls between nodes), registry (use
// cases) and presence (liveness).
//
// # The life of a request
//
// A front end parses a request and calls the Registry. The Registry validates it and writes
// to the store of its kind, ephemeral or persistent, through consistency.Router. The store
// changes its table and then notifies the Registry with the key of the service. The Registry
// invalidates its cached views of the service and notifies the push engine, which reads the
// new view and sends it to subscribers.
//
// # Order
//
// [New] makes the ports, the stores, the use cases and the front ends, each in the file of that name. It opens
// all ports and the data directory, so a port in use or a locked directory fails before anything runs.
// [Node.Start] starts the parts in the order in which they were added, and [Node.Close] stops them in reverse.
// Until both stores are ready, the API answers "starting".
//
// A part that reads another one when data changes subscribes to that part, not to the stores: see
// [registry.Registry.Listen] and [access.Guard.ListenKeys]. So the order of subscriptions does not matter.
//
// # Goroutines
//
// node.go lists the parts. The node gives one goroutine to each that has a method Run; the others document theirs.
// With --pprof, one more serves profiles.
package server
