// Package integration tests the real rollcall binary from outside: over HTTP, gRPC and
// UDP, with official SDKs, on one node and on clusters.
//
// [StartNode] and [StartCluster] start processes, or simulated nodes within [Simulate]. [Params], [Conn] and [UDP] are raw
// clients, which can also send invalid requests. [Fleet] is a group of clients that behave
// like SDKs. [Network] gives each node a host of its own in a network namespace.
// [Cluster.Check] requires that all nodes agree and that no acknowledged write is lost.
// TestClaims makes faults, and verifies each success of a wait or of status against clients.
// Package lifecycle combines faults, and checks that no deregistered instance returns and no living one leaves.
//
// # What runs where
//
// With -short, a test that would start its own processes is skipped. That leaves the simulated tests, and those on one
// shared node. Tests of Helm, of clients in other runtimes and TestChaos have their own targets.
//
//	make test              package smoke
//	make test-integration  -short, and two failovers of real processes
//	make test-cluster      the tests of this package at normal size
//	make test-full-size    selected tests at the size that the manual promises
//
// Names of tests begin with their subject: TestC001 and so on are faults of other
// registries, TestD1, TestL4 or TestP2 are rules of the naming protocol, the others name a
// client or what happens to a cluster. Where Rollcall deviates from the protocol on
// purpose, the test says so. Package compat replays recorded answers of other servers,
// and package differential compares a node with a running Nacos.
//
// # Environment
//
//	ROLLCALL_BINARY         the server to test, instead of building one
//	ROLLCALL_RACE=1         builds it with the race detector; a data race fails the test
//	ROLLCALL_LONG=1         runs tests at full size
//	ROLLCALL_TEST_PROCESSES 1 runs simulated tests with real processes
//	ROLLCALL_TEST_FLEET     number of clients of each kind in large tests (90; at full size 300)
//	ROLLCALL_TEST_CHAOS     duration of TestChaos (10m)
//	ROLLCALL_TEST_OUTAGES   number of outages in TestChecks_MassOutage (2)
//	ROLLCALL_TEST_ETCD      client addresses of three etcd members for BenchmarkPersistent_BesideEtcd
//	ROLLCALL_TEST_SLAPD     path of Debian's slapd for TestOpenLDAP, which also needs ldapmodify
//	ROLLCALL_TEST_SEED      repeats the choices of a TestChaos or TestClaims
//
// Goroutines: one per process that waits for its exit, and one per [Conn] that reads its
// stream.
package integration
