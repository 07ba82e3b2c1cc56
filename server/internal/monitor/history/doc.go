// Package history keeps the recent history of each service, and finds those that are failing.
//
// Every node applies every change, so each keeps the whole history and answers without a quorum. Writers only append
// to a bounded queue. One goroutine applies it, and reads the stores again if it has overflowed.
//
// # The model
//
// A service has a timeline and a list of departures. A departure stays open until its address returns, or until
// another instance arrives, because pods get new addresses. All judgements are functions of that list:
//
//   - An outage: the service has had instances, and has none in traffic.
//   - A loss: its open crashes outnumber the instances in traffic. That is a warning if the application is known to
//     deregister, because otherwise a scale-down looks the same.
//   - A crash loop: one address has crashed and returned three times. It ends ten minutes after the last crash, or as
//     soon as a rollback has proved to work; see [Tracker.isRepairedLocked].
//   - A publication that instances received just before they left is evidence too; see [effect].
//
// Callers are known only to their node, so each node reports the services that have callers there.
//
// # Evidence
//
// An application is known to deregister if it has deregistered at least three instances, and nearly all that have
// ended. A publication counts if the instances received it at most a minute before they left. It makes a warning of
//
//   - a crash of most instances, even if the application is not known to deregister;
//   - a crash of half of them, if those are at least two;
//   - the deregistration of most instances;
//   - an instance that departs, returns, and departs again within two minutes, with no further publication in between.
//
// Except in the first case, it does not count if most of its recipients are healthy, or if a deployment has added
// instances in between. An instance that ends with its node is lost only just after a publication, when its grace
// period is over. Its replacement can arrive within that period, so new instances excuse it only after the first
// version of a configuration.
//
// A publication is a suspect, whose undo is suggested, only if all of the following apply. Package overview checks
// the last two.
//
//   - Most failed instances crashed within a minute of it, and had not crashed in the ten minutes before it.
//   - Unless they are restarting, they outnumber the recipients that still run. An application that is known to be
//     killed at each stop must have been down for a minute.
//   - Most of its recipients are not healthy.
//   - The same evidence points at no other configuration.
//   - It is still in effect and has replaced an earlier version. It is neither a rollback, nor the successor of a
//     version with which instances had crashed.
//
// # Restarts
//
// A starting node copies the history of a peer, each service as soon as both list the same instances. A service that
// still differs after two seconds keeps the version that was read first, which can lack or repeat a crash. If no peer
// supplies a history that began before the node saved its own, the node reads its file, and the time since the file was
// written is shown as unobserved. An outage with callers is also a persistent record, which gives all nodes the same start
// time, and holds the dismissal by an operator. A removal in a replayed log begins nothing: it may be months old.
//
// # Cost
//
// Changed services are counted once a second, so a timeline misses a shorter dip. A timeline has a bucket only for
// each step with a change, and takes less than 3 KB. Only saving visits all services, hourly if nothing changes.
// The search for incidents holds the lock, and visits each publication that a service has received. It therefore skips
// the services without callers. A service whose instances have all deregistered keeps only its timeline after ten
// minutes without callers, so that short-lived services do not use up the limit of departures. Of the services
// without instances and without callers, 2,000 are kept; see [Tracker.forgetGoneLocked].
//
// # Goroutines
//
//   - One applies the queue, writes the records and the file, and runs each [Follower] ([Tracker.Run]).
//
// # Decisions
//
//   - The evidence that an application deregisters is a share of its last 32 departures, and not a run of three. One in
//     eight runs of an application that deregisters at random is such a run. Crashes in a row count once, so that one
//     incident does not hide the next.
//   - Publications are not merged on the timeline. The rollback would hide the version that it has undone.
package history
