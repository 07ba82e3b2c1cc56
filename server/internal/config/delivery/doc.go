// Package delivery finds the listeners of configurations on all nodes, and says whether each has the
// content that it should have.
//
// # Invariants
//
//   - A node compares only after the leader has confirmed that it has every acknowledged write. Otherwise
//     its listeners would look current with the old content, so it is named as uncertain.
//   - A listener is current only by the checksum that it has reported or read. An acknowledged notice does not count.
//   - A wait counts the listeners that get its version apart from those of other gray releases.
//   - A listener that leaves without confirming stays pending until a like one arrives, on any node. Each
//     arrival stands for one departure, because several clients can share an address.
//   - A node without a leader cannot tell whether a listener leaves with the newest content, and compares it later.
//   - Nodes remember the listeners that have left. A wait ([Directory.Await]) remembers those of a node that restarts.
//   - A node sends one page and its counts. Only the arrivals and departures of the last moments are sent whole.
//
// The package starts no goroutine of its own; see package fanout.
package delivery
