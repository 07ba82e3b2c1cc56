// Package raftstore stores persistent instances and records in a log that Raft replicates. A write is
// committed by a majority of the voters, or refused. A standalone node uses the same code
// with one voter.
//
// # Invariants
//
//   - Only the FSM writes to the table. The result depends on the log entry
//     alone: not on clocks, random numbers, the network or the order of a map. Equal logs
//     give equal snapshots, byte for byte.
//   - A node stops if it cannot apply a log entry or a snapshot, for example after a
//     checksum error. Start returns the error, or Store.Failed reports it. If the node
//     skipped the entry, its state would differ from the other nodes without notice.
//   - The version of a datum is index<<16 | position: the index of the log entry, and the
//     position of the operation in the entry. Versions increase along the log.
//   - A write that returns nil is on the disks of a majority and applied on this node.
//     After ErrNoLeader, ErrReadOnly and ErrClosed nothing was written. After
//     ErrUnknownOutcome the write may be committed: the caller's deadline passed,
//     leadership changed or the store closed while the entry was being replicated.
//   - A write with a request id is applied once, however often it is sent and to whichever
//     leader. The FSM remembers the ids of the last ten minutes, at most half a million. It
//     uses the time in the log entries, so all nodes forget the same ids. A conditional
//     write that failed is not remembered: a retry checks the condition again.
//   - The server id is a UUID in the data folder, and is lost together with the data.
//     Otherwise a node with an empty disk could vote twice in one term. Names and
//     addresses can change at each start.
//   - All nodes of a cluster have the same cluster id. A node stores it before its first log
//     entry, and an empty node has none. Package peernet refuses connections between
//     clusters, so two clusters never share a log. Each connection also names the
//     server that it is for.
//   - The node can start from each of the two kept snapshots: the log is never deleted
//     beyond the older one.
//   - A restore is a sequence of log entries, and only its last one changes data. So all nodes
//     have the restored state or all the former one, whichever node dies.
//   - A node does not start if its log is missing, cut or altered. If that happens while it runs,
//     it refuses writes and keeps serving what it has in memory.
//
// # Audit
//
// An operation can carry a line of the audit. The FSM adds the time and the values before and after,
// and keeps the line if the operation has changed something. So a change and its line are one log entry.
// The lines are state beside the table. A restore adds those of the backup to the present ones.
//
// The FSM keeps the line only in an operation of format 5 or later, and the leader sets that format. A stored log can
// have lines in older formats, which the programs of that time skipped.
//
// Each program masks every line by its own rules, also the lines of an older snapshot or backup. So what an older program
// has revealed is gone from the next backup. During a rolling upgrade, nodes can differ in what they mask.
//
// # Bootstrap and membership
//
// Config.Expect selects how a node without data starts:
//
//	N  N nodes with the same value wait until all are alive and none has data. The one
//	   with the smallest server id creates a cluster id and a configuration with all N as
//	   voters. A standalone node does so at once.
//	0  The node waits until the leader of an existing cluster adds it.
//
// A node that has joined a cluster, see package peernet, never creates one. The leader adds
// each living peer to Raft's configuration without a vote. raft-autopilot gives a vote to a node that has been healthy
// for 5 s, while there are fewer than five voters or a voter has failed for 30 s. It
// removes a server that was not alive for 72 h, or that has a healthy successor with the
// same name or address. At least three servers remain. If the number of voters is even, it
// removes a dead one after 5 s, because the others need a smaller majority then. Such a node may be
// partitioned and still serve clients, so the leader first writes a record of it; see Store.Removed.
//
// Raft's configuration defines which servers exist. The membership (gossip) only tells
// which of them are alive and where they are. So a membership that is empty for a moment
// removes nothing.
//
// # Timings
//
//	heartbeat timeout     500 ms   a follower starts an election after one to two of it
//	  lease               49/50    a leader without a majority steps down
//	  overlap             1/50     a log entry stops waiting for the previous one
//	  leader's timeouts   2 x      it sends a heartbeat every 100 to 200 ms
//	  stall               4 x      a blocked disk write or log entry ends leadership
//	  stale               10 x     a restarted node without a leader serves its old state
//	interval              1 s      the membership is read, the leader checks all nodes
//	  bootstrap           1/2      the set of expected nodes must not change for this long
//	  promotion           5 x      a healthy node gets a vote
//	  demotion            30 x     a failed voter can lose its vote
//
// With a heartbeat timeout of 500 ms the cluster accepts writes 0.5 to 1.5 s after a leader
// has fallen silent (BenchmarkFailover). A shorter one would start an election whenever a
// slow disk stalls. A leader that is stopped transfers leadership first, which takes
// milliseconds. So does the election after a leader's process has ended: its connections close
// and its port refuses, which no slow node causes. That election skips the pre-vote, so a majority of the
// voters must have seen this evidence; see failover.go.
//
// A node that lacks CPU time lengthens these timeouts by its own lag, up to eight times; see stretch.go. A leader
// whose heartbeat goroutine does not run for a whole lease still steps down, since the library cannot change the lease.
//
// # Goroutines
//
//   - watch follows the membership and the leader, and sets Raft's timeouts, until Close.
//   - manage creates the cluster together with the expected nodes, until Close. On the
//     leader it writes the cluster id, adds peers and runs the autopilot, which has two
//     goroutines of its own, and a third while it removes a dead server or the record of one.
//   - run (rounds) serves consistent reads until Close: one confirms this node's leadership,
//     another asks the leader.
//   - run (batcher) writes log entries, until Close and the end of the last entry. A goroutine
//     for each entry under way returns the results to the callers.
//   - watchLeader dials the leader after a connection has ended, until Close. If its port refuses,
//     a goroutine for each other voter asks for its [Stats].
//   - run (inbox) passes requests to the library, until the transport closes.
//   - offer runs for each attempt to transfer leadership, until the voter answers or the transport times out.
//   - awaitReady makes the store ready once, then ends.
//   - compact takes a snapshot when one is due and shrinks the log, until Close.
//   - watchDisk detects stalls, a damaged log and a full disk, until Close.
//   - relay and sendCommits (pipeline) run for each follower while the leader sends entries
//     to it.
//   - readTable writes a backup from the table, until the reader is closed.
//   - The library has a main loop and goroutines for the FSM, snapshots, the transport and
//     each peer. The FSM's goroutine calls the listeners of the table.
//
// # Formats
//
// The data folder holds raft.db (log, term, vote, id and cluster id, in bbolt by way
// of raft-boltdb), snapshots (two are kept), damaged (unreadable snapshots) and commit (the
// index of the last applied command and the server id). On disk, the Extensions of an entry hold
// a CRC-32C of its index, term, type and data. Release 7ef36c7 writes none and ignores it.
//
// A log entry is a CRC-32C in four bytes and the message Command of command.proto: one or
// more operations and the leader's time. A snapshot is the line "rollcall snapshot", a
// SnapshotHeader, its SnapshotRecords (each message after its length as a varint) and the
// SHA-256 of all that. A record holds the operation that restores it. Requests come first,
// then instances and records in the order of their keys, then the audit. A backup is the same file.
//
// Each operation states the oldest format that can hold it, in the log, in a snapshot and
// between nodes. Nodes report the newest format that they read, and the leader refuses an
// operation that a member of the cluster cannot read. Otherwise that node would stop in
// the middle of a rolling upgrade. Members are all servers in Raft's configuration. One
// that is down counts with the format that it reported last, or with that of the last
// release if the leader never received a report: it can return with that build, and then reads the
// log from where it stopped. To use a new format without it, remove it. Once the log
// contains an operation of a format, every member can read that format and there is no
// further check.
//
// Format 6 has groups of updates, which are one operation with one version and one line in the
// audit. A snapshot has no groups, only their records. The record of the data key always has format
// 6, so an older program refuses a snapshot or a backup whose configurations it would misread.
//
// Format 7 has no new encoding. It marks the operations whose main record is in
// [consistency.CollectionApproval], because an older program would ignore that record and publish without
// approval. A group that only has a condition on such a record has format 6. So a cluster that has never
// turned approval on has nothing in format 7, and neither has a snapshot after it was turned off everywhere.
//
// Format 8 has no new encoding either. It marks the settings of a cluster whose check has encrypted credentials, because an
// older program would probe with the masks.
//
// The first release has another encoding, which package legacy decodes. Its backups are read
// directly, [Convert] replaces the folder of a standalone node, and [Export] makes a backup from
// the folder of any stopped node.
//
// A connection starts with the handshake of package peernet. The library's messages follow.
//
// # Decisions
//
// Storage:
//
//   - The log store is raft-boltdb, whose files public tools can read. Its release v2.3.1 does not
//     compile with go-metrics v0.7.0, so go.mod excludes that version.
//   - Until there are two snapshots the whole log is kept, because it replaces the older
//     one.
//   - The store restores snapshots and committed entries itself, before the library runs.
//     The library falls back to an older snapshot without a check that the log continues
//     there, and applies no entry before it has a leader. Its RestoreCommittedLogs would, but needs a
//     log store that tracks the commit index, which raft-boltdb does not.
//   - While the disk fails, writes of terms and votes wait. The library panics on an error
//     there. To the other nodes this one looks unreachable, which Raft can handle.
//   - bbolt has no checksums for its pages, and crashes on some damaged ones. So the start checks
//     the file's structure (package boltcheck), then each entry, then whether the log reaches the
//     index in the file commit. That file is written before a write is acknowledged, and shows
//     the loss of whole transactions.
//   - The library keeps a number of entries before a snapshot, whatever their size. Here the log
//     reaches back to the older snapshot instead, and snapshots are taken by the size of the log and
//     by the time that a start would spend on it; see growth.
//   - bbolt never shrinks its file. Free pages count as free space. When the disk is nearly full,
//     or the file is far larger than the log needs, the store takes two snapshots, which empties
//     the log, and copies the rest into a new file.
//   - A snapshot copies references to all datums while Apply waits, about 60 ms for 100,000
//     datums. A copy-on-write table would make this constant and each write more expensive.
//   - A snapshot from the leader notifies listeners only of services that differ, so a node
//     that was away for a moment does not push everything to all subscribers.
//
// Writes:
//
//   - A batcher puts concurrent operations into one entry. The library's group commit saves
//     disk syncs, but not the work per entry. An entry waits for the previous one, because two
//     would each have half as many operations. It waits only briefly: between distant nodes it would
//     otherwise lose a round trip.
//   - A write can have a basis, the log index that its node had applied when it read what the write depends on.
//     The leader refuses it if that data has changed since. That replaces a consistent read before the write; see
//     [consistency.Router.Decide]. The leader checks the basis, and not the FSM, so the log does not have it.
//   - A restore does not use the library's Restore. That stores a snapshot on the leader before any
//     other node has agreed, so a leader that dies then keeps other data than the cluster.
//   - The FSM does not implement BatchingFSM, because an entry already has many operations.
//   - A leader sends the commit index to followers 1 ms after a write. The library sends it
//     with the next entry or after its CommitTimeout, and a client that wrote through a
//     follower waits for it.
//   - There is no log cache: it gave no gain, and each of its entries can have 1 MB.
//
// Reads:
//
//   - A consistent read asks the leader for a read index, and does not write to the log. One
//     round of heartbeats serves all waiting reads. The index is that of the last committed
//     command, because the FSM does not see Raft's other entries; see verifiedIndex.
//   - A restarted node without a leader becomes ready after 5 s and reports that it is
//     stale. So clients can find instances without a majority; [Store.CaughtUp] tells callers what must wait.
//     A node without data never does this.
//
// Leadership:
//
//   - During a stall the leader sends no messages. The library's heartbeats run in their own
//     goroutines, so otherwise the node would keep leadership and accept nothing.
//   - A follower whose disk has not taken committed writes is unready until it has them, or restarts.
//   - A leader with a full disk transfers leadership to a voter with free space.
//   - The store transfers leadership itself, because the library's transfer can leave a leader that refuses
//     writes until it restarts; see transfer.go.
//   - A request to start an election is valid for one term, so a late one deposes no later leader; see inbox.go.
//   - The only voter starts with the timeouts of a follower and gets shorter ones at once.
//     When a timeout becomes shorter, the library checks whether there is a leader. So a
//     standalone node accepts writes a few milliseconds after its start.
//
// Transport:
//
//   - Raft's configuration has "id/name/host:port" as the address of a server, as it was when
//     the server was added. It is never updated: the library requires unique addresses, so
//     nodes that swap addresses would need changes in the right order, and it changes the
//     address of a running peer without a lock. The transport uses the current address from
//     the membership, and the stored one if the membership does not know the server.
//   - Heartbeats have their own connection to each follower. In the library's pool a pipeline would
//     take it, and the next heartbeat would wait for a new connection and its handshake.
//   - A request to a follower has at most 1 MB. The library bounds it only by its number of entries,
//     and repeats a request that a slow link cannot carry within the timeout for ever.
//   - After an error, entries for a follower wait until it answers a heartbeat. The library
//     would retry after increasing delays, and a node that comes back would wait for up to
//     ten seconds.
//   - A pipeline to a follower ends with the first refusal. The library (v1.8.0) leaves its
//     sender blocked if more entries follow a refused one.
//   - Close aborts all connections, because Raft waits for the answers to its requests, and
//     a frozen peer never answers.
package raftstore
