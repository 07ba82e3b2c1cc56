// Package instances collects the facts about instances for operators, and acts on those that only one
// node can reach: it removes the instance of a gRPC connection, and has every node probe one.
//
// It stores nothing. Values, overrides and verdicts come from the replicated stores, node and time of a
// registration from its version, and the last heartbeat from the node with the timer.
//
// A probe runs one goroutine for each instance until it returns; package fanout runs one for each node.
package instances
