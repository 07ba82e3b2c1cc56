// Package delivery finds the listeners of configurations on all nodes, and says whether each has the
// content that it should have.
//
// # Invariants
//
//   - A node compares only after the leader has confirmed that it has every acknowledged write. Otherwise
//     its listeners would look current with the old content, so it is named as uncertain.
//   - A listener is current only by the checksum that it has reported or read. An acknowledged notice does not count.
//   - A wait counts the listeners that get its version apart from those of other gray releases.
//   - A listener that has left is compared with the content that it would get now, so it can become pending by a later
//     change. Package confirm decides whether it has returned, and when it is given up.
//   - For a list, a node sends one page, its counts, and the receipts of recent arrivals and departures.
//
// The package starts no goroutine of its own; see package fanout.
package delivery
