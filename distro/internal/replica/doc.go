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
// No node changes another origin's entries, so there is nothing to merge. What readers see at
// an address is computed from all replicas: an entry is attached while a living node has the
// client, otherwise it is an orphan. Orphans exist for one reason: the client needs time to
// register elsewhere.
//
// A standalone node runs the same code without peers. The logs in a node's [Journal] are those of
// dead origins after a restart, so a blackout leaves orphans instead of short lists.
//
// # Invariants
//
//   - A write is visible on the node that took it when the call returns. It waits for no other
//     node.
//   - A deregistration takes effect at once on every node that receives it. One in the name of
//     another node's connection waits until the entry is an orphan.
//   - An instance whose client did not deregister disappears from a node's view only if a newer
//     entry of its address replaces it, or after a sync round of that node.
//   - Every wait has an end.
//   - Clocks decide only which of two attached entries of one address clients see, which of two
//     copies stays, and which of two statements of an HTTP client counts.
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
//   - An origin forgets its oldest tombstones: it keeps 1,000 and an eighth of its entries, and
//     more while a peer has not received them, a client is waited for, or one still hides an
//     orphan. All replicas forget the same ones, because the floor travels with each message. A
//     peer that missed some gets the log from the start, as a new replica. The old one is kept
//     like that of a dead origin until the new one is complete.
//   - Same length, but another digest: the log is fetched again. This repairs program faults.
//
// # What readers see
//
//   - An attached entry hides orphans, so a client that registers elsewhere takes its instance
//     over and no other node has to write. Of several attached ones clients see the newest.
//   - A registration names the other publishers of its address, and when it ends, their
//     orphans end too. Otherwise a deregistered instance would show again as the orphan of a
//     dead node. Names, not times: with clocks an hour apart, "older than t" covers
//     registrations that the writer never saw.
//   - A node may write a deregistration in the name of a connection of another node, whose client
//     has reconnected. It ends that entry as soon as it is an orphan. If the other node answers
//     and keeps the entry, the connection is open, and the deregistration is retracted.
//   - The last run of a node is later than its earlier ones, whatever their clocks said.
//   - A copy from another registry (naming.Instance.IsCopy) may repeat an outdated list. So clients
//     see an attached own registration before it, whichever is newer. A copy hides an orphan, but
//     does not name it: the orphan shows again if the copy ends within its grace period. Nor does a
//     registration name a copy, because the link's connection may bring the address again later.
//     A copy names only copies that are orphans: an attached one may be that of a second link.
//     It names them again when it is withdrawn. A link that has reconnected withdraws the copies of
//     its earlier connections in their name. A restarted link cannot, so an origin also removes the
//     copy of a lost connection if a newer one is attached.
//   - A link that has seen a client register in the other registry says so. That ends the client's
//     orphans here, as a registration at another node would.
//
// # Removal that no client requested
//
// A node removes an instance from its view only after a sync round, because the client may be
// at another node and the news of that on its way. This holds for the origin of a lost client,
// for each node that receives such a removal, for the replica of a dead origin, and before an
// HTTP client is marked unhealthy. No round is
// needed if the client is seen elsewhere, or if a starting node receives only the tombstone.
//
//   - A round waits for peers that are alive, that another peer reports as alive, or that died
//     after the client was lost. For dead peers, the origin of an HTTP client instead waits until
//     none of their replicas is left, since the client may send its heartbeats to a partitioned
//     node. If that node is proven to have stopped, the wait ends [Config.Grace] after the proof.
//   - A round takes the grace period at most, six of them at the origin of an HTTP client.
//   - When a node joins, and after a pause, all HTTP clients get a full heartbeat period: their
//     heartbeats may have gone elsewhere.
//   - While any node makes clients wait, these removals are postponed, for 3 min at most: the
//     client may be waiting there.
//   - A node that may not know who is alive removes nothing: for 6 s after a pause or a time
//     without a Raft leader, and while it has no contact to one, for 20 grace periods at most.
//     So a minority keeps the majority's instances. It shows those of connections that it lost as
//     unhealthy.
//
// The replica of a dead origin is dropped as a whole after its grace period (45 s on a default node; 3 min if the
// node only does not answer), unless a peer reports that it runs. Each node does this by itself,
// and then ignores the replicas that others still have. It tells them that it did, which counts
// for those that have never seen the origin run. A tombstone that still hides an orphan moves into
// the node's own log.
// New entries of a silent origin, relayed by a peer, keep its replica for at least one more short grace period.
//
// Until then, probes can mark an instance as unhealthy: only one for which nobody vouches, and only at a node that has
// reached it before and is in contact with a leader. See reach.go.
//
// # HTTP clients
//
// They send requests and heartbeats to any node. Rendezvous hashing says where those are
// forwarded; the node that gets them has the entry and keeps the timer.
//
//   - The newest statement of the client counts: registration, heartbeat or deregistration. A
//     heartbeat is written only if this node's log does not have the newest entry already. The
//     former owner then removes its older copy.
//   - A deregistration counts also at a node that does not know the instance yet: a client may send
//     it to another node than the registration, a moment later.
//   - What the client did not say keeps the old time: an expired heartbeat, the mark
//     "unhealthy", and the copy that the next owner makes of a dead origin's entry. With a new
//     time, instances that were deregistered on the other side of a partition would come back.
//   - An expired heartbeat does not end other nodes' copies: one of them may have the client. An
//     earlier run of the same node has none, and neither has a node that stopped [Config.Grace] ago.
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
