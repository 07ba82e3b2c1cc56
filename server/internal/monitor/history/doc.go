// Package history keeps the recent history of each service. It finds the services that have lost most of their
// instances or have restarting ones, keeps their timelines, and remembers which publications their instances were sent.
//
// Every node applies every change, so each keeps the whole history and answers without a quorum.
//
// # Vacancies
//
// An instance that ends without deregistering leaves a vacancy. A new instance fills the vacancy of its own address, or
// else the newest one, because pods get new addresses. A service has a loss when it has more vacancies than instances
// in traffic. An address that keeps ending and returning is restarting.
//
// The scale-down of an application that never deregisters looks like a crash. So a loss says whether the application
// is known to deregister, and only then is it a warning.
//
// # Cost
//
// A write flags its service and allocates nothing, unless it is the first of the service or an unannounced end.
// Flagged services are counted once a second, so a timeline misses a shorter dip. A timeline has a bucket only for
// each step with a change, and takes less than 3 KB.
//
// # Restarts
//
// A starting node copies the history of a peer, or else reads its own file. It writes the file every five minutes
// and at shutdown. The time since then is shown as unobserved.
//
// # Goroutines
//
//   - One loads the history, reviews the services, and writes the file ([Tracker.Start]).
//
// # Decisions
//
//   - The evidence that an application deregisters is a share of its last 32 ends, and not a run of three. One in eight
//     runs of an application that deregisters at random is such a run, and a single earlier crash would interrupt that
//     of a reliable one. Unannounced ends in a row count once, so that one incident does not hide the next.
//   - A loss needs more evidence if other instances deregister at the same time, as in the scale-down of such an
//     application. Without this rule the checker finds a false warning in nearly 3% of their histories.
//   - A publication precedes a loss if an instance got it and ended within [Window]. The first end of the loss is no
//     good anchor: the oldest vacancy may be left from a deployment an hour ago.
//   - The end that counts is an instance's first since it has recovered. Later ends of a crash loop would blame whatever
//     is published during it, and the loop's very first end would hide a second bad change after a repair.
//   - A restore does not discard earlier publications. It may bring back a bad version, and the next publication must
//     then count as its repair.
//   - Publications are not merged on the timeline. The rollback would hide the version that it has undone.
package history
