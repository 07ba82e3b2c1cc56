// Package transfer moves sets of configurations into and out of the store: it receives zips, turns
// their files and the sources of a clone into the items of [appconfig.Store.Import], and writes exports.
// [Change] is the use case of import, clone, bulk removal and undo: it makes a plan, and applies exactly that plan.
// [Compare] finds the differences between two namespaces.
// The front ends check the permissions, or pass in the check. [Seed] loads files into a new cluster.
//
// # Decisions
//
//   - An upload stays in memory, packed. Contents are secrets, and a temporary file would not be encrypted.
//   - Items read their content again for the write, so that a large set is never in memory unpacked.
//   - No node stores a plan. Its id is a hash, and the request that applies it carries the files again, so any node
//     can serve it. A refusal returns the present plan, which the caller compares with its own.
//   - An apply and an undo keep to their own plan, so a caller that shows no preview needs only one request.
//   - No record lists a batch. Each version has its ID and its size, so an undo finds it in the history, lasts as long as
//     that does, and knows when a part is missing. Older releases ignore the field.
//   - An export records each version in the metadata, with a new source ID. The store remembers what the applies of
//     each source have written or found equal. So an apply need not change its files, which are often a checkout, and
//     yet they have a base; see base.go.
//   - An export has not seen a configuration that it has no item for. So no clocks decide what was created after it.
//   - A plan is no transaction. A write that comes in after the comparison stops the change at that configuration.
//
// # Goroutines
//
// [Seed] has one until it has loaded its sources.
package transfer
