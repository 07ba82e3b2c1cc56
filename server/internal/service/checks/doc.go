// Package checks probes instances, and stores a verdict about each. Persistent instances send no heartbeats, so they
// are checked by default, and clients see the verdict instead of the registered health. Ephemeral instances are checked
// only if an operator sets a check, and are healthy while both their client and the verdict say so.
//
// A working instance that is shown as unhealthy is worse than a dead one that is shown for some
// seconds longer. So one bad result is never enough, and a result that this node may have caused
// itself counts for nothing.
//
// This package schedules probes and judges their results. Package probe makes them.
//
// # Model
//
// Each live node owns some hosts and probes their instances; all nodes agree which. It probes those
// of one host at the same time, so that a dead host leads to one push. The results go to a [judge],
// which has no goroutine, socket or clock, so that a simulation can run it.
//
//   - Two refusals in a row, or three other bad results, make an instance unhealthy if no peer reaches
//     it. A number that an operator has set replaces both.
//   - All live peers are asked with the last probe, so that this takes no further time. Asking
//     only two could miss the one that has a route. A peer probes each port: its result for another
//     port of the host, which a firewall may block, is no evidence.
//   - There is no such verdict while a peer gives no result. The wait ends when the peer answers or
//     gossip declares it dead.
//   - The nodes that were asked must form a quorum. Raft alone does not ensure this: the write of a
//     partitioned node waits for a leader, and succeeds if the partition ends.
//   - If a peer reaches the instance, the verdict stays, and that peer probes it from then on.
//   - Peers probe an unhealthy instance once a minute, whatever the owner finds: a firewall can also
//     refuse the owner's connections.
//   - A node without a route abstains. If it is the owner, the results of its peers count.
//   - No answer counts only if some node has ever had one: the registry may be in another network
//     than the instance.
//   - A name or a gRPC service that does not exist is a failure if it existed before; see [probe.Denial].
//   - Three passed probes in a row make an instance healthy; one after a repeated registration.
//   - After a pause of the process, results of the time before count for nothing.
//
// A verdict is a persistent record. So it outlives restarts, and a repeated registration does not
// change it. The FSM treats it like any other record: a verdict without an instance has no effect,
// and the deregistration or the owner deletes it.
//
// The verdict about an ephemeral instance names its process. Each node ignores it for any other process at the address,
// so a new process inherits nothing, also while no quorum can delete the record. Without a quorum no verdict changes.
//
// # Starting
//
// For a new process the risks are the other way round: it has no callers to lose, and no evidence in its favor. So an
// ephemeral one is starting until its first passed probe. The ephemeral store keeps that state, and the node that has
// the client probes, because neither needs a quorum. The owner of the host takes over afterwards.
//
// A process that no node reaches is admitted if they reach no other instance of its service either: such a check
// counts as not set.
//
// # Outages
//
// Probes that may change a verdict go first and ignore the rate. When thousands of targets fail,
// verdicts take longer, and the rest of the node keeps working: a [pacer] shares the processor, a
// [spacer] spreads timeouts, one call asks a peer about many targets, and writes and reviews have limits.
//
// # Goroutines
//
//   - One worker for each round of probes in progress, and some idle ones. The node's timers
//     start them. Without targets there are none.
//   - One for each call to a peer, and for each probe that a peer has asked for.
//   - Run takes up the starting instances. One for each of those about which peers are being asked.
//   - One reviews the services and verdicts that have changed.
//   - One for each service with obsolete verdicts, and one for each deletion in progress.
package checks
