// Package confirm decides when all clients of a cluster have confirmed a change. Drains and configurations
// share it; each supplies what its nodes report about their clients.
//
// A wait asks all nodes in rounds ([Run]). It is complete in a round in which all of these hold:
//
//   - Every node has answered. A node that was removed automatically still has to ([Nodes]).
//   - No client is between two nodes: those of a node that has stopped, restarted, paused or asked them to
//     move have had the time to reconnect ([Transit]).
//   - Each connection from that time has subscribed or listened, or is older than its SDK needs for that ([Newcomer]).
//   - No node reports a client that has not confirmed.
//   - Every such client that an earlier round has seen has confirmed or is back ([Roster]).
//
// The state of a wait is a value. It travels with the caller between requests ([Encode]), so any node can
// continue a wait, and no node stores one.
//
// The package starts no goroutine.
package confirm
