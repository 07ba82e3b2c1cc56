// Package confirm decides when all clients of a cluster have confirmed a change. Drains, undrains and configurations
// share it.
//
// A wait asks all nodes in rounds ([Run]). Each node answers with its [Status], and with one [Receipt] for each client
// that it has, or has had within the grace period. The wait is complete in a round in which all of these hold:
//
//   - Every node has answered. A node that was removed automatically still has to ([Nodes]).
//   - The clients of a node that has stopped, restarted or paused have had the time to reconnect ([Transit]), and to
//     subscribe or listen again ([Newcomer]). No node may remember them.
//   - No client is pending ([Roster.Update]).
//
// # Pending clients
//
// A client that was sent the old state is pending until there is evidence:
//
//   - It has confirmed, at any node.
//   - It has unsubscribed, which leaves no receipt.
//   - It has closed its connection, and has not returned in the time that its SDK needs. That says nothing about a
//     renderer, because the program that reads its file lives on.
//   - The grace period has passed since it was lost.
//
// The front ends choose between the last two when a client leaves; see [rollcall/push.Departure].
//
// # Returning clients
//
// A client that reconnects gets a new receipt, often from another node. Rollcall's own clients send an identity, which
// links their receipts. Other SDKs can be told apart only by their address, application and version. So each arrival
// stands for one departure of such a client, and never for two; see match.go.
//
// # State
//
// The state of a wait is a value. It travels with the caller between requests ([Encode]), so any node can
// continue a wait, and no node stores one.
//
// The package starts no goroutine.
package confirm
