// Package grpcapi serves Nacos clients over gRPC. It translates their requests into calls
// of a [Registry], and pushes into messages on their stream. Readers of Nacos's source find
// here its ConnectionManager (conn.go, move.go), its request handlers (the table in
// unary.go) and its fuzzy watch (fuzzy.go; package push selects the names).
//
// # Connections
//
// A connection is one HTTP/2 transport. It gets its id when it is accepted, and the client
// registers it with a setup request on the stream. When the transport closes, the client's
// subscriptions end at once, and its instances after the grace period of the registry.
//
// The server asks a silent client whether it is alive, and closes the connection if there
// is no answer. It waits longer if the client's host still acknowledges data: then only the
// process may be paused. The server always closes the transport, because some clients take an
// error answer for a sign of health.
//
// A client moves to another node in the way that package agent gives for its SDK. Some get a ConnectResetRequest:
// they connect elsewhere, close this connection, and register again. For the others the server closes the connection
// (close.go). It also closes one whose stream has ended. Unless a client may be dead, its instances then get the long
// grace period of a move. During a shutdown, Java clients can return if one finds no other server (stranded.go).
//
// After an outage, the Python SDK often replaces its first connection. So its connections are spaced, it learns of
// changed configurations a little later, and its instances get the long grace period (outage.go).
// So do the instances of a Java client that closes its connection just after it has reconnected (returned.go).
//
// If there are too many connections, the server closes the transport of a new one, and the
// client tries the next server.
//
// # Unknown clients
//
// A client that package agent does not list gets the messages of Nacos 2.5.1: lists in the full form and
// without compression, no additional keys in refusals, and no request whether it is alive before 20 s.
//
// # Missing features
//
// A tested SDK learns in its setup that there are no locks, and no drafts of MCP servers. Requests for those and for
// prompts, connections for locks, and requests of an unknown type raise a notice for the operator; see unserved.go.
//
// # Proxies
//
// A trusted proxy may begin a connection with a header of the PROXY protocol, which names the client. A proxy
// that forwards single calls breaks the protocol; the server warns of it. See proxy.go.
//
// # Fuzzy watch
//
// A client watches patterns of services or of configurations. For each pattern it first receives the names that
// match, in batches, or the difference to those that it knows after a reconnect. Then it receives one message for
// each name that appears or disappears. Messages that are not acknowledged are repeated.
//
// The removal of a service is always a message of its own, because the Java SDK applies it in no other form. That
// message has no pattern, so a pattern of services that the SDK cannot match by itself is refused.
//
// # Order of requests
//
// The requests of a connection are admitted in the order of their arrival. A change of ephemeral instances ends before
// the next request begins. A persistent write delays only later writes to the same subject (order.go), so that nothing
// else waits for Raft.
//
// # Memory
//
// The server reads the size of a message first, and reserves its memory from the node's budget (receive.go). Flow
// control holds the rest back meanwhile, so other calls of the connection continue.
//
// # Gray releases
//
// The setup of a connection decides which gray releases of configurations match it: the address that the
// client names there, else that of its socket, and the labels of its application. Queries and listeners
// use the same description; see appconfig_client.go.
//
// # Revocation
//
// Each message needs the present permission of the connection's last credentials, which package access renews. A
// client without it keeps its connection, subscriptions and instances. So `rollcall status` can list it, and it
// catches up when the permission returns; some SDKs never repeat a refused subscription.
//
// # Goroutines
//
//   - One renews credentials, and reports the clients that have lost access.
//   - The acceptor, [Server.Run], and those of the gRPC library.
//   - For each stream: the library's handler goroutine writes, and one goroutine reads. Both
//     end with the stream, and [Server.Close] waits for them. Another goroutine reads the
//     setup and ends, because its stack grows and would stay in memory with the reader.
//   - Timers of the runtime detect silence and stalled writes, and repeat messages. No goroutine
//     waits for them.
//
// # Decisions
//
//   - The transport credentials connect each call to its connection: they see the net.Conn,
//     may wrap it, and reach every call through its peer. A stats handler sees the transport
//     too, but it costs time on every call and cannot close a connection.
//   - Each stream has one writer, so a slow client delays only its own messages. The server
//     closes the connection if a write takes longer than [writeStall].
package grpcapi
