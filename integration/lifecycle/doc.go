// Package lifecycle checks the lists of three whole nodes under overlapping faults. Clients register, move and
// deregister, while observers poll each node. The judge knows only the faults, and what clients sent and saw.
//
// # Rules
//
//   - A node that has received a deregistration never lists that life of the address again.
//   - A living instance does not leave a list, if its client reconnects within the grace period. In particular, the
//     deregistration of a predecessor does not remove it.
//   - After 5 s without faults, each node has received all requests. It lists each living instance with its newest
//     metadata, also if the predecessor was disabled.
//
// Each exemption is a function of the judge. The judge also derives when a node must have received a request.
//
// # Environment
//
//	ROLLCALL_SIM_SEEDS         number of seeds (2)
//	ROLLCALL_SIM_FIRST         the first seed (1)
//	ROLLCALL_SIM_SEED          runs one seed, and with -v prints its whole history
//	ROLLCALL_TEST_PROCESSES=1  uses real processes in network namespaces
//
// A seed determines the random choices, but not the scheduling of goroutines, so two runs can differ.
package lifecycle
