// Package drain takes instances out of traffic, waits until no caller uses them, and decides whether their processes
// are safe to stop. DESIGN.md gives the reasons, the invariants and the failure cases.
// For the drain of a node, see package peers.
//
// [Drainer.Select] finds the instances that a request names and its caller may change. [Plan.Drain] and
// [Plan.Undrain] write through the registry. [Written.Await] and [Waiter] ask all nodes which subscribers still have
// the instances.
//
// # Goroutines
//
// A plan runs up to 32 writers until it returns. For the RPCs, see package fanout.
package drain
