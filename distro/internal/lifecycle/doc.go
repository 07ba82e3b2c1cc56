// Package lifecycle decides which registrations of an address are listed, and which process they belong to. Its
// functions are pure: they take the entries that one node has for one address (service, cluster, ip and port). Package
// replica stores and replicates those entries, and carries out the decisions.
//
// This comment states every rule. The files in testdata show the rules at work.
//
// # Guarantees
//
//   - A node that has received a deregistration never lists that registration again.
//   - An instance stays listed if its client reconnects within the grace period.
//   - A gRPC process that deregisters does not remove its successor at the same address.
//   - A registration can tell whether it continues the life of an earlier one.
//
// docs/reference/guarantees.md has the exceptions.
//
// # Model
//
// Nacos clients send no identity, so no node can tell whether two connections belong to one process. The rules do not
// try to. They compare stamps of the clock that the nodes share. A deregistration ends the entries whose clients have
// not been heard since the deregistering connection appeared, because those may be its own earlier connections. A
// second process escapes that by answering when its node asks whether it is alive.
//
// A node has one [Entry] for each publisher and each node that has written about it. A publisher is of one [Kind]:
//
//   - A gRPC connection. A client that reconnects is a new publisher.
//   - An HTTP client. It has no connection, so it is the same publisher at all nodes.
//   - The connection of a link, whose entries are copies from another registry. Copies follow the rules of connections.
//
// gRPC and HTTP entries are own entries, and form one layer. Copies form another. The listed entries of both layers go
// to the store, which shows clients a copy only if no own entry is listed. Entries of a fourth kind carry the results
// of probes; they are never listed, and affect no other entry.
//
// An entry consists of a [Statement], which is the same at all nodes, and a [Liveness], which each node judges itself:
//
//   - Attached: a living node has the client.
//   - Orphan: the connection or its node is lost, and the grace period runs.
//   - Leaving: a peer has removed the entry without a request, and no sync round has confirmed that yet.
//   - Unconfirmed: the same, for an entry that this node did not list. Also a registration whose node has heard the
//     client after its own grace period, until that node is listed again.
//   - Ended: the entry is deregistered or removed, or the grace period of its node is over.
//
// The first three are listable, even if they are covered. An entry is held if it is Attached, not adopted, and was not
// covered when the node last resolved the address.
//
// Below, "before" and "after" exclude equal stamps. A stamp that is not set is 0, which is before all others.
//
// # Stamps
//
// A [Request] sets Time and Heard to the time of its arrival. The other stamps depend on the request:
//
//	request                                     Since                  Ends
//	registration, connection not registered     Time                   unchanged
//	registration, connection registered         unchanged              unchanged
//	deregistration, connection registered       unchanged              Since
//	deregistration, connection not registered   the opening (see S2)   Since
//	HTTP registration                           Time                   unchanged
//	HTTP deregistration                         Time                   Time
//
// "Unchanged" refers to the entry that the node itself has written for the publisher.
//
// A deregistration makes its entry Ended, also at a node that had no entry. A withdrawal, for an instance that a
// publisher merely no longer lists, is a deregistration that does not end the life.
//
//   - S1. An HTTP request is ignored unless it is after the Time of that node's entry. The request of a connection is
//     never ignored: it is dated just after that Time instead. While a connection is registered, a request does not
//     lower its Heard.
//   - S2. The opening of a connection counts as no later than the request, and no earlier than the entry's Ends.
//   - S3. A link that has reconnected withdraws a copy as the publisher that has registered it. The new entry then
//     continues the statement of the listed one, even if that is from another node.
//   - S4. An answer of the client sets Heard, and nothing else.
//   - S5. A connection that ends becomes an Orphan. A Heard within the last second before the end falls to the start of
//     that second, but not below Time. If the client has closed the connection itself, ReturnBy is set to the time by
//     which a reconnect is expected.
//   - S6. A removal without a request, such as an expiry, changes no stamp.
//   - S7. A heartbeat needs a listed entry of its client. The node that gets the heartbeat takes over: it writes the
//     listed statement as its own entry, not adopted, with the heartbeat as Heard. But if the listed entry is its own,
//     healthy, not adopted and not challenged (see "Responses"), it only remembers the heartbeat.
//   - S8. A node adopts the HTTP client of a lost node by a takeover that keeps Heard, and marks the entry as adopted.
//
// # Lists
//
// [Resolve] lists an entry e if it is listable, not covered, and not hidden.
//
// Only an entry o of the same kind can cover e, so gRPC, HTTP and copies never cover each other. It does not matter
// whether o is itself listed, covered or Ended. There are two ways:
//
//   - C1. o deregisters e, whether or not e is held. For connections, o.Ends is after e.Heard. For HTTP, o.Ends is at
//     or after e.Time, so a heartbeat never undoes a deregistration. If o has the publisher of the connection e
//     (S3), and has not registered again since its deregistration, it is enough that o.Time is after e.Heard.
//   - C2. o supersedes e, and e is not held. o supersedes e if it is newer and not Unconfirmed. For connections, newer
//     means that o.Since is after e.Heard. For HTTP, o.Time is at or after e.Time, and either o.Heard is after e.Heard,
//     or the two are equal and only o has expired.
//
// A covered entry is not held, so it stays covered until its Heard escapes both rules. The entries of a node that
// returns after its grace period start as covered too, and stay so only if C1 or C2 applies.
//
// An Attached connection, also that of a link, is never hidden. Any other entry e is hidden by an entry o that is
// listable and not covered, for as long as one of these rules applies:
//
//   - H1. o has the same publisher, and outranks e. The first difference decides the rank: not Leaving, later Time,
//     Attached, later Heard, not adopted, greater node name, later run of that node.
//   - H2. o has another publisher in the same layer, o is Attached and e is not, and o.Heard is after e.Time.
//
// # Responses
//
// [Respond] says what a node must do about its own registration e, unless that has Ended. Only other
// entries of the same kind matter, except for Left, which counts in the whole layer.
//
// An entry o challenges a connection e if o deregisters e, is newer than e, or has a Left after e.Heard. It challenges
// an HTTP entry e if o.Heard is at or after e.Heard. The liveness of o does not matter.
//
//   - R1. An Attached connection: ask the client if e is challenged, and publish the answer (S4).
//   - R2. A lost connection: withdraw e if it is covered.
//   - R3. An HTTP entry: withdraw e if some o deregisters it or supersedes it, or is listable, not covered and outranks
//     it. In these comparisons, the last heartbeat that the node remembers counts as e.Heard.
//   - R4. An HTTP entry that stays: publish that heartbeat as Heard if it is later and e is challenged.
//
// Otherwise the node keeps e as it is. It may forget an entry that is not listed if another one supersedes it and has
// no earlier Ends and no earlier Left; see [Redundant].
//
// # Lives
//
// A [naming.Life] tells the processes at an address apart. It has three stamps:
//
//   - Born is the first registration of the process.
//   - Left is the last deregistration. It ends the overrides and drains from before it.
//   - Restarted is the last registration after a process is known to have ended. It ends an earlier drain that has no
//     end time.
//
// A registered connection keeps its life when it sends a request. Every other request, including each HTTP request,
// gets its life from [Inherit], with the entries that its node has at that moment. A deregistration of an own entry
// then sets Left to its Time. Such an entry, with Left equal to Time, is called deregistered.
//
// Inherit takes four steps for a statement s. Its connection was opened at "opened", which for HTTP is s.Since.
//
// Step 1 finds the predecessor p. The candidates are the entries in the layer of s whose Since is before s.Since, of
// any liveness, including the earlier entry of the same publisher. The one that was present last wins. A held entry
// without ReturnBy is present now; any other one was present until the later of Heard and ReturnBy. Of several that
// tie, the first in the slice wins.
//
// Step 2 takes the inherited life. That is the life of s if s is being corrected, otherwise that of p, otherwise
// empty. But one process never uses both gRPC and HTTP. So if the life is that of p, and p has another kind than s,
// Born comes from the candidate of the kind of s that was present last. It is unset if there is none, or if that
// candidate is deregistered, has expired, or has a ReturnBy before opened.
//
// Step 3 classifies the registration, and changes the inherited life accordingly. The first class that fits applies:
//
//   - restart: s is an own entry, and the process of p has a known end that is after the inherited Restarted. The end
//     is p.Time if p is deregistered and p.Time is before s.Since. Otherwise it is p.ReturnBy, if that is set and
//     before opened. Born and Restarted become s.Since.
//   - firstSeen: s has no life yet. There is no p, or p is not listable and p.ReturnBy is unset or before opened.
//     Born becomes s.Since. Restarted stays, because nothing proves that a process has ended.
//   - otherProtocol: the inherited Born is unset. Born becomes s.Since. Left and Restarted stay, because the process
//     of p may still run, and its overrides must not end.
//   - reconnect: anything else, which includes a second process beside a running one of its kind. The life stays.
//
// One more class overrules these four. An overlappingSuccessor has registered while a process was still running that
// has deregistered since. Let b be the Born that s would get. There are two ways:
//
//   - O1. s is a gRPC connection, and a deregistered one has the Born b, a Since before s.Since, and a Time after
//     s.Since. Born becomes s.Since.
//   - O2. s is an own entry, and a deregistered entry of the other own kind has a Born before b and a Time after b. No
//     held entry of that kind has a Born before b, and the inherited Left is earlier than the stamp just before b.
//     Born becomes b.
//
// In both, Restarted becomes the new Born, and Left the stamp just before it. Two HTTP processes are one publisher, so
// neither rule applies: the deregistration removes the successor too, whose next registration is a restart.
//
// Step 4 looks for a missed deregistration. It raises Left to the Left of any entry, if that stamp is before s.Since
// and no process has outlived it. A process has outlived a stamp if it has an own entry whose Since is before the
// stamp, and that entry is either held, or a gRPC connection whose Heard is after the stamp.
//
// Entries arrive in any order, so the node of an Attached entry corrects its life. It runs Inherit again, with the life
// that the entry has, whenever a deregistration, a removal, or an entry with a later Left arrives. A takeover (S7, S8)
// runs it in the same way. Apart from these rules, package replica sets Born to Time if a registration has a start
// marker in its metadata that differs from those of all listed entries.
//
// # Starting
//
// A registration in a cluster with a health check is Checked. It is also Starting, unless an entry of its kind with the
// same [naming.Life.Began] is neither Starting nor deregistered. So a client that reconnects or moves keeps its state,
// and so does one that had registered before the check was set. The rule applies again when a corrected life has
// another Began. The node of an Attached entry ends the state when a probe passes. Starting affects no other rule.
//
// # Example
//
// Connection A registers at second 1, and is firstSeen with Born 1. B registers at second 5 while A is held, and is a
// reconnect with Born 1. Both are listed, and the node of A asks its client (R1).
//
//   - If B deregisters at 9, its Ends is 5. That covers A (C1), unless A has answered after 5.
//   - If A deregisters at 9, its Ends is 1, and B stays listed. B is corrected as an overlappingSuccessor: Born 5,
//     Restarted 5, and Left just before 5.
//
// # Decisions
//
//   - Entries are compared with the first statement of a connection, not with its latest. Otherwise a process that
//     deregisters would end a successor whose node is partitioned, and each repeated registration would make other
//     nodes ask their clients. For the same reason two links need no layer each: a link that repeats a batch does
//     not challenge the copies of the other one.
//   - An answer changes Heard, and not the stamps that cover other entries. Otherwise two publishers of an address
//     would refute each other for ever.
//   - A covered entry does not count as held. So a node that resumes after a pause revives nothing that has ended
//     meanwhile, until it has heard from the client again.
//   - An adopted entry does not count as held either, or an instance that has expired at one node would live on at
//     another. It does not cover its original, whose node may still have the client.
//   - The node that accepts a registration decides whether it comes from a new process. Another node may have the
//     deregistration, but not yet the entry of a second process. It would end the overrides of that process, and
//     nothing could restore them.
//   - Connections and HTTP clients do not cover each other, because one process is never both.
//   - Only a deregistration hands an address over to a process that has overlapped. A client that has merely timed out
//     may return, and must then still be drained.
package lifecycle
