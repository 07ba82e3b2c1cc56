// Package problem has the catalog of everything that can be wrong, and the table of what is wrong in this process.
//
// A part never logs a warning itself. It reports a lasting fault as a condition, and anything else as a passing event:
//
//	problem.EventsUnwritten.Set(log, problem.Self(), err) // after every attempt; nil ends the condition
//	problem.PushLate.Seen(log, problem.Self(), nil)       // a fault without an observable end
//	problem.Passing(log, "leadership was not transferred", "err", err)
//
// The log lines, the rows of `rollcall status`, the gauge, the alerts and the table in the manual follow from the
// catalog. It has a [Code] for each problem that users see, and a [Kind] for each fault that a part reports.
// The codes are in catalog_codes.go. The other catalog files have the kinds, by the parts that report them.
// Conditions are kept in memory, so they need no disk or quorum. Parts find them again after a restart.
//
// Problems that only a view of the whole cluster shows, such as a lost quorum, have a code but no kind. The server
// computes them in package overview when somebody asks.
//
// # Decisions
//
//   - Every call takes a [Reporter], so a part that has only a logger does not compile.
//   - A kind keeps 10,000 entries, and lists 100 subjects. It keeps the others, and does not only count them,
//     so that they are listed once the first hundred are repaired.
//   - A condition that a worse problem explains is left out of `status`, but still logged: a node cannot see the
//     problems of the cluster while it is partitioned.
package problem
