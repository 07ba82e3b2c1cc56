// Package registry has the use cases of clients and operators: register, deregister and
// heartbeat, services, clusters, namespaces, overrides, switches, and the view that clients
// see of a service.
//
// # Reads
//
// What a client sees of a service is computed when a query or a push asks for it, once for
// each filter, and cached until the service changes.
//
// Clients order lists by lastRefTime and drop older ones. They compare lists of different nodes,
// so a node gives its list a new time for a client that has just connected.
//
// # Lists of services
//
// An index keeps the listed services in order, and counts them by namespace, group and state as
// changes are applied. So a page costs as much as it holds, and a scrape visits no service. A search,
// another order and a caller who may read only some services need a scan. There is no index of
// instances: a search for an address scans them in place.
//
// A write never reads the instances of its service. If the service may be unhealthy, protected or
// overridden, the write marks it, and the next reader of those states examines it once. In the same way,
// the index keeps the [Summary] of a large service until its next change.
//
// # Writes
//
// Requests of HTTP clients are served by the node that owns the client, because it keeps the
// heartbeat timer. Any node accepts them and forwards them once. If the owner does not answer
// within a second, the node that received the request serves it.
//
// A change of persistent data that depends on stored data first waits until this node shows
// all acknowledged writes.
//
// # Limits
//
// [Limits] refuse only writes that add data. The stores count the usage of each namespace, so a
// check takes constant time. Each node checks its own copy before it writes, and the FSM checks
// nothing: stored and restored data always opens, and concurrent writes can exceed a limit slightly.
//
// # Decisions
//
//   - Overrides by operators are applied when an instance is read, so they survive a repeated
//     registration. They end when the instance is deregistered, and some time after it was
//     lost; see override_lives.go.
//   - A drain is an override that disables the instance, so every release honours it. It ends when
//     the process starts again, and both can have an end time: see override_reverts.go.
//   - A service without instances is listed for a while. That is no stored record: each node
//     decides by itself.
//   - Settings and overrides are deleted only after a live change has removed an instance that
//     this node has listed, and only by the leader while it can know that the instance has not
//     returned: see expire. They stay if the client has not been seen since a start or a restore,
//     or was lost together with its node: it may return much later.
//   - Front ends do not import this package: they declare the calls that they use. Errors of
//     requests are in package naming, and the front ends turn them into statuses and codes.
//
// # Goroutines
//
//   - One deletes settings and overrides that have expired ([Registry.Run]).
package registry
