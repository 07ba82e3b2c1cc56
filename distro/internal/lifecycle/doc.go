// Package lifecycle decides which registrations of an address are listed, and when they end. Its functions are pure:
// they take the entries that one node has for one address (service, cluster, ip and port). Package replica stores and
// replicates those entries, and carries out the decisions.
//
// # Guarantees
//
//   - A node that has received a deregistration never lists that registration again.
//   - An instance stays listed if its client reconnects within the grace period.
//   - A gRPC process that deregisters does not remove its successor at the same address.
//   - A registration can tell whether it continues the life of an earlier one; see [Inherit].
//
// docs/reference/guarantees.md has the exceptions.
//
// # Model
//
// Nacos clients send no identity, so no node can tell whether two connections belong to one process. The rules do not
// try to. They compare stamps of the clock that the nodes share, which travel with each entry in its [Statement]:
//
//  1. A deregistration covers the entries whose clients were last heard before the deregistering connection appeared.
//     Those may be its own earlier connections. A client that was heard since is another process.
//  2. Any other statement covers such entries too, but only if no node holds them.
//  3. A node that holds a client, and sees a statement that could cover it, asks the client whether it is alive. It
//     publishes the answer as a later stamp, so the entry of a second process escapes both rules.
//
// A covered entry is not listed. Start reading at [Resolve]; [Respond] has the third rule.
//
// The requests of an HTTP client have no connection and can reach any node, so their stamps alone order them: the
// latest request decides. A heartbeat shows which node has the client, but never undoes a deregistration.
//
// Copies from a link follow the rules of connections among themselves. They neither cover own registrations nor are
// covered by them, and clients see a copy only if nothing else is listed.
//
// # Decisions
//
//   - Entries are compared with the first statement of a connection, not with its latest. Otherwise a process that
//     deregisters would end a successor whose node is partitioned, and each repeated registration would make other
//     nodes ask their clients. For the same reason two links need no layer each: a link that repeats a batch does
//     not challenge the copies of the other one.
//   - An answer changes [Statement].Heard, and not the stamps that cover other entries. Otherwise two publishers of an
//     address would refute each other for ever.
//   - A covered entry does not count as held. So a node that resumes after a pause revives nothing that has ended
//     meanwhile, until it has heard from the client again.
//   - An adopted entry does not count as held either, or an instance that has expired at one node would live on at
//     another. It does not cover its original, whose node may still have the client.
//   - Only the node that takes a registration decides its life, even if another node has a deregistration first. That one
//     may lack the entry which shows a second process, and an override that it ended would not return.
//   - Connections and HTTP clients do not cover each other, because one process is never both.
package lifecycle
