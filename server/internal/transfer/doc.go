// Package transfer moves sets of configurations into and out of the store: it receives zips, turns
// their files and the sources of a clone into the items of [appconfig.Store.Import], and writes exports.
// The front ends check the rights before they call it. [Seed] loads files into a new cluster.
//
// # Decisions
//
//   - An upload stays in memory, packed. Contents are secrets, and a temporary file would not be encrypted.
//   - Items read their content again for the write, so that a set is never in memory unpacked.
//
// # Goroutines
//
// [Seed] has one. It loads the seed, and passes on a failure of the persistent store until Close.
package transfer
