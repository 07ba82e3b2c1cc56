// Package link makes two registries show each other's instances. A link is a plain client of both: here, a Rollcall
// cluster, and there, Nacos or another Rollcall cluster. It stores nothing, and several links need no coordination.
//
// [Run] copies until it is stopped, and [Check] compares. Both read the names of the services at an interval, and
// subscribe to each service at both sides.
//
// # Rules
//
//   - A copy is an ephemeral instance whose ID ends in naming.CopySuffix. All other instances are own ones. A copy
//     is never copied, which prevents loops; three registries need three links.
//   - The copies of a service are a function of its two newest lists (rules.plan). Nothing is written before both
//     are known. Lists are what consumers see, so the overrides of the side where an instance is registered apply at both.
//   - The copies of a service are one batch. An instance that a side refuses is left out of it.
//   - After a batch, a Rollcall side is told which of its copies are those of new registrations (arrivals.go). This ends
//     the grace period of a client that has moved away from it. Nacos has no grace period.
//   - While a side does not answer, its last lists are valid for [Config.Keep]. Then they count as empty.
//     The same applies to a list whose pushes a node withholds. The states are in state.go.
//   - After a reconnect, a grace period keeps the instances that the side has not listed again. Unlike an application,
//     a link does not keep those that it has seen since: that would undo a deregistration for all callers at the other side.
//   - An outdated list expires early if another link from the same origin is current for its service. The links learn
//     that from the Rollcall side that gets the copies (namespace.cover).
//   - If a copy cannot be withdrawn for [Config.Keep], the link closes the connection that holds it.
//   - A drain at one side waits until the other side has accepted a batch without the copy, and no longer lists it.
//   - Every 15 intervals the link sends a batch again if a list lacks one of its copies, or an instance was refused.
//   - Every lasting fault is a condition in [Config.Problems]. The printed lines, the readiness and the reports to the
//     Rollcall sides follow from that table.
//
// # Goroutines
//
//   - The caller of Run supervises: it expires lists, repeats failed calls, and reports.
//   - One for each namespace reads the names of its services, and one more runs its [Task].
//   - One for each Rollcall side sends the reports, with a few more during a round.
//   - One for each shard and Rollcall side exchanges the coverage.
//   - One reads the namespaces, if all are linked.
//   - One for each service and side exists only while a call is due. A call that waits therefore delays no other service.
//   - Those of the SDK, for each connection.
//
// # Decisions
//
//   - The marker is in the ID. One in the metadata can exceed the limit of Nacos, and sticks to the address when an
//     operator saves the instance. Nacos shows the equal copies of several links as one instance.
//   - A connection carries at most 250 services, because a Nacos cluster replicates all instances of a connection
//     in one message of at most 10 MB, after each change.
//   - Subscriptions and copies have separate connections. A link that is locked out cannot subscribe again, so closing
//     a shared one would also end the copies in the other direction.
//   - Nacos has no cluster ID, and addresses can be proxies. So two links also have the same origin once they have seen
//     the same instances in most of the services that they share.
//   - The connections to a side share one token. With a login for each, a slow Nacos server cannot check the
//     passwords in time, and the repeated logins keep it overloaded.
//   - Only a few subscriptions and first batches are under way at a time. Thousands of them would time out in the queue
//     of a slow server, and be repeated. Later changes never wait for them.
//   - A quiet list is read again after 5 minutes, not after one as in other clients. With thousands of services these
//     calls would be most of the work of an idle link.
//   - A service is dropped when neither side lists its name and it has no copies. A restarted Nacos server lists no names.
package link
