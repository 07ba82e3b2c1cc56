// Package appconfig keeps the configurations of applications, for clients that use one server address
// for services and configurations. [Store] has the use cases; the front ends translate.
//
// A configuration is a persistent record. Its key is a [naming.ServiceKey] with the data id as Name.
// Permissions and patterns therefore work as they do for services.
//
// # Invariants
//
//   - "It does not exist" makes clients forget their own copy. A node says so, or that something has
//     changed, only after it has asked the leader whether its data is complete. Without a leader the
//     client is told to try again.
//   - Content that is there already is success without a write and without a notice: thousands of
//     processes publish the same at their start.
//   - Each node tells its own clients what has changed, from the log that all nodes apply. A notice has
//     no content; the client compares checksums, so that a lost or repeated notice does no harm.
//   - A client may listen to what it may not read. Its notices are withheld until it gets the permission.
//   - Contents are secrets. Records are encrypted with a key that only the secret of the cluster reveals.
//     A node that cannot decrypt a record refuses to read it, and never says that it does not exist.
//   - A restore can replace that key while a write is under way. The writer then writes again.
//
// # Goroutines
//
//   - One forgets old removals.
//   - Short-lived ones reload the records, remind listeners, and write the waiting mappings of Dubbo.
//
// # Decisions
//
//   - Any node writes, with the condition that the record has not changed since it was read. A lock at the
//     leader would save some repetitions, and need a call between nodes. Within a node the writers of a
//     record take turns, because a write that loses a conflict takes a log entry too.
//   - [Store.Set] treats Dubbo's mappings and definitions specially; see package quirks.
//   - A client may listen to a configuration that was never stored in this cluster, because it has not been
//     imported yet. The client gets no notification and keeps its copy. A removal, in contrast, is recorded
//     for 30 days and clients are notified of it.
package appconfig
