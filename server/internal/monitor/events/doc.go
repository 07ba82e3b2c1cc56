// Package events records what has happened to instances, services, configurations and nodes, and why.
// docs/reference/diagnostics.md describes it for users.
//
// Every node records the changes that it applies, so the cause of a removal outlives the node that saw
// it. Facts of one node, such as failed pushes, are recorded there. Nothing is replicated: a query asks
// all nodes and shows each event once, with the time of the node that recorded it first.
//
// # Invariants
//
//   - The stores' writers only copy a change into a queue. Texts are made later. Configurations are the
//     exception; see [Log.WatchConfigs].
//   - Replays of the Raft log, of a node's own files and of another node's log make no events: the nodes
//     that applied these changes live have them. Only a removal that a node learns of afterwards is
//     recorded, as late, and so is a difference to a snapshot or a backup.
//   - Only the collections in [Log.describe] make events, so no password or key gets here.
//     To add one, give it a case there and a kind in package api.
//   - The events of configurations come from [Log.WatchConfigs], which never reads a content. They have no
//     service, so nothing that selects or permits a service applies to them.
//   - The disk never stops a node: events then stay in memory. A line that cannot be read is skipped.
//
// # Bounds
//
// A fixed limit for each service would lose most causes when a thousand of its instances vanish at
// once. So the share of a service counts only when the memory is full, and the last removal of an
// instance is dropped last; see [store.evict]. Equal events of an instance are merged only if they follow
// each other, so its history keeps its order. The changes of operators are never merged.
// The configurations of a group have one share together, so that a large import displaces its own events.
//
// # Goroutines
//
// [Log.run] reads the files at the start. Then it turns the queue into events, and appends them to the file.
package events
