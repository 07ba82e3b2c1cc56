// Package checks probes persistent instances, which send no heartbeats, and stores a verdict about
// each: clients see its health instead of the registered one.
//
// A working instance that is shown as unhealthy is worse than a dead one that is shown for some
// seconds longer. So one bad result is never enough, and a result that this node may have caused
// itself counts for nothing.
//
// # Model
//
// Each live node probes the instances of some hosts; all nodes agree which. It probes those of one host
// at the same time, so that a dead host leads to one push. The results go to a
// [judge], which has no goroutine, socket or clock, so that a simulation can run it.
//
//   - Two refusals in a row, or three other bad results, make an instance unhealthy if every other
//     node gets none but bad results too. They are asked with the last probe, so that this takes
//     no further time. A node that gives no result delays the verdict for a minute at most.
//   - If another node reaches the instance, the verdict stays, and that node probes it from then on.
//   - No answer counts only if some node has ever had one: the registry may be in another network
//     than the instance.
//   - Three passed probes in a row make an instance healthy; one after a repeated registration.
//   - After a pause of the process, results of the time before count for nothing.
//
// A verdict is a persistent record. So it outlives restarts, a repeated registration does not change
// it, and a node without a majority cannot change the health of anything.
//
// # Connections
//
// TCP, HTTP and MySQL probes open a connection each time. TLS and gRPC connections stay open, up to
// a limit. Such a connection belongs to one address with one set of settings, and is closed after
// any error.
//
// # Goroutines
//
//   - One worker for each probe in progress, and one goroutine for each peer that is asked. The timers
//     of package presence start them. Idle workers end, so without persistent instances there are none.
package checks
