// Package peers connects a node to the other nodes of its cluster: calls between nodes, the
// forwarding of requests to the node that must serve them, the state of all nodes, the
// balance of gRPC clients, and shutdown.
//
// # Calls
//
// Nodes find each other through distro.Members and call each other over gRPC; the messages
// are in internal/peerpb/peer.proto, all calls in one table (Service.calls). A connection names the
// server that it is for, so that a call never reaches another node that has got its address.
//
// One call, Ask, carries the questions of package fanout, such as those about subscribers and events.
// They concern every node that may serve clients, also one that was removed automatically. A node with an
// empty disk serves none before it is in Raft. A panic in a handler ends only its call.
//
// Every node polls the state of the others each second. raftstore decides about membership in
// Raft from these states, and operators see them.
//
// # Persistent writes
//
// Any node accepts a persistent write. One that does not lead forwards it to the leader and
// returns when its own data show the write. All attempts of a write have the same request id,
// so it is applied once even if its outcome was unknown. Writes that wait for the leader go in
// one call. An update with Untracked has no request id, and relies on its version condition.
//
// # HTTP clients
//
// All nodes agree on the owner of an HTTP client. It gets registrations and deregistrations at
// once and heartbeats in batches, and keeps the client's timer from the first request that it
// has received. Heartbeats travel as ages, because the clocks of two nodes differ.
//
// # Joining and leaving
//
// A node is ready when it has reached a leader or a majority, or after 20 s with the data that
// it has. A node that started with an empty disk reports ready only when it has a vote in
// Raft, so that replacing one machine after the other never stops a majority.
//
// On shutdown the node announces that it drains: the others become the owners of its HTTP
// clients, and its gRPC clients are asked to move. Leadership is transferred. A node that
// leaves the cluster for good is removed from Raft after its front ends are closed.
//
// # Goroutines
//
//   - Cluster: one polls the other nodes, one forwards heartbeats with one more for each
//     message under way, and up to four for each leader send writes.
//   - Service: one accepts connections; the gRPC library adds its own.
//   - Balancer: one moves clients.
package peers
