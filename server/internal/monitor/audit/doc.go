// Package audit reads the replicated audit, and adds the changes that are not in the persistent store,
// such as the drain of a node. Package raftstore keeps the lines, and makes those of its own writes.
//
// One goroutine writes the notes in their order. Without a quorum they wait in memory, at most
// maxWaiting; further ones, and those that wait at the shutdown, are only logged.
package audit
