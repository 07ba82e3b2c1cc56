// Package presence finds out which ephemeral clients are lost, and logs why an instance was
// removed although its client did not deregister it. It learns of removals from the stores'
// changes, so every node knows which instances were lost a moment ago.
//
// There are two kinds of clients. HTTP clients (publisher ip:port) send heartbeats; the node
// that receives them keeps the client's timer. Other clients are alive while their gRPC
// connection is open.
//
// This package only says that a client is lost, or that it is silent. The ephemeral store
// decides when its instances go, because the client may be at another node by then; see
// [consistency.Ephemeral].
//
// # Invariants
//
//   - A heartbeat that was answered with "known" is never followed by the removal that it
//     came to prevent: a heartbeat and the decision to expire take the same lock, and the
//     store cancels a removal that is under way.
//   - Silence counts only while this process runs. After a pause each client gets a full
//     period, until it has been silent for 3 min of running time.
//
// # Goroutines
//
// None of its own: timeouts run on the goroutine of package timers, and must not wait for disk or
// network.
//
// # Decisions
//
//   - A heartbeat only stores a time, which is examined when the timeout could have passed.
//     Nothing scans all instances.
package presence
