// Package integration is the harness for tests of the real rollcall binary from outside: over HTTP, gRPC and UDP, with
// official SDKs, on one node and on clusters. The tests are in the packages below it.
//
// # What goes where
//
// A test belongs to the package of the behavior that it checks, whichever client or fault it uses. Its name and the
// name of its file say that behavior.
//
//	protocol    the Nacos naming protocol on one node
//	ephemeral   ephemeral instances in a cluster
//	persistent  Raft, snapshots, backups and restores
//	nodes       start, shutdown, membership, rolling upgrades, and faults of machines and networks
//	drain       drains of instances, waits and deployments
//	appconfig   configurations and approvals
//	access      authentication, permissions, TLS and the cluster's secret
//	checks      health checks, and probes after the loss of a node
//	monitor     status, incidents, events and webhooks
//	sdk         the Go SDK, and the clients of Nacos in each language
//	deploy      Helm, Kubernetes, Compose, proxies, DNS and rendered files
//	migration   links, drift and moves from Nacos
//	capacity    benchmarks of clusters, and overload
//
// These packages import the harness with a dot, and their TestMain calls [Main]. A helper stays in its package until a
// second one needs it. Then it moves here, or to internal/external if it runs a program other than rollcall.
//
// Other packages have a method of their own. Package compat replays recorded answers of other servers, and differential
// compares a node with a running Nacos. Package lifecycle combines faults at random, fleet runs all real SDKs at once,
// and soak looks for leaks. Package console drives a browser, and manual runs the examples of the manual.
//
// # The harness
//
// [StartNode] and [StartCluster] start processes, or simulated nodes within [Simulate]. [SharedNode] serves all tests
// of a package. [Params], [Conn] and [UDP] are raw clients, which can also send invalid requests. [Fleet] is a group of
// clients that behave like SDKs. [Network] gives each node a host of its own in a network namespace.
// [Cluster.Check] requires that all nodes agree and that no acknowledged write is lost.
//
// The packages run at once. File locks limit the nodes and simulations of all of them together, and keep their ports
// and subnets apart. A test that needs the whole machine calls [Alone].
//
// A node binds a loopback address, and so probes only its own machine, or it runs in a [Network], which has no route to
// the outside. The harness starts no other. So an instance at 10.0.0.1 is listed, but no probe reaches it.
//
// # What runs where
//
// With -short, a test that would start its own processes is skipped. That leaves the simulated tests, and those on one
// shared node. Tests of Helm, of clients in other runtimes and TestChaos have their own targets.
//
//	make test              package smoke
//	make test-integration  -short, and two failovers of real processes
//	make test-cluster      the packages of the table above, at normal size
//	make test-full-size    selected tests at the size that the manual promises
//
// # Environment
//
//	ROLLCALL_BINARY         the server to test, instead of building one
//	ROLLCALL_RACE=1         builds it with the race detector; a data race fails the test
//	ROLLCALL_LONG=1         runs tests at full size
//	ROLLCALL_TEST_PROCESSES 1 runs simulated tests with real processes
//	ROLLCALL_TEST_SKIP_CHECKED 1 skips the simulations that make check runs; make test-cluster sets it
//	ROLLCALL_TEST_FLEET     number of clients of each kind in large tests (90; at full size 300)
//	ROLLCALL_TEST_CHAOS     duration of TestChaos (10m)
//	ROLLCALL_TEST_OUTAGES   number of outages in TestChecks_MassOutage (2)
//	ROLLCALL_TEST_ETCD      client addresses of three etcd members for BenchmarkPersistent_BesideEtcd
//	ROLLCALL_TEST_SLAPD     path of Debian's slapd for TestOpenLDAP, which also needs ldapmodify
//	ROLLCALL_TEST_SEED      repeats the choices of a TestChaos or another checker
//
// Goroutines: one per process that waits for its exit, and one per [Conn] that reads its
// stream.
package integration
