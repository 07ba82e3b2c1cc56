// Package fleet runs one application for each real SDK while nodes stop, crash and move their clients.
//
// Each application registers in one shared service, subscribes to it, listens to ten configurations, and prints its
// callbacks. Only those lines are judged, by three invariants:
//
//  1. No list lacks a living provider that it had before. After all nodes were down, this applies again when both
//     the provider and the subscriber have had their time to recover.
//  2. The last call of each listener is current within the bound of its SDK.
//  3. When `instance drain` or `--wait` succeeds, every application prints that state within a second. While all
//     nodes are up, these commands and `node drain --wait` must succeed.
//
// Each event has a cluster and a fleet of its own, and hits the three nodes in turn. The list and the configurations
// change during the event. A quiet period follows, because a later change would hide a lost one. Then the node
// returns, and one more change proves that everybody still listens.
//
// # Environment
//
//	ROLLCALL_TEST_FLEET_DIR  the directory for the table and the logs of failed events; without it no fleet runs
//	ROLLCALL_TEST_SDKS       a regular expression that selects SDKs
//	ROLLCALL_TEST_NACOS      host:port of a Nacos without authentication, for TestNacos
//	ROLLCALL_BINARY          the server to test, instead of building one
package fleet
