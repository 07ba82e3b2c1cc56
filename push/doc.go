// Package push tells subscribers that a service changed. It does the work of Nacos's
// PushService (UDP push to 1.x clients) and of its push delay and execute engines (gRPC
// push to newer clients).
//
// # From a change to a push
//
// [Engine.Notify] reports that a service may have changed. A fan-out then queues the
// subscriptions with a changed view and wakes their subscribers. The front end takes each
// [Push] with [Subscriber.Next] and passes the client's answer to [Subscriber.Ack].
//
// Changes are merged only as far as their cost requires:
//
//   - The next fan-out of a service starts when the last one has ended and three times its
//     cost has passed, 500 ms at most. A service at rest may be 50 ms ahead of this rule.
//   - Fan-outs run in turns of about a millisecond, round robin, so a small service does not
//     wait for a large one. Each turn reads the newest state.
//   - All turns together stay within [Config].CPU. First pushes and repeats are not limited,
//     and one turn never counts for more than 50 ms.
//   - On a busy node, turns share the CPUs with the requests of clients; see [Engine.Pace].
//
// [Engine.Watch] reports which services exist, for Nacos's fuzzy watch. The store of configurations has its own
// table of [Watches] for the same purpose.
//
// # Delivery
//
// Each subscription has a state machine that decides when it needs a push (delivery.go):
//
//	from                     event                               to
//	starting                 the first push is due               due
//	due, retrying            the list is sent                    inFlight
//	inFlight, idle, backoff  a changed list is sent              inFlight
//	inFlight                 acknowledged, or given up over UDP  idle
//	inFlight                 refused, timed out or denied        backoff
//	backoff                  the retry is due                    retrying
//	idle                     the push overtook an answer         due
//	any                      Unsubscribe, Close                  canceled, dropped
//
// # Which client has which list
//
// Apart from that, a subscription keeps evidence (evidence.go): the newest list that its client has confirmed, and
// every later one that it was sent. [Engine.Progress] and [Engine.Await] search those and the present list. A refusal
// or timeout proves nothing, and the answer to a client's own request is no acknowledgement. The client's next request
// confirms that answer, and so does a second's wait for a UDP client that pushes do not reach (answers.go).
// Clients without a subscription are remembered by [Engine.Polled], and those that have left by [Engine.Clients].
//
// The Go SDK also reports which list it has applied, and which other instances it keeps ([Subscriber.Report]).
// The search then includes those. A client that renders files for another program is current only when it reports that
// the program has reloaded them ([Subscriber.Defer]). Reports have no effect on pushes.
//
// # Guarantees
//
//   - A subscription is recorded before its first answer is read, so no change is lost
//     between the two.
//   - A subscription is in its subscriber's queue at most once. A slow subscriber delays
//     nobody, and the queues are bounded by the number of subscriptions.
//   - A subscriber never receives an older state after a newer one. Retries carry the
//     newest state.
//   - An unchanged view is not sent again, except once after a new subscription: clients
//     that start from a cache wait for that push, and get no other before it. A push that closely
//     follows an older answer ([Subscriber.Answered]) is also repeated, because SDKs may store the two in either order.
//
// TestSimulate checks delivery and evidence against models of the SDKs, with lost, late and duplicate messages:
//
//	ROLLCALL_SIM_SEEDS=10000 go test ./push -run TestSimulate
//
// # Goroutines
//
//   - The dispatcher, [Engine.Run], merges changes and runs all timers.
//
// # Decisions
//
//   - The cost of a fan-out is estimated from its pushes and bytes. Go cannot report the
//     processor time of a goroutine, and gRPC writes on goroutines of its own. Elapsed time
//     includes all other work, so it would hold pushes back just when a node is busy.
//   - Subscribers pull. Workers that push would need one goroutine for each blocked
//     connection, or let one slow connection delay others. A front end has one writer for
//     each connection (gRPC) or one for all clients (UDP), and the engine wakes it.
//   - All subscribers of a transport have the same acknowledgement timeout, so deadlines
//     are a queue in order of time instead of a heap or one timer each. They may be 1 % late.
//   - Over gRPC the subscribers of a list share the sequence number of a push, and so its bytes.
//     Clients only return the number, and it is looked up for each subscriber.
//   - SDKs store an answer on the calling thread and pushes on another, and no message says that the calling thread
//     has finished. A delay only makes the wrong order rarer, and a repeat cannot correct the order of callbacks. So
//     pushes are the only writer for every SDK that allows it ([Subscriber.PushFirst]).
//   - A client may subscribe to one service several times with different filters. Nacos
//     keeps only the last of these subscriptions, and the others receive nothing.
package push
