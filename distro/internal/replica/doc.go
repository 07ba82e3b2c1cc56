// Package replica keeps the ephemeral instances of all nodes: one log per origin, written by
// that node alone, and a replica of it on every node. It is Scuttlebutt reconciliation (van
// Renesse et al., 2008) with push on change. [Core] is a state machine without goroutines,
// sockets or clocks; package distro runs it, and the simulation of the tests runs many.
//
// # Model
//
// An origin is one run of a node. It owns the instances of the clients that are connected to
// it, and of the HTTP clients whose heartbeats it receives. Each change of a key (service,
// publisher, cluster, ip, port) gets the next sequence number of its log. The log has a key
// once, at its newest change; tombstones stay for a while.
//
// No node changes another origin's entries, so there is nothing to merge. What readers see at an address is computed
// from all replicas, by the rules of package lifecycle. An entry is attached while a living node has the client, and
// otherwise an orphan. Orphans exist for one reason: the client needs time to register elsewhere.
//
// A standalone node runs the same code without peers. The logs in a node's [Journal] are those of
// dead origins after a restart, so a blackout leaves orphans instead of short lists.
//
// # Invariants
//
//   - A write is visible on the node that took it when the call returns. It waits for no other
//     node.
//   - A deregistration takes effect at once on every node that receives it.
//   - An instance whose client did not deregister disappears from a node's view only if a later
//     statement about its address covers it, or after a sync round of that node.
//   - Every wait has an end.
//
// # Sync
//
// There is one kind of message. Each has the length and digest of the sender's log, how far the
// receiver's log has arrived, and what the sender has of other logs. A node sends a peer
// everything after its last known position, waits for the reply, and sends what has accumulated.
// Without a reply it sends again from the same position. So messages may be lost, repeated or
// reordered, and a peer costs one position in the log. Joining, catching up and healing are the
// same exchange.
//
// If nothing changes, each node sends a message every 500 ms, to the peer that has waited
// longest for one. A log that its origin does not deliver, for the time of three such messages
// or because it is dead, is fetched from a peer that has more of it. That covers one-way
// partitions, and changes that a dying node told only one peer.
//
// In a sync round a node asks all peers for an answer, and waits until its replicas have reached
// all lengths in the answers. It then knows everything that any peer knew when the round began.
// One question serves all that waits.
//
// Log and replica:
//
//   - While a log is transferred in several parts, the replica is not a state of it: a key that
//     changes meanwhile moves to the end. The replica is complete when it reaches the length
//     that came with the newest part. Only complete replicas are passed on, so if an origin fails
//     during a transfer, no other node learns of the parts that have arrived.
//   - An origin forgets a tombstone after [Config.Memory], unless a living peer has not received it or it still covers
//     an orphan. All replicas forget the same ones, because the floor travels with each message. A
//     peer that missed some gets the log from the start, as a new replica. The old one is kept
//     like that of a dead origin until the new one is complete.
//   - Same length, but another digest: the log is fetched again. This repairs program faults.
//
// # Removal that no client requested
//
// A node removes an instance from its view only after a sync round, because the client may be
// at another node and the news of that on its way. This holds for the origin of a lost client,
// for each node that receives such a removal, for the replica of a dead origin, and before an
// HTTP client is marked unhealthy. No round is needed for what has ended before a node started.
//
//   - A round waits for peers that are alive, that another peer reports as alive, or that died
//     after the client was lost. For dead peers, the origin of an HTTP client instead waits until
//     none of their replicas is left, since the client may send its heartbeats to a partitioned
//     node. If that node is proven to have stopped, the wait ends [Config.Grace] after the proof.
//   - A round takes the grace period at most, six of them at the origin of an HTTP client.
//   - When a node joins, all HTTP clients get a full heartbeat period: their heartbeats may have gone
//     there. Nodes that restart delay an expiry by less than a grace period in all, and nodes that return from a
//     partition by 3 min. Each limit counts from the timeout of the client; see [consistency.Postpone].
//   - While any node makes clients wait, these removals are postponed, for 3 min at most: the
//     client may be waiting there.
//   - A node that may not know who is alive removes nothing: for 6 s after a pause or a time
//     without a Raft leader, and while it has no contact to one, for 20 grace periods in a row at most.
//     So a minority keeps the majority's instances. It shows those of connections that it lost as
//     unhealthy. After a pause of under a second, a node waits for as long as that pause took. A time without a leader
//     counts after 3 s, or as soon as a peer stops answering in it.
//
// The log of a dead origin ends as a whole after its grace period (45 s on a default node; 3 min if the node only does
// not answer), unless a peer reports that it runs. Each node does this by itself, and tells its peers, which counts for
// those that have never seen the origin run. An ended log is still replicated and saved; see deadlog.go. New entries
// of a silent origin, relayed by a peer, keep its log listed for at least one more short grace period.
//
// Until then, probes can mark an instance as unhealthy: only one for which nobody vouches, and only if a node that has
// reached it before, and is in contact with a leader, no longer can. See reach.go.
//
// # HTTP clients
//
// They send requests and heartbeats to any node. Rendezvous hashing says where those are forwarded; the node that
// gets them writes the entry and keeps the timer, and the former owner then removes its own. When an origin dies, the
// next owner adopts its HTTP clients, whose next heartbeat may come after the grace period. A node does not adopt from
// its own earlier run while there is another node, and a second adoption goes to a node that has run for longer.
//
// # Decisions
//
//   - That a client is lost is known to its origin only, until the removal. Other nodes need
//     not know it earlier: a registration elsewhere is newer and hides the entry.
//   - A message with parts waits for its reply, so a slow peer gets few large ones. Twenty may
//     go at once; then there are 5 ms between two, so that small ones do not cost a message
//     for each change.
//   - A publication is never split over two messages: what was published at once is seen at
//     once.
package replica
