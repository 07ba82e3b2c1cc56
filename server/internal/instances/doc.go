// Package instances collects the facts about instances for operators, and acts on those that only one
// node can reach: it removes the instance of a gRPC connection, and has every node probe one.
//
// It stores nothing. Values, overrides and verdicts come from the replicated stores, node and time of a
// registration from its version, and the last heartbeat from the node with the timer.
//
// The package starts no goroutine but those of package fanout.
package instances
