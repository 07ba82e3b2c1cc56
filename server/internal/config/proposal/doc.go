// Package proposal lets a second person approve a change of configurations. [Store] has the use cases: the setting of a
// namespace, proposing, reviewing and deciding. The store of configurations refuses the writes that need approval.
//
// Proposing is a mode of every write. The write runs as a dry run, and an [appconfig.Collector] keeps the versions that
// it would add. So a prune, a rollback or an undo is resolved when it is proposed, and none needs code of its own here.
//
// # Records
//
// A proposal has one record with its author, its decisions and the revision of each configuration that the author saw.
// Its versions are written first, encrypted and each in its own record, because one write holds 1 MB. A further record
// lists the versions that are published; each publication updates it in the same write.
//
// # Invariants
//
//   - The versions of a proposal never change, and its ID is random. So the ID names exactly what was reviewed.
//   - An approval checks all versions, then stores the decision, then publishes. Each publication is conditional on the
//     revision of its configuration and on the record of the proposal. A rejection is conditional on that record and on
//     the list. So nothing is written twice or after a rejection, and a complete proposal cannot be rejected.
//
// # Goroutines
//
//   - One deletes expired proposals, and the versions of those that were never stored ([Store.Run]).
//   - Proposing runs up to 64 until it returns, so that the writes share log entries.
//
// # Decisions
//
//   - The published versions are listed, not computed from the history, because the history can drop them.
//   - Only the setting needs a new format. An older release ignores proposals, so a cluster can return to it as soon as
//     approval is off everywhere.
//   - A new proposal must fit into the quota beside the live configurations and all other proposals. Publications ignore
//     proposals, because a proposal must not block a repair, or its own approval.
//   - The restore of a configuration within a day of its removal needs no approval, like a rollback.
//   - Administrators may reject, so that a proposal can be closed after its role has lost all members.
package proposal
