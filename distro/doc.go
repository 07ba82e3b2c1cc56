// Package distro holds the ephemeral instances of the cluster: always available, converging.
//
// [Members] knows the nodes and carries messages between them. [Store] replicates the
// instances; the protocol is in package replica, and package lifecycle decides which of them are listed.
//
// # Invariants
//
//   - No read or write waits for a disk or another node: ephemeral registration and discovery work
//     without a quorum, and on a single node.
//   - A node name belongs to one process at a time. Processes differ in their boot id. It is
//     larger at each start, by the clock and by what is on disk. A machine with an empty disk
//     and a clock that is behind can replace another one with a smaller boot id: membership
//     decides which run is the present one.
//   - Listeners of Members learn differences of states. They may miss what happened while they
//     were busy, but the last event is right.
//
// # Membership
//
// hashicorp/memberlist detects which nodes are alive. Every node knows of a dead process after
// about 3 s, and of a shutdown at once. This package adds what the library lacks:
//
//   - It never heals a partition. The rejoin loop tries every 3 s all configured addresses,
//     resolved anew, and all members that were lost in the last 72 h without a leave message.
//   - It knows addresses, not clusters. Package peernet refuses nodes of another cluster. If
//     one of them uses the address of a lost member, this package forgets that member. A node
//     without data joins only the cluster that it finds at a configured address.
//   - It does not say whether a node left or died. A node that closes sets a flag in its
//     metadata and sends each member a leave message: the library's own message often arrives
//     before the flag.
//   - A restart that is faster than its failure detection causes no event. A new boot id in the
//     metadata does.
//   - Its callbacks hold its lock. They only update a table and wake the dispatcher, which logs
//     and calls the listeners.
//   - It has no timeout for sending a message. Send has one, and a limit of 32 messages in
//     progress to one node.
//   - It accepts a second node with the same name, which then sees all others, but no node sees
//     it. Each join returns the other node's list, which shows the address that it knows for a
//     name. A starting node asks until a list has its own address. If the other address answers
//     and is older, Start fails with both addresses. If not, it is most likely the same node
//     before its address changed, and the name is free when its death is known. A node that was
//     replaced while it was partitioned finds out in the same way.
//
// # Goroutines
//
// Of Store, from Start to Close, which waits for them:
//
//   - run gives the core the time, every 100 ms.
//   - receive decodes the messages of other nodes and gives them to the core. At most 4,096
//     messages or 64 MB wait for it; further ones are dropped, counted and sent again.
//   - prove connects to the ports of dead nodes, once a second, ten times. A refused connection proves that the
//     process is gone only if its kernel has also closed a connection, because a firewall can refuse too.
//   - keepJournal appends the changes of all logs to the file of instances.
//   - One for each living peer sends to it. A peer that reads nothing delays no other.
//
// Of Members, from Start to Close, which waits for them:
//
//   - dispatch calls the listeners and logs.
//   - rejoin tries to reach nodes that are not alive, four at once.
//   - One for each message that Send is sending: the library blocks. It may outlive Send, but
//     not the stream timeout.
//
// Of the transport, from NewMembers to Close, which waits for them:
//
//   - accept takes connections, acceptStreams the streams of one, receive the UDP packets; forget
//     waits for the end of a connection that this node dialed.
//   - One for each stream that this node has closed, until the other node closes it too.
//   - The library's two, for TCP and UDP, and yamux's: three for each connection, and one for
//     each stream until the other side has accepted it.
//
// The library's own loops end soon after Close, which cannot wait for them. None calls back
// after Close has returned.
//
// # Formats
//
// Numbers are big-endian; a text has its length in one byte in front.
//
// Metadata of a node, below 256 bytes: a version byte, now 1; a byte of flags (1 draining, 2
// leaving, 4 voter, 8 reserved); the boot id in 8 bytes; the HTTP, gRPC, peer and Raft ports
// in 2 bytes each; the texts id and version of the program. Later releases may append fields.
//
// File of instances: a version byte, now 4; then records, each with its length in 4 bytes, its xxHash in 8, and a
// message of package replica. An empty record marks a shutdown. The file is rewritten when it has doubled, or a log was
// dropped. An empty file stands for a crash without a journal. Version 3 has only the parts of the node's own logs.
//
// Envelope of a message: a version byte, now 1; a byte of kind; the sender's boot id in 8 bytes;
// the text of its name; the payload. The payloads of Store are described in package replica.
//
// Package peernet encrypts connections and UDP packets, and drops those of other clusters. The library
// should get no other input: it has had faults with large and with malformed messages.
//
// # Decisions
//
//   - Callers apply their changes themselves, one at a time under one mutex. Handing them to a
//     goroutine costs more than the change.
//   - All streams to one node share a yamux connection. The library's way, a connection for each
//     message, gives 40 % of the rate, and runs out of ports at some 470 messages a second
//     between two hosts. There is one connection for each direction: a node knows which
//     address it dialed, but cannot check the name of a node that dialed it.
//   - A connection is closed when its node is dead or was restarted, and after 10 s without an
//     answer. One that outlived a partition would wait up to a minute for a TCP retransmission.
//   - Compression is off: the library's divides the rate by 2.6 to 13.
//   - Nodes that left are not dialed: they come back by themselves.
//   - In a conflict about a name, the node that the others know keeps it, because clocks differ.
//     The boot id decides only between two that start at the same time.
package distro
