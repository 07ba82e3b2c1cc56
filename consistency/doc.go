// Package consistency holds what both replicated stores share: the published instance, the
// record, the in-memory table of both, the contract of a store, and the router that selects
// one of the two stores.
//
// # Invariants
//
//   - A published instance is stored on its own, never as part of a service's list. It is
//     keyed by its publisher (the id of a gRPC connection, or ip:port of a client that
//     registers over HTTP), so the removal of an old connection cannot remove what a new one
//     registered. [Store.Publish] replaces everything that a publisher has in a service.
//   - Settings, overrides, namespaces, switches and whatever else operators write are
//     records: a collection, an optional service, a name and a value that only the owner of
//     the collection reads. A new collection needs no change here or in raftstore.
//   - A change is sent as an operation: "set these fields of the record". Fields that nobody
//     set stay unset, and fields that this version does not know are kept. A change whose
//     validity depends on the stored value has a condition, and is repeated after
//     [ErrConflict].
//   - An update costs time in proportion to its own size and that of its records, because all readers wait for it.
//     A store bounds the update when it accepts it ([Update.Check]), and never when it applies it.
//   - A write carries its [Cause], its actor and its request id. A context carries deadline,
//     cancellation and the caller's identity, which is copied into the write.
//   - The table emits each [Change] on every node that applies it. That is the only source of
//     what happened to an instance or a record, and why. It stores neither cause nor actor.
//   - The state changes first, then watchers get the changes, then listeners get
//     [ServiceChanged]. Listeners receive keys and read the newest state, so a lost, repeated
//     or reordered notice cannot deliver old data.
//   - Each store owns one [DataStore] and is its only writer.
//   - Stored values are immutable, because readers share them.
//
// # Decisions
//
//   - A registration, a batch and a deregistration are one operation each, with one notice.
//     Otherwise subscribers could see half a batch.
//   - [Store.Stat] answers in constant time whether a service exists and which kind it has.
//     Reading the whole service would make each registration as expensive as the service is
//     large.
//   - A change that depends on stored data runs in [Router.Decide], and not after a consistent read, which would
//     double its round trips. Only a [Tx] has the methods that write, so a front end and the use cases
//     that it calls make one decision by passing it on. A function without that parameter makes its own.
//   - A decision about one service or configuration does not wait for changes of others. Near a limit on all of
//     them, its scope is [Everything]. Concurrent writers can still exceed that limit by one write each.
//   - A service without instances and records does not exist here. Package registry lists it
//     for some time after it has become empty.
package consistency
