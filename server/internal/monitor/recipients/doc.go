// Package recipients finds the instances that were sent a publication, and the configurations that the processes
// of a service listen to.
//
// One process often has two connections, one for services and one for configurations, and they can end at different
// nodes. So each node keeps a [Log] of its own clients, and a [Matcher] asks all nodes: first for the addresses of a
// service, and then for all clients at these addresses. It tells package history the result. That happens only after a
// recent publication, and only for a service that may be failing or whose timeline is opened. A node that
// shuts down has its peers do so first, because the log is not saved.
//
// A client counts when it is sent the content. A confirmation would miss the processes that crash on it.
//
// # Matching
//
// A reader of a configuration belongs to an instance if
//
//   - its connection has registered the instance; or
//   - it reports the address of the instance's connection, and both connections have ended within two seconds; or
//   - it reports that address, and nothing else there could be its process.
//
// Different application names exclude a match. Anything else is unsure, and is counted as such. The third kind
// of match is retracted if the reader is still connected 30 seconds after the instance has vanished.
//
// The package has no goroutine: that of package history runs the matcher.
//
// # Decisions
//
//   - Several publishers at one address exclude a match only if their services differ. Otherwise the replicas of one
//     service on one host would never get one.
//   - A reader that has connected after the publication may be a process that has not registered yet. While it is
//     connected, it matches only after 30 seconds, and no connection that is older than its own.
//   - A survey returns all clients at an address, which are all clients of the cluster if a proxy hides them. The pause
//     after it follows its size and not its duration, because a node that does not answer would delay the alarms.
//   - Nodes exchange ages and not times, because their clocks may differ by more than two seconds.
package recipients
