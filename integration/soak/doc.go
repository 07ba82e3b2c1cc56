// Package soak runs three nodes under a steady mix of all features, and fails if their use of memory,
// goroutines, files or disk grows.
//
// `make soak` runs TestSoak. It needs Linux. The other tests of the package are fast, and start no node.
//
// # The mix
//
// Each part of the mix begins a round at a fixed rate. A round creates data under unique names, verifies
// it, and deletes it, so the amount of stored data stays constant.
// A link joins n1 to a node of another site, and copies the instances of all parts.
// Node n3 is restarted now and then, by turns with SIGTERM and SIGKILL.
//
// Some stores are bounded but would grow for hours at that rate: events, audit, history of configurations,
// tombstones and the Raft log. Extra rounds of the mix fill them at the start, and the run fails unless they are
// full within ten minutes.
//
// # The judgement
//
// The warm-up is half an hour. After it, a series has grown if
//
//   - its floor in the last third is above its floor in the first third, or
//   - its floor in the last tenth is above its maximum in the first half,
//
// by more than its tolerance. The floor is the value that a tenth of the samples are below. A leak raises it,
// while bursts of work and the cycles of logs do not. A restart hides a leak in the process, so only the data
// folder of n3 is judged.
//
// A part has worked if three quarters of its rounds have succeeded in each third.
//
// # Environment
//
//	ROLLCALL_TEST_SOAK      duration of TestSoak; empty: it is skipped
//	ROLLCALL_TEST_SOAK_DIR  folder for samples, chart, profiles and logs
//
// Goroutines: one for each part, each round in progress and each store that is being filled, and one that
// restarts n3.
package soak
