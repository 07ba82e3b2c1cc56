// Package admission makes clients wait while a node is short of CPU time or of memory. For CPU time it refuses nobody,
// because every kind of refusal makes some SDK drop a registration, fail its start, or repeat its requests in a loop.
//
// # Rounds
//
// A [Queue] admits a few milliseconds of work, and then waits until the process has caught up: until a
// byte that it sends to itself has come through the network poller. That is one round. Raft, gossip, health checks,
// heartbeats and acknowledgements do not pass the queue, so they wait for one round instead of all clients. On a node
// with an idle CPU, a round takes microseconds.
//
// GOMAXPROCS only limits the size of a round, because a container without a CPU limit may get a fraction of one CPU on a
// large host. A backlog begins with two milliseconds of work for one CPU. The size doubles while rounds are short, up to
// that work for each CPU, and shrinks when a round takes more than 20 ms. A round ends as soon as a CPU is idle, so a
// small size leaves no CPU unused.
//
// # Order
//
//   - Requests are admitted in the order of their arrival. A [Line] puts one request of a connection into the queue at
//     a time, so a client with many requests in flight gets no more turns than others.
//   - New gRPC connections are held before TLS while requests wait for long, so that admitted clients finish their
//     start. The newest goes first, and one whose client has given up is closed without a handshake.
//   - Pushes of changes get a fifth of a busy node. The changes that arrive meanwhile are merged.
//
// Each kind has a guaranteed share, so every wait ends.
//
// # Memory
//
// A request of more than [FreeBytes] reserves its estimated cost from the [Budget] before it is read, and is refused if
// that takes too long. It reserves all at once, because many half-read requests would wait for each other. So a sender
// must keep a pace while others wait ([Reservation.Receive]).
//
// The budget has three pools, so that neither uploads nor callers without credentials delay a batch of registrations.
//
// # Decisions
//
//   - Work is counted when it begins, and holds no slot. A slot would have to be returned around every wait for Raft,
//     a peer, the disk or an identity provider.
//   - The length of Go's run queue is no measure: a busy process polls its sockets only every 10 ms, so most of its
//     backlog is in the kernel.
//   - A starting node refuses connections instead of holding them. After an outage, the Python SDK can make two attempts
//     at once. If both succeed together, it loses its listeners for good.
//   - Connections are held by the wait of requests, which follows them late. So a fleet that is too large for the CPUs
//     gets in at once, and some of its requests time out. A limit on the connections that have sent no request yet
//     doubled the time of such a start: their clients gave up and dialed again, which costs more than a repeated
//     request.
//   - No rate is limited. A client in a loop can use the CPU time that nobody else wants.
package admission
