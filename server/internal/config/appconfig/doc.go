// Package appconfig keeps the configurations of applications, for clients that use one server address
// for services and configurations. [Store] has the use cases; the front ends translate.
//
// The key of a configuration is a [naming.ServiceKey] with the data id as Name. Permissions and patterns
// therefore work as they do for services.
//
// # Records
//
// Each change makes a [Version] with the next number, in a record of its own that is only written once.
// The head, one small record for each configuration, lists the versions: the live ones, which are the
// main content and the gray releases, and the former ones. A change writes its version, the head and the
// deletions of old versions in one atomic update, on the condition that head and data key are unchanged.
//
// Up to format 5, one record has the present version and five former ones; see legacy.go. The store
// reads such records. The first write makes the data key, and starts the conversion of all of them.
//
// # Invariants
//
//   - "It does not exist" makes clients forget their own copy. A node says so, or that something has
//     changed, only after it has asked the leader whether its data is complete. Without a leader the
//     client is told to try again, and so it is while the cluster may have lost its data; see lost.go.
//   - Content that is there already is success without a write and without a notice: thousands of
//     processes publish the same at their start.
//   - Each node tells its own clients what has changed, from the log that all nodes apply; see package watch.
//   - Contents are secrets. Records are encrypted with the data key, which only the secret of the cluster
//     reveals. A node that cannot decrypt a record refuses to read it, and never says that it does not exist.
//   - Only live versions can fill the limit. Previous ones and the marks of removals give way to them, but for
//     the protected ones: the newest five of a main content. These can fill a multiple of the limit; see retention.go.
//   - [Limits.Versions] and [Limits.Age] apply to all previous versions. Their defaults, which zero selects, spare
//     the newest five. A node drops by its own limits, from the newest head and on the condition that it is unchanged.
//   - In a namespace with approval, a change is written only as part of an approved proposal, or as one of the
//     exceptions in approval.go. Every write is conditional on the namespace's setting; see package proposal.
//   - A write with a [Base] discards no change that its author has not seen, unless it confirms that; see base.go.
//   - A write with a [Rollout] publishes its content as a gray release, which only that rollout promotes; see
//     staged.go.
//   - A secret configuration stays secret until a write asks for the opposite; see secret.go.
//   - The restore of this cluster's backup adds versions, so a number never has two meanings; see [ContinueHistory].
//   - A value that is stored already passes every limit; see [exemption].
//
// # Goroutines
//
//   - maintain drops old versions, converts records and completes the replacement of a key, until Run ends.
//   - Short-lived ones index the changed heads and notify their listeners, reload the records, and write the
//     waiting mappings of Dubbo. The state machine only queues names; a request that needs the index catches up first.
//   - Work on many records runs up to 64 goroutines until it returns, so that writes share log entries.
//
// # Decisions
//
//   - Any node writes, with the condition that the head has not changed since it was read. A lock at the
//     leader would save some repetitions, and need a call between nodes. Within a node the writers of a
//     configuration take turns, because a write that loses a conflict takes a log entry too.
//   - A change is prepared and checked before its writer takes the turn; see change.go. After a conflict, its
//     content is parsed and compressed again only if an edit has produced another one.
//   - Contents that clients read stay decrypted in a bounded cache until their head changes; see cache.go.
//   - The age of a former version counts from its replacement. So the content that ran for a year can be
//     restored after a bad change.
//   - [Store.Set] treats Dubbo's mappings and definitions specially; see package quirks.
//   - The rule identifies a gray release. The name that a client of Nacos gives it is an alias, which each of its
//     versions repeats. In the head it would be lost when a node of 0.7.0 writes that; see alias.go.
//   - A removal is recorded for 30 days, so that listeners and fuzzy watches can tell it from a configuration
//     that is not imported yet.
package appconfig
