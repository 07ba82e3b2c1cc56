// Package callers tells operators who uses a service: its subscribers on all nodes, and which of
// them still have an instance in their lists ([Callers]); all clients, and the graph of their calls
// ([Directory]).
//
// Each node knows only its own clients, so every call asks all nodes. Nodes that do not answer are
// named. A node judges by the content of lists and not by their times, which differ between nodes.
//
// The package starts no goroutine of its own; see package fanout.
package callers
